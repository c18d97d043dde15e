using System.Globalization;
using System.Text.Json.Nodes;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Readers act until the end that an output names, so that end must not be later than the lease's.</summary>
public sealed class LeaseEndTests : SimulatedFixture
{
    private static readonly TimeSpan Consensus = TimeSpan.FromHours(1);
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(1);

    // /proc/uptime has hundredths of a second, and the wall clock may be adjusted.
    private static readonly TimeSpan Precision = TimeSpan.FromMilliseconds(50);

    // A lease only grows. So the outputs are read first, then the lease, and the clocks last: each delay in between
    // makes the limit later, and never earlier.
    [Test]
    public async Task No_output_names_an_end_after_that_of_the_lease([Values("file", "command")] string output)
    {
        string file = Path.Combine(Folder, "state.json");
        string command = "[ $QUORUM_STATE = quorate ] || exit 0; "
            + "printf '{\"validUntil\":\"%s\",\"leaseEndBoottimeNanoseconds\":%s}' "
            + $"$QUORUM_VALID_UNTIL $QUORUM_LEASE_END >{file}.new; mv {file}.new {file}";
        Simulator.SetKey("runtime.config.totem.consensus", CmapValue.Of((uint)Consensus.TotalMilliseconds));

        // A renewal would hide an end that is a little late. With this timeout, the next one comes after 15 minutes.
        Simulator.SetKey("runtime.config.totem.token_retransmit", CmapValue.Of(600_000u));
        await using GatewayProcess gateway = await StartLeasedAsync(
        [
            "--lease-margin", $"{Margin.TotalSeconds}s", "--max-staleness", "1h",
            .. output is "file" ? ["--state-file", file] : (string[])["--on-change", command],
        ]);
        JsonNode? yes = null;
        await Wait.UntilAsync(
            () => File.Exists(file)
                && (yes = JsonNode.Parse(File.ReadAllText(file)))!["validUntil"] is not null
                && yes["leaseEndBoottimeNanoseconds"] is not null,
            "a yes",
            GatewayProcess.Bound);
        DateTimeOffset modified = File.GetLastWriteTimeUtc(file);

        GatewayAnswer status = await gateway.GetUntilAsync("/status", static each => Left(each) is not null, "a lease");
        TimeSpan left = Left(status)!.Value;
        TimeSpan uptime = TimeSpan.FromSeconds(
            double.Parse((await File.ReadAllTextAsync("/proc/uptime")).Split(' ')[0], CultureInfo.InvariantCulture));
        DateTimeOffset wallEnd = DateTimeOffset.UtcNow + left + Precision;
        Assert.Multiple(() =>
        {
            Assert.That(left, Is.LessThanOrEqualTo(Consensus - Margin));
            Assert.That(
                TimeSpan.FromTicks(yes!["leaseEndBoottimeNanoseconds"]!.GetValue<long>() / TimeSpan.NanosecondsPerTick),
                Is.LessThanOrEqualTo(uptime + left + Precision));
            Assert.That(yes["validUntil"]!.GetValue<DateTimeOffset>(), Is.LessThanOrEqualTo(wallEnd));
            Assert.That(modified, Is.LessThanOrEqualTo(wallEnd));
        });
    }

    private static TimeSpan? Left(GatewayAnswer status) =>
        JsonNode.Parse(status.Body)!["lease"]!["leaseRemainingSeconds"]?.GetValue<double>() is { } seconds
            ? TimeSpan.FromSeconds(seconds)
            : null;
}
