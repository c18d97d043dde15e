using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// A daemon that is newer than this library: what it adds costs no connection and changes no answer. The tests of the
/// services and of a monitor's parts run with it too.
/// </summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public sealed class NewerDaemonTests(IpcConnectionType transport)
{
    private readonly NewerDaemon _newer = new() { HasNewFlag = true };
    private QuorumSimulator _simulator = null!;

    [SetUp]
    public void StartSimulator() =>
        _simulator = QuorumSimulator.Start(new() { Transport = transport, Outgoing = _newer });

    [TearDown]
    public async Task StopSimulator() => await _simulator.DisposeAsync();

    [Test]
    public async Task Connection_of_each_service_outlives_events_that_it_does_not_know()
    {
        await using QuorumConnection quorum = QuorumConnection.Connect(With<QuorumConnectionOptions>());
        await using VoteQuorumConnection votes = VoteQuorumConnection.Connect(With<VoteQuorumConnectionOptions>());
        await using CmapConnection cmap = CmapConnection.Connect(With<CorosyncConnectionOptions>());
        await using CpgConnection group = CpgConnection.Connect(With<CpgConnectionOptions>());
        quorum.TrackStart(TrackFlags.Changes);
        votes.TrackStart(TrackFlags.Changes);
        _ = cmap.TrackAdd("");
        await group.JoinAsync("group");
        int before = _newer.UnknownEvents;
        _simulator.Cluster.Leave(3);
        Assert.That(_newer.UnknownEvents, Is.GreaterThan(before));

        Assert.That(
            await SeeAsync<QuorumChanged>(quorum.ReadNotificationsAsync(), told => told.Members.Count == 2),
            Has.Property(nameof(QuorumChanged.Quorate)).True);
        _ = await SeeAsync<VoteQuorumNodeListChanged>(
            votes.ReadNotificationsAsync(), told => told.Members.Count == 2);
        _ = await SeeAsync<CmapChange>(cmap.ReadNotificationsAsync(), change => change.Key.EndsWith(".status"));
        _ = await SeeAsync<CpgRingChanged>(group.ReadNotificationsAsync(), told => told.Members.Count == 2);
        Assert.That(quorum.GetQuorate());
        Assert.That(votes.GetInfo()!.Value.TotalVotes, Is.EqualTo(2));
        Assert.That(cmap.TryGet("totem.cluster_name", out CmapValue name));
        Assert.That(name.ToString(), Is.EqualTo("simulated"));
        Assert.That(group.GetMembers("group"), Is.EqualTo(new[] { group.Self }));
    }

    [Test]
    public async Task Flag_without_a_name_leaves_the_others_as_they_are()
    {
        await using VoteQuorumConnection votes = VoteQuorumConnection.Connect(With<VoteQuorumConnectionOptions>());
        Assert.That(votes.GetInfo()!.Value.Flags, Is.EqualTo(VoteQuorumFlags.Quorate | NewerDaemon.NewFlag));
    }

    [Test]
    public async Task Value_of_an_unknown_type_is_read_and_reported_as_bytes()
    {
        CmapValue value = CmapValue.FromBytes((CmapValueType)77, [1, 2, 3]);
        await using CmapConnection cmap = CmapConnection.Connect(With<CorosyncConnectionOptions>());
        _ = cmap.TrackAdd("own.");
        _simulator.SetKey("own.key", value);
        CmapChange change = await SeeAsync<CmapChange>(cmap.ReadNotificationsAsync(), static _ => true);
        Assert.That(change.NewValue, Is.EqualTo(value));
        Assert.That(cmap.TryGet("own.key", out CmapValue read) ? read : default, Is.EqualTo(value));
        Assert.That(cmap.List("own."), Is.EqualTo(new[] { KeyValuePair.Create("own.key", value) }));
    }

    private static async Task<T> SeeAsync<T>(IAsyncEnumerable<object> notifications, Predicate<T> condition) =>
        (T)await Wait.ForAsync(notifications, told => told is T one && condition(one), "the expected notification");

    private T With<T>()
        where T : CorosyncConnectionOptions, new() =>
        new() { Endpoint = QuorumEndpoint.Parse(_simulator.Endpoint), ConnectTimeout = Wait.Bound };
}
