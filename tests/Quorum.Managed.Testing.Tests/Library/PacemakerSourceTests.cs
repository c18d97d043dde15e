using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

public sealed class PacemakerSourceTests : SimulatorFixture
{
    private static readonly CmapValue Chosen = CmapValue.Of("version=1 token=7 since=1");

    private string Key => ElectionGroups.NamedByPacemaker(Name);

    [Test]
    public async Task Members_of_a_node_that_has_gone_do_not_keep_the_chosen_process_from_leading()
    {
        AddMemberOfMissingNode(Key);
        AddMemberOfMissingNode(ElectionGroups.Candidates(Name));
        ILeaderTerm term = await LeadAsync();
        Assert.That(term.Presence, Is.Not.Null);

        await term.EndAsync(staysCandidate: false);
        Assert.That(term.IsLost);
        await Wait.UntilAsync(() => ConnectionsTo("cpg") + ConnectionsTo("cmap") == 0, "the end of all connections");
    }

    [Test]
    public async Task Term_is_lost_with_its_daemon_and_its_process_joins_the_group_again()
    {
        ILeaderTerm term = await LeadAsync();
        SafeHandle first = term.Presence!;
        Nodes.Cluster.Kill(1);
        await Wait.UntilAsync(() => term.IsLost && term.Presence is null && first.IsClosed, "the loss");
        Nodes.Cluster.Join(1);
        await PassUntilAsync(() => term.Presence is not null, "the next join");
        await term.EndAsync(staysCandidate: false);
    }

    [Test]
    public async Task Missing_Pacemaker_is_looked_for_after_a_pause()
    {
        using CancellationTokenSource stop = new();
        ConcurrentQueue<Exception?> reports = [];
        PacemakerSource source = new(Name, OptionsAt(1), Time);
        Task leading = source.LeadAsync(new(0, null, reports.Enqueue), stop.Token);
        await TimerAsync(5);
        Assert.That(reports, Has.Count.EqualTo(2).And.All.InstanceOf<InvalidOperationException>());
        await stop.CancelAsync();
        Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(leading));
    }

    [Test]
    public async Task Watch_for_Pacemaker_outlasts_a_refusal_and_ends_when_it_appears()
    {
        int looks = 0;
        await using CpgConnection pacemaker = await JoinAsync(2, "crmd\0");
        await using CpgConnection groups = await CpgConnection.ConnectAsync(At(1));
        Refuses = (_, id) => id == CpgMembershipRequest.ResponseId && ++looks == 1 ? CorosyncError.Access : null;

        PacemakerPresence presence = new(OptionsAt(1), Time);
        Task watching = presence.WatchAsync(groups, CancellationToken.None);
        await PassUntilAsync(() => watching.IsCompleted, "the end of the watch");
        await watching;
        Assert.That((presence.Appeared.IsCancellationRequested, looks), Is.EqualTo((true, 2)));
    }

    [Test]
    public async Task Connection_whose_tracker_is_refused_is_closed()
    {
        Refuses = static (_, _) => CorosyncError.Access;
        Assert.CatchAsync<QuorumException>(() => LeaderKeyFollower.ConnectAsync(Name, At(1), default));
        await Wait.UntilAsync(() => ConnectionsTo("cmap") == 0, "the end of the connection");
    }

    [Test]
    public async Task Group_over_sockets_or_without_a_connection_has_no_descriptor_to_give_away()
    {
        await using QuorumSimulator node = QuorumSimulator.Start(new() { Transport = IpcConnectionType.Socket });
        await using CpgConnection overSockets = await CpgConnection.ConnectAsync(PatientOptions.At(node.Endpoint));
        CpgConnection closed = await CpgConnection.ConnectAsync(At(1));
        await closed.DisposeAsync();
        Assert.That(new[] { overSockets, closed }.Select(LeaderSources.PresenceIn), Has.All.Null);
    }

    [Test]
    public async Task Term_is_lost_when_only_the_connection_of_its_group_ends()
    {
        ILeaderTerm term = await LeadAsync();
        SafeHandle? first = term.Presence;
        lock (Nodes.Cluster.Mutex)
        {
            // An event that is too short for its kind.
            Nodes.Cluster.Services.OfType<CpgService>().First()
                .Deliver(Key, new StatusResponse(CpgMessageEvent.Id, CorosyncError.Ok).WriteTo);
        }

        await Wait.UntilAsync(() => term.IsLost, "the loss");
        await PassUntilAsync(() => term.Presence is { } next && next != first, "the next join");
        await term.EndAsync(staysCandidate: false);
    }

    // It looks every 0.5 s. The term of 2 s and the margin of 0.1 s count from the first look that finds nobody.
    [Test]
    public async Task Chosen_process_waits_for_the_term_and_the_margin_of_a_candidate_that_has_gone()
    {
        await using CpgConnection candidate = await JoinAsync(2, ElectionGroups.Candidates(Name));
        Nodes[1].SetKey(Key, Chosen);
        ConcurrentQueue<(bool HasSeenIt, Moment At)> looks = [];
        Task<ILeaderTerm> leading = new PacemakerSource(Name, OptionsAt(1), Time).LeadAsync(
            new(0, null, problem => looks.Enqueue((problem?.Message.Contains("elects") == true, Time.Now()))), default);
        await PassUntilAsync(() => looks.Count(static look => look.HasSeenIt) > 1, "the reason");
        await candidate.LeaveAsync();

        await Time.PassUntilAsync(TimeSpan.FromMilliseconds(20), () => leading.IsCompleted, "the term");
        await (await leading).EndAsync(staysCandidate: false);
        Assert.That(
            looks.Last().At - looks.Last(static look => look.HasSeenIt).At, Is.AtLeast(TimeSpan.FromSeconds(2.6)));
    }

    private Task<ILeaderTerm> LeadAsync()
    {
        Nodes[1].SetKey(Key, Chosen);
        PacemakerSource source = new(Name, OptionsAt(1), Time);
        return PassUntilAsync(source.LeadAsync(new(0, null, static _ => { }), CancellationToken.None), "the term");
    }
}
