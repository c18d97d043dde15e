using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The group in which a process sends the messages of its leases.</summary>
[Category(Lane.Slow)]
public sealed class LeaseGroupTests
{
    private const string Prefix = "quorum_managed.lease.";

    // The simulator's timeouts give this distance between two pairs, 1.5 times token_retransmit.
    private static readonly TimeSpan Token = TimeSpan.FromMilliseconds(4200);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(1500);

    [Test]
    public async Task Monitors_of_one_daemon_share_one_group_until_the_last_is_disposed()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using CpgConnection observer = await ConnectAsync(simulator);
        await using QuorumMonitor first = Start(simulator, QuorumAssurance.Leased);
        await using QuorumMonitor second = Start(simulator, QuorumAssurance.Leased, margin: TimeSpan.FromSeconds(0.2));
        await Wait.ForAsync(Task.WhenAll(first.WaitForQuorumAsync(), second.WaitForQuorumAsync()), "both leases");
        Assert.That(Groups(observer), Has.Length.EqualTo(1));

        await first.DisposeAsync();
        long? end = second.Current.LeaseEnd;
        await Wait.UntilAsync(() => second.Current.LeaseEnd is { } next && next != end, "a renewed lease");

        await second.DisposeAsync();
        await Wait.UntilAsync(() => Groups(observer).Length == 0, "the end of the group");
    }

    [Test]
    public async Task Monitor_without_a_lease_joins_no_group(
        [Values(QuorumAssurance.Live, QuorumAssurance.None)] QuorumAssurance assurance)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using CpgConnection observer = await ConnectAsync(simulator);
        await using QuorumMonitor monitor = Start(simulator, assurance);
        QuorumSnapshot first = await Wait.ForAsync(monitor.WaitForQuorumAsync(), "the first yes");
        await Wait.UntilAsync(() => monitor.Current.LastConfirmed > first.LastConfirmed + Interval, "more questions");
        Assert.That(observer.GetGroups(), Is.Empty);
    }

    [Test]
    public async Task Pair_is_sent_when_the_wall_clock_reaches_a_multiple_of_the_interval()
    {
        SuspendableTimeProvider time = new();
        TimeSpan sinceMultiple = TimeSpan.FromTicks(time.GetUtcNow().UtcTicks % Interval.Ticks);
        time.Advance(Interval - sinceMultiple + TimeSpan.FromMilliseconds(263));
        TimeSpan rest = Interval - TimeSpan.FromMilliseconds(263);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { TokenTimeout = Token });
        await using CpgConnection observer = await ConnectAsync(simulator);
        await using QuorumMonitor monitor = Start(simulator, QuorumAssurance.Leased, time);
        await Wait.UntilAsync(() => time.IsArmed(rest, rest), "the timer of the next pair");

        await observer.JoinAsync(Groups(observer).Single());
        time.Advance(rest);
        int messages = 0;
        await Wait.ForAsync(observer.ReadNotificationsAsync(), next => next is CpgMessage && ++messages == 2, "a pair");
    }

    [Test]
    public async Task Daemon_whose_groups_cannot_be_reached_gives_no_lease_until_they_can()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("lease");
        try
        {
            string groups = Path.Combine(folder.FullName, "cpg");
            await using QuorumSimulator simulator =
                QuorumSimulator.Start(new() { Address = IpcAddress.Path(Path.Combine(folder.FullName, "quorum")) });
            File.Move(groups, groups + ".away");
            await using QuorumMonitor monitor = Start(simulator, QuorumAssurance.Leased);
            QuorumSnapshot refused = await Wait.ForAsync(
                monitor.WatchAsync(),
                static now => now.UnknownReason == QuorumUnknownReason.LeaseUnavailable,
                "the refusal");
            Assert.That(refused.Error?.Message, Does.Contain("reach the cpg service").And.Contain("Live"));

            File.Move(groups + ".away", groups);
            Assert.That((await Wait.ForAsync(monitor.WaitForQuorumAsync(), "the lease")).Error, Is.Null);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Test]
    public async Task Group_of_a_lease_asks_for_the_smallest_rings()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("lease");
        try
        {
            string groups = Path.Combine(folder.FullName, "cpg");
            await using QuorumSimulator simulator =
                QuorumSimulator.Start(new() { Address = IpcAddress.Path(Path.Combine(folder.FullName, "quorum")) });
            File.Delete(groups);
            using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(groups));
            listener.Listen();

            await using QuorumMonitor monitor = Start(simulator, QuorumAssurance.Leased);
            await using NetworkStream client = new(await Wait.ForAsync(listener.AcceptAsync()), ownsSocket: true);
            byte[] request = new byte[ConnectRequest.Size];
            await client.ReadExactlyAsync(request);
            Assert.That(ConnectRequest.Read(request).MaxMessageSize, Is.EqualTo(WireLimits.MinMaxMessageSize));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static QuorumMonitor Start(
        QuorumSimulator simulator, QuorumAssurance assurance, TimeProvider? time = null, TimeSpan? margin = null)
    {
        QuorumMonitor monitor = new(
            new()
            {
                Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) },
                Assurance = assurance,
                LeaseMargin = margin ?? TimeSpan.FromSeconds(0.1),
            },
            time);
        monitor.Start();
        return monitor;
    }

    private static ValueTask<CpgConnection> ConnectAsync(QuorumSimulator simulator) => CpgConnection.ConnectAsync(new()
    {
        Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
        ConnectTimeout = Wait.Bound,
        RequestTimeout = Wait.Bound,
    });

    private static string[] Groups(CpgConnection observer) =>
    [
        .. observer.GetGroups().Select(static group => group.Name)
            .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)),
    ];
}
