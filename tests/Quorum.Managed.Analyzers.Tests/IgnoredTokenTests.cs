namespace Quorum.Managed.Analyzers.Tests;

/// <summary>QM0001 on work that ignores its token, and on work that is right. «» marks where a warning is.</summary>
public sealed class IgnoredTokenTests
{
    [TestCase("await monitor.RunWhileQuorateAsync(«token => Work()»);")]
    [TestCase("await monitor.RunWhileQuorateAsync(«async _ => await Work()»);")]
    [TestCase("await monitor.RunWhileQuorateAsync(«async delegate (CancellationToken lost) { await Work(); }»);")]
    [TestCase("await monitor.RunWhileQuorateAsync(«async _ => { await foreach (var step in Steps()) { } }»);")]
    [TestCase("await monitor.RunWhileQuorateAsync(work: «_ => { while (true) { Write(); } }», options: null);")]
    [TestCase("await monitor.RunWhileQuorateAsync(«_ => { for (;;) { Write(); } }»);")]
    [TestCase("CancellationToken stop = default; await monitor.RunWhileQuorateAsync(«_ => Work(stop)», null, stop);")]
    [TestCase("await monitor.RunWhileQuorateAsync(«_ => Named(1000)»);")]
    public Task Lambda_that_ignores_its_token_gets_a_warning(string code) => CheckAsync(code);

    [TestCase("await monitor.RunWhileQuorateAsync(token => Work(token));")]
    [TestCase("await monitor.RunWhileQuorateAsync(async t => { if (!t.IsCancellationRequested) await Work(); });")]
    [TestCase("await monitor.RunWhileQuorateAsync(Work);")]
    [TestCase("await other.RunWhileQuorateAsync(token => Work());")]
    public Task Lambda_with_its_token_is_right(string code) => CheckAsync(code);

    [TestCase("await monitor.RunWhileQuorateAsync(async _ => { while (monitor.Current.IsQuorate) await Work(); });")]
    [TestCase("await monitor.RunWhileQuorateAsync(async _ => await Work(monitor.QuorumLost));")]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(async _ => { await foreach (var now in watched.WatchAsync()) { } "
            + "});")]
    [TestCase("var lost = monitor.QuorumLost; await monitor.RunWhileQuorateAsync(_ => Work(lost));")]
    [TestCase("bool Leads() => monitor.Current.IsQuorate; "
        + "await monitor.RunWhileQuorateAsync(async _ => { while (Leads()) await Work(); });")]
    [TestCase("await monitor.RunWhileQuorateAsync(async _ => { while (Leads) await Work(); });")]
    public Task Work_that_watches_quorum_itself_is_right(string code) => CheckAsync(code);

    [TestCase("await monitor.RunWhileQuorateAsync(_ => Task.CompletedTask);")]
    [TestCase("await monitor.RunWhileQuorateAsync(_ => { Write(); return Task.CompletedTask; });")]
    [TestCase("await monitor.RunWhileQuorateAsync(_ => throw new FormatException());")]
    public Task Work_that_is_done_at_once_needs_no_token(string code) => CheckAsync(code);

    [TestCase("Task WorkAsync(CancellationToken _) => Work();", "«WorkAsync»")]
    [TestCase("async Task WorkAsync(CancellationToken lost) { await Work(); }", "«WorkAsync»")]
    [TestCase("async Task WorkAsync(CancellationToken lost) { await Work(); }", "«this.WorkAsync»")]
    [TestCase("async Task WorkAsync(CancellationToken lost) { await Work(lost); }", "WorkAsync")]
    [TestCase("async Task WorkAsync(CancellationToken lost) => lost.ThrowIfCancellationRequested();", "WorkAsync")]
    [TestCase("Task WorkAsync(CancellationToken _) => Task.CompletedTask;", "WorkAsync")]
    public Task Method_must_use_its_token(string method, string work) =>
        Code.CheckAsync(
            new IgnoredTokenAnalyzer(),
            Code.Around($"await monitor.RunWhileQuorateAsync({work});", $"private {method}"));

    [Test]
    public Task Local_function_must_use_its_token() =>
        CheckAsync("Task Local(CancellationToken _) => Work(); await monitor.RunWhileQuorateAsync(«Local»);");

    [TestCase("override async Task «ExecuteWhileQuorateAsync»(CancellationToken quorumLost) { await Work(); }")]
    [TestCase("override Task «ExecuteWhileQuorateAsync»(CancellationToken _) => Work();")]
    [TestCase("override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Work(quorumLost);")]
    [TestCase("override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Task.CompletedTask;")]
    [TestCase("override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Work(Monitor.QuorumLost);")]
    public Task Service_must_use_its_token(string method) =>
        Code.CheckAsync(
            new IgnoredTokenAnalyzer(),
            Code.Around(
                "",
                $$"""
                private sealed class Service(IQuorumMonitor monitor) : QuorateBackgroundService(monitor)
                {
                    protected {{method}}
                }
                """));

    [TestCase("«async (term, lost) => { while (true) await Work(); }»")]
    [TestCase("«(term, _) => Named((int)term.FencingToken)»")]
    [TestCase("«async (term, _) => { var token = term.FencingToken; await Work(); term.TokenRefused(token); }»")]
    [TestCase("«async (_, _) => { Log(election.Name); await Work(); }»")]
    [TestCase("«(_, _) => Work(monitor.QuorumLost)»")]
    [TestCase("(_, lost) => Work(lost)")]
    [TestCase("(term, _) => Work(term.Lost)")]
    [TestCase("async (term, _) => { while (true) await term.WaitForTimeAsync(default); }")]
    [TestCase("async (term, _) => { while (term.Remaining > TimeSpan.Zero) await Work(); }")]
    [TestCase("async (_, _) => { while (election.Current is not null) await Work(); }")]
    [TestCase("(term, _) => passOn(term)")]
    [TestCase("(_, _) => Task.CompletedTask")]
    public Task Work_of_a_leader_must_use_its_token_or_watch_its_term(string work) => CheckAsync(
        "ILeaderElection election = null!; Func<Leadership, Task> passOn = null!; "
        + $"await election.RunWhileLeaderAsync({work});");

    [TestCase("«ExecuteWhileLeaderAsync»(Leadership term, CancellationToken lost) => Work();")]
    [TestCase("ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => Work(lost);")]
    public Task Service_of_a_leader_must_use_its_token(string method) =>
        Code.CheckAsync(
            new IgnoredTokenAnalyzer(),
            Code.Around(
                "",
                $$"""
                private sealed class Service(ILeaderElection election) : LeaderBackgroundService(election)
                {
                    protected override Task {{method}}
                }
                """));

    private static Task CheckAsync(string code) => Code.CheckAsync(new IgnoredTokenAnalyzer(), Code.Around(code));
}
