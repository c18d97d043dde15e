using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// A service stands still, a call is given up, and the service goes on: the connection stays usable, also when the next
/// call has less room than the late answer needs.
/// </summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public sealed class LateAnswerTests(IpcConnectionType transport) : FaultFixture(transport)
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    [Test]
    public void Quorum_stops_tracking_after_a_late_getquorate()
    {
        using QuorumConnection connection = QuorumConnection.Connect(With<QuorumConnectionOptions>());
        GiveUp(() => connection.GetQuorate());
        Repeat(connection.TrackStop);
        Repeat(() => Assert.That(connection.GetQuorate()));
    }

    [Test]
    public void Votequorum_starts_tracking_after_a_late_getinfo()
    {
        using VoteQuorumConnection connection = VoteQuorumConnection.Connect(With<VoteQuorumConnectionOptions>());
        GiveUp(() => connection.GetInfo());
        Repeat(() => connection.TrackStart(TrackFlags.ChangesOnly));
        Repeat(() => Assert.That(connection.GetInfo()!.Value.ExpectedVotes, Is.EqualTo(3)));
    }

    [Test]
    public void Cfg_reports_its_node_after_late_addresses()
    {
        using CfgConnection connection = CfgConnection.Connect(With<CfgConnectionOptions>());
        GiveUp(() => connection.GetNodeAddresses());
        Repeat(() => Assert.That(connection.GetLocalNodeId(), Is.EqualTo(new NodeId(1))));
    }

    [Test]
    public void Cmap_lists_after_a_late_value()
    {
        using CmapConnection connection = CmapConnection.Connect(With<CorosyncConnectionOptions>());
        GiveUp(() => connection.TryGet("totem.cluster_name", out _));
        Repeat(() => Assert.That(connection.List("totem.cluster_name").Count(), Is.EqualTo(1)));
    }

    // At its end the enumeration makes a call of its own, whose failure it does not tell.
    [Test]
    public async Task Cmap_is_usable_after_a_late_value_within_an_enumeration([Values] bool async)
    {
        Assert.That(await GrowingLimit.RunAsync(Short, TryAsync, static wasListed => wasListed));

        // The listing has the same timeout as the call that is given up, and a busy machine can need longer.
        async Task<bool> TryAsync(TimeSpan limit)
        {
            using CmapConnection connection =
                CmapConnection.Connect(With<CorosyncConnectionOptions>() with { RequestTimeout = limit });
            try
            {
                await GiveUpWithinEnumerationAsync(connection, async);
            }
            catch (QuorumException e) when (e.Errno == Ipc.Errno.ETIMEDOUT)
            {
                return false;
            }

            Repeat(() => Assert.That(connection.TryGet("totem.cluster_name", out _)));
            return true;
        }
    }

    private async Task GiveUpWithinEnumerationAsync(CmapConnection connection, bool async)
    {
        if (async)
        {
            await foreach (CmapKey key in connection.ListKeysAsync("totem.cluster_name"))
            {
                GiveUp(() => connection.TryGet(key.Name, out _));
            }
        }
        else
        {
            foreach (CmapKey key in connection.ListKeys("totem.cluster_name"))
            {
                GiveUp(() => connection.TryGet(key.Name, out _));
                break;
            }
        }
    }

    // The simulator answers when the fault is lifted, and so never within the call's time.
    private void GiveUp(Action call)
    {
        using (Simulator.Inject(SimulatorFault.Hang()))
        {
            QuorumException e = Assert.Throws<QuorumException>(() => call())!;
            Assert.That(e.Error, Is.EqualTo(CorosyncError.TryAgain));
        }
    }

    // On a busy machine the next answer may be late too.
    private static void Repeat(Action call)
    {
        for (bool isRepeated = false; ; isRepeated = true)
        {
            try
            {
                call();
                return;
            }
            catch (QuorumException e) when (e.Errno == Ipc.Errno.ETIMEDOUT)
            {
                // Once more.
            }
            catch (QuorumException e) when (isRepeated && e.Error == CorosyncError.Exist)
            {
                // The call whose answer was late has started the tracking.
                return;
            }
        }
    }

    private T With<T>()
        where T : CorosyncConnectionOptions, new() =>
        new T() with
        {
            Endpoint = QuorumEndpoint.Parse(Simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Short,
        };
}
