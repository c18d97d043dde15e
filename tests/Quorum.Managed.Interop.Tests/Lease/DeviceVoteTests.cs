using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>One cut with a real quorum device. Unlike <see cref="QuorumDeviceTests"/>, it judges no times.</summary>
[Category(Lane.Votes)]
public sealed class DeviceVoteTests : CorosyncFixture
{
    [Test]
    public async Task Both_sides_of_a_cut_are_unknown_until_the_device_votes_for_one()
    {
        Corosync.RequireNetDevice(Assert.Ignore, Assert.Fail);

        // No timeout ends the wait for the vote, so only this test decides when the vote comes. A device that starts
        // before corosync-qnetd tries again after connect_timeout, whose default would grow with the other timeouts.
        CorosyncClusterOptions options = new()
        {
            Nodes = 2,
            NetDevice = true,
            Totem = "token: 1000",
            Quorum = "device {; timeout: 150000; sync_timeout: 150000; net {; connect_timeout: 3000; }; }",
        };
        await using LeaseCluster lease = await LeaseCluster.StartAsync(options, maxStaleness: Wait.Bound);
        await lease.Cluster.SignalArbiterAsync("STOP");
        await lease.Cluster.PartitionAsync("1", "2");
        foreach (int node in lease.Ids)
        {
            await lease.ExpectAsync(
                node,
                static said =>
                    said is { State: QuorumState.Unknown, UnknownReason: QuorumUnknownReason.AwaitingDevice },
                "waiting for the device");
        }

        await lease.Cluster.SignalArbiterAsync("CONT");
        await lease.ExpectAsync(1, static said => said is { IsQuorate: true, Members.Count: 1 }, "quorate alone");
        await lease.ExpectAsync(2, static said => said.State == QuorumState.Inquorate, "inquorate");
    }
}
