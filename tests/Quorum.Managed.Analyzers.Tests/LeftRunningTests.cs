namespace Quorum.Managed.Analyzers.Tests;

/// <summary>QM0004 on work that starts something and returns, and on work that is right. «» marks a warning.</summary>
public sealed class LeftRunningTests
{
    private const string Members = """
        private static Timer? timer;
        private static Microsoft.Extensions.Hosting.IHostedService scheduler = null!;
        private static IObservable<int> messages = null!;
        """;

    [TestCase("«timer = new Timer(_ => Write(), null, 0, 1000)»; return Task.CompletedTask;")]
    [TestCase("var own = «new Timer(_ => Write(), null, 0, 1000)»; return Task.CompletedTask;")]
    [TestCase("var own = new System.Timers.Timer(1000); «own.Start()»; return Task.CompletedTask;")]
    [TestCase("«new Thread(() => Write()).Start()»; Console.WriteLine(); return Task.CompletedTask;")]
    [TestCase("«_ = Task.Run(() => Work(lost))»; return Task.CompletedTask;")]
    [TestCase("«Work(lost)»; return Task.CompletedTask;")]
    [TestCase("var own = «messages.Subscribe(null!)»; lost.Register(own.Dispose); return Task.CompletedTask;")]
    [TestCase("return «scheduler.StartAsync(lost)»;")]
    public Task Work_that_only_starts_something_gets_a_warning(string body) => CheckAsync("Task", body);

    [TestCase("«Process.StartAndForget(\"job\")»;")]
    [TestCase("int id = «Process.StartAndForget(new ProcessStartInfo(\"job\"))»;")]
    [TestCase("«Microsoft.Win32.SafeHandles.SafeProcessHandle.Start(new ProcessStartInfo(\"job\"))»;")]
    [TestCase("«_ = Process.RunAsync(new ProcessStartInfo(\"job\"), lost)»;")]
    [TestCase("«_ = Process.RunAndCaptureTextAsync(new ProcessStartInfo(\"job\"), lost)»;")]
    public Task Work_that_ends_by_starting_a_process_gets_a_warning(string last) =>
        CheckAsync("async Task", "await Work(lost); " + last);

    [TestCase("await Work(lost); await «scheduler.StartAsync(lost)»;")]
    [TestCase("await «scheduler.StartAsync(lost)».ConfigureAwait(false);")]
    public Task Work_that_ends_with_an_awaited_start_gets_a_warning(string body) => CheckAsync("async Task", body);

    [TestCase("using var own = new Timer(_ => Write(), null, 0, 1000); await Work(lost);")]
    [TestCase("await scheduler.StartAsync(lost); "
        + "try { await Work(lost); } finally { await scheduler.StopAsync(default); }")]
    [TestCase("while (true) { await Work(lost); _ = Work(lost); }")]
    [TestCase("var thread = new Thread(() => Write()); thread.Start(); thread.Join();")]
    [TestCase("await Work(lost); new Stopwatch().Start();")]
    [TestCase("Task all = Work(lost); await all;")]
    [TestCase("await Work(lost);")]
    [TestCase("await Process.RunAsync(new ProcessStartInfo(\"job\"), lost);")]
    [TestCase("await Work(lost); Process.Run(new ProcessStartInfo(\"job\"));")]
    [TestCase("Write();")]
    public Task Work_that_waits_or_is_done_is_right(string body) => CheckAsync("async Task", body);

    [TestCase("return Work(lost);")]
    [TestCase("Write(); return Task.CompletedTask;")]
    public Task Work_that_returns_its_task_is_right(string body) => CheckAsync("Task", body);

    [TestCase("await ((ILeaderElection)null!).RunWhileLeaderAsync((_, lost) => «scheduler.StartAsync(lost)»);")]
    [TestCase("await monitor.RunWhileQuorateAsync(lost => { «_ = Work()»; return Task.CompletedTask; });")]
    [TestCase("await monitor.RunWhileQuorateAsync(lost => { _ = Work(lost); return Task.CompletedTask; });")]
    [TestCase("await other.RunWhileQuorateAsync(lost => scheduler.StartAsync(default));")]
    public Task Lambda_gets_a_warning_unless_its_token_outlives_it(string code) =>
        Code.CheckAsync(new LeftRunningAnalyzer(), Code.Around(code, Members));

    private static Task CheckAsync(string type, string body) => Code.CheckAsync(
        new LeftRunningAnalyzer(),
        Code.Around(
            "",
            $$"""
            {{Members}}
            private sealed class Service(ILeaderElection election) : LeaderBackgroundService(election)
            {
                protected override {{type}} ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
                {
                    {{body}}
                }
            }
            """));
}
