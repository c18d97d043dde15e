using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>An empty record of stalls, beside the counters that corosync-cmapctl -C all sets to zero.</summary>
public sealed class ErasedRecordTests
{
    [TestCase(0u, 0u, 0u, ExpectedResult = true, Description = "just cleared")]
    [TestCase(3u, 1u, 0u, ExpectedResult = true, Description = "a ring is being formed")]
    [TestCase(1u, 0u, 0u, ExpectedResult = false, Description = "a token has come")]
    [TestCase(0u, 1u, 1u, ExpectedResult = false, Description = "a ring was formed")]
    public async Task<bool> Empty_record_may_be_erased_until_a_token_or_a_ring_is_counted(
        uint tokens, uint gathers, uint rings)
    {
        using RecordedCmap cmap = new();
        cmap.Show("three");
        cmap.Set("stats.srp.orf_token_rx", CmapValue.Of(tokens));
        cmap.Set("stats.srp.gather_entered", CmapValue.Of(gathers));
        cmap.Set("stats.srp.operational_entered", CmapValue.Of(rings));
        using DaemonRecords records = new(cmap.Options, Wait.Bound);

        return (await records.ReadStallAsync(CancellationToken.None))!.Value.MayBeErased;
    }
}
