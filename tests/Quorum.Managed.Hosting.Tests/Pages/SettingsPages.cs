using Microsoft.Extensions.Configuration;
using Quorum.Managed;

namespace Pages;

/// <summary>How a program with Native AOT reads options.</summary>
internal static class SettingsPages
{
    public static RunWhileQuorateOptions ReadEachKey(IConfiguration section)
    {
        RunWhileQuorateOptions options = new()
        {
            Strict = section.GetValue<bool?>("Strict"),
            Restart = section.GetValue("Restart", true),
        };

        return section.GetValue<TimeSpan?>("Grace") is { } grace ? options with { Grace = grace } : options;
    }
}
