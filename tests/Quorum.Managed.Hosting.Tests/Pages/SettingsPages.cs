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
            Strict = section.GetValue("Strict", false),
            Restart = section.GetValue("Restart", true),
        };

        // Leave Grace unset if its key is missing, so that it is fitted to the lease.
        return section.GetValue<TimeSpan?>("Grace") is { } grace ? options with { Grace = grace } : options;
    }
}
