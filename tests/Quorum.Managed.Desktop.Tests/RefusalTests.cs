using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>Whatever needs corosync or the simulator says that it needs Linux, and never says yes.</summary>
public sealed class RefusalTests : OffLinuxFixture
{
    private static readonly Dictionary<string, Func<QuorumEndpoint, Task>> Calls = new()
    {
        ["quorum"] = static at => Task.FromResult(QuorumConnection.Connect(new() { Endpoint = at })),
        ["quorum, awaited"] = static at => QuorumConnection.ConnectAsync(new() { Endpoint = at }).AsTask(),
        ["quorum, V0"] = static at =>
            Task.FromResult(QuorumConnection.Connect(new() { Endpoint = at, Model = QuorumModel.V0 })),
        ["votequorum"] = static at => Task.FromResult(VoteQuorumConnection.Connect(new() { Endpoint = at })),
        ["votequorum, awaited"] = static at => VoteQuorumConnection.ConnectAsync(new() { Endpoint = at }).AsTask(),
        ["cmap"] = static at => Task.FromResult(CmapConnection.Connect(new() { Endpoint = at })),
        ["cmap, awaited"] = static at => CmapConnection.ConnectAsync(new() { Endpoint = at }).AsTask(),
        ["cfg"] = static at => Task.FromResult(CfgConnection.Connect(new() { Endpoint = at })),
        ["cfg, awaited"] = static at => CfgConnection.ConnectAsync(new() { Endpoint = at }).AsTask(),
        ["cpg"] = static at => Task.FromResult(CpgConnection.Connect(new() { Endpoint = at })),
        ["cpg, awaited"] = static at => CpgConnection.ConnectAsync(new() { Endpoint = at }).AsTask(),
        ["leaders"] = static at => LeaderElection.GetLeadersAsync(new() { Endpoint = at }),
    };

    private static IEnumerable<string> CallNames => Calls.Keys;

    [Test]
    public async Task Direct_call_throws_NotSupported(
        [ValueSource(nameof(CallNames))] string call, [Values("automatic", "unix:/run/x.sock")] string endpoint) =>
        await Assert.ThatAsync(
            () => Calls[call](QuorumEndpoint.Parse(endpoint)),
            Throws.Exception.Matches<Exception>(IsRefusal));

    [Test]
    public void Transport_throws_its_own_exception()
    {
        IpcException error = Assert.Throws<IpcException>(
            static () => IpcConnection.Connect(new() { Addresses = [IpcAddress.Abstract("unused")] }));
        Assert.That((error.Stage, error.Errno), Is.EqualTo((IpcStage.Connect, Errno.ENOTSUP)));
        Assert.That(error.Message, NamesTheWayOut);
    }

    [Test]
    public void Simulator_does_not_start()
    {
        Assert.That(
            Assert.Throws<PlatformNotSupportedException>(static () => QuorumSimulator.Start()).Message, NamesTheWayOut);
        Assert.That(
            Assert.Throws<PlatformNotSupportedException>(static () => SimulatorGroup.Start(3)).Message, NamesTheWayOut);
    }

    [Test]
    public async Task View_of_the_cluster_lacks_its_parts()
    {
        ClusterView view = await ClusterView.ReadAsync();
        Assert.That(view.Quorate, Is.Null);
        Assert.That(view.Missing.Select(static part => part.Error), Is.Not.Empty.And.All.Matches<Exception>(IsRefusal));
    }

    [Test]
    public async Task Monitor_stays_unknown([Values] QuorumAssurance assurance)
    {
        await using QuorumMonitor monitor =
            new(new() { Assurance = assurance, IncludeNames = true, IncludeVotes = true });
        using CancellationTokenSource stop = new();
        Work work = new();
        monitor.Start();
        Task running = monitor.RunWhileQuorateAsync(work.RunAsync, cancellationToken: stop.Token);
        await Wait.UntilAsync(() => monitor.Current.Error is not null, "the error");

        Assert.That(IsRefusal(monitor.Current.Error));
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
        Assert.That((monitor.Current.State, work.Starts), Is.EqualTo((QuorumState.Unknown, 0)));
    }

    [Test]
    public async Task Election_does_not_lead([Values] LeaderSource source)
    {
        await using LeaderElection election = new("billing", new() { Source = source });
        using CancellationTokenSource stop = new();
        Work work = new();
        Task running = election.RunWhileLeaderAsync((_, lost) => work.RunAsync(lost), null, stop.Token);
        await Wait.UntilAsync(() => election.Error is not null || running.IsCompleted, "the error");

        Assert.That(IsRefusal(election.Error));
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
        Assert.That((election.Current, election.Leader, work.Starts), Is.EqualTo(((Leadership?)null, (LeaderInfo?)null, 0)));
    }

    private static bool IsRefusal(Exception? error)
    {
        Assert.That(error, Is.TypeOf<QuorumConnectException>());
        Assert.That(error!.Message, NamesTheWayOut);
        return error is QuorumException
        {
            Error: CorosyncError.NotSupported, Stage: IpcStage.Connect, IsTransient: false,
        };
    }
}
