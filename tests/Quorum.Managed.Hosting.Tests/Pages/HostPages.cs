using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Hosting;

namespace Pages;

/// <summary>How a host gets its monitor.</summary>
internal static class HostPages
{
    public static void AddToTheHost(HostApplicationBuilder builder)
    {
        builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
    }

    public static void AddToTheWebHost(IHostApplicationBuilder builder)
    {
        builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
        builder.Services.AddHealthChecks().AddQuorum();
    }
}
