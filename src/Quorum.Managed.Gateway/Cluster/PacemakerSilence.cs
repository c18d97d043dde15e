using System.Globalization;
using System.Xml;

namespace Quorum.Managed.Gateway;

// Finds out why an answer of crm_mon has no cluster in it, and what helps. Not thread-safe.
internal sealed class PacemakerSilence
{
    // CRM_EX_INSUFFICIENT_PRIV and CRM_EX_DISCONNECT.
    private const string Refused = "4";
    private const string NotConnected = "102";

    // CAP_DAC_OVERRIDE is capability 1.
    private const ulong OpensAllFiles = 1 << 1;

    private string? _code;
    private bool _runs;

    // Takes one element of crm_mon's answer.
    public void Read(XmlReader reader)
    {
        if (reader is { Depth: 1, Name: "status" })
        {
            _code = reader.GetAttribute("code");
        }

        _runs |= reader is { Depth: 1, Name: "pacemakerd" } && reader.GetAttribute("state") is "running";
    }

    // Root without the capability reaches pacemakerd, but cannot open the shared memory of the daemons that run as
    // hacluster. crm_mon 2.1.5 then reports the code 0, and that it could not connect.
    public string Explain(bool isTooOld) => (_code, _runs) switch
    {
        _ when isTooOld => CrmMon.TooOld + ".",
        (Refused, _) or (_, true) when IsRootWithoutCapability() =>
            "Pacemaker refuses root without the capability CAP_DAC_OVERRIDE. Run \"systemctl edit quorum-gateway\", "
            + "add CapabilityBoundingSet=CAP_DAC_OVERRIDE below [Service], and restart the gateway.",
        (Refused, _) => "Pacemaker refuses this user. Run the gateway as root, or with the group haclient.",
        (NotConnected, false) => "Pacemaker does not run on this node.",
        _ => "crm_mon failed, or did not answer within a minute. \"crm_mon -1\" shows why.",
    };

    private static bool IsRootWithoutCapability()
    {
        const string field = "CapEff:";
        try
        {
            return Environment.IsPrivilegedProcess && File.ReadLines("/proc/self/status").Any(static line =>
                line.StartsWith(field, StringComparison.Ordinal)
                && ulong.TryParse(
                    line.AsSpan(field.Length), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong set)
                && (set & OpensAllFiles) == 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
