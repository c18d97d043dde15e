using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Quorum.Managed.Analyzers.Tests;

/// <summary>
/// QM0004 on a statement that is skipped, because the endless wait before it throws. «» marks a warning.
/// </summary>
public sealed class SkippedStopTests
{
    private const string Wait = "await Task.Delay(Timeout.Infinite, lost);";
    private const string Stop = "await scheduler.StopAsync(default);";
    private const string Piece = "await Task.Delay(int.MaxValue, lost);";
    private const string Count = "left -= int.MaxValue;";

    private const string Members = """
        private const int Forever = -1;
        private static Microsoft.Extensions.Hosting.IHostedService scheduler = null!;
        private static Microsoft.Extensions.Logging.ILogger logger = null!;
        private static Timer? timer;
        private static bool leads;
        private static long left;
        private interface ILog { void Info(string text); }
        private static Task UntilCancelled(CancellationToken token) => Task.Delay(-1, token);
        private static async Task UntilLost(CancellationToken token) { await Task.Delay(-1, token); }
        private static async Task Quietly(CancellationToken token) { try { await Task.Delay(-1, token); } catch { } }
        private static Task Again(CancellationToken token) => Again(token);
        private static void Stopped(Microsoft.Extensions.Logging.ILogger logger) { }
        """;

    private const string Extensions = """

        public static class Extensions
        {
            extension(CancellationToken token)
            {
                public Task WhenCancelled() => Task.Delay(-1, token);
            }

            extension(Microsoft.Extensions.Logging.ILogger logger)
            {
                public void Ended() { }
            }
        }
        """;

    [TestCase(Wait)]
    [TestCase("await lost.WhenCancelled();")]
    [TestCase("await Task.Delay(-1, lost);")]
    [TestCase("await Task.Delay(Forever, lost);")]
    [TestCase("await Task.Delay(int.MaxValue, lost);")]
    [TestCase("await Task.Delay(Timeout.InfiniteTimeSpan, lost);")]
    [TestCase("await Task.Delay(TimeSpan.FromMilliseconds(-1), lost);")]
    [TestCase("await Task.Delay(TimeSpan.FromMilliseconds(-1.0), lost);")]
    [TestCase("await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, lost);")]
    [TestCase("await Task.Delay(cancellationToken: lost, millisecondsDelay: -1);")]
    [TestCase("await Task.Delay(-1, lost).ConfigureAwait(false);")]
    [TestCase("await Task.Delay(-1, lost).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);")]
    [TestCase("await Task.Delay(-1).WaitAsync(lost);")]
    [TestCase("await new TaskCompletionSource().Task.WaitAsync(lost);")]
    [TestCase("var never = new TaskCompletionSource<int>(); await never.Task.WaitAsync(lost);")]
    [TestCase("TaskCompletionSource end = new(); using (lost.Register(() => end.TrySetCanceled())) await end.Task;")]
    [TestCase("Task.Delay(-1, lost).Wait();")]
    [TestCase("Task.Delay(-1).Wait(lost);")]
    [TestCase("Task.Delay(-1, lost).GetAwaiter().GetResult();")]
    [TestCase("Task end = Task.Delay(-1, lost); await end;")]
    [TestCase("using var both = CancellationTokenSource.CreateLinkedTokenSource(lost); "
        + "await Task.Delay(-1, both.Token);")]
    [TestCase("await UntilCancelled(lost);")]
    [TestCase("await UntilLost(lost);")]
    [TestCase("Task End() => Task.Delay(-1, lost); await End();")]
    [TestCase("while (!lost.IsCancellationRequested) await Task.Delay(1000, lost);")]
    [TestCase("while (!lost.IsCancellationRequested) { Console.WriteLine(); await Task.Delay(1000, lost); }")]
    public Task Stop_after_a_wait_that_throws_gets_a_warning(string wait) => CheckAsync($"{wait} «{Stop}»");

    [TestCase("await Task.Delay(-1, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);")]
    [TestCase("await Task.Delay(-1, lost).ConfigureAwait("
        + "ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);")]
    [TestCase("var how = ConfigureAwaitOptions.SuppressThrowing; await Task.Delay(-1, lost).ConfigureAwait(how);")]
    [TestCase("try { " + Wait + " } catch (OperationCanceledException) { }")]
    [TestCase("try { " + Wait + " } catch (TaskCanceledException) when (lost.IsCancellationRequested) { }")]
    [TestCase("try { " + Wait + " } catch { }")]
    [TestCase("await Task.WhenAny(Task.Delay(-1, lost));")]
    [TestCase("await Task.WhenAny(Work(lost), Task.Delay(-1, lost));")]
    [TestCase("await Task.Delay(-1, lost).ContinueWith(_ => { });")]
    [TestCase("await Task.Delay(1000, lost);")]
    [TestCase("await Task.Delay(TimeSpan.FromMilliseconds(1), lost);")]
    [TestCase("Task.Delay(-1, lost).Wait(1000);")]
    [TestCase("lost.WaitHandle.WaitOne();")]
    [TestCase("Task end = Task.Delay(-1, lost);")]
    [TestCase("_ = Task.Delay(-1, lost);")]
    [TestCase("Task end = Task.Delay(-1, lost); end = Task.WhenAny(end); await end;")]
    [TestCase("var end = new TaskCompletionSource(); lost.Register(end.SetResult); await end.Task;")]
    [TestCase("var end = new TaskCompletionSource(); Log(\"\", end); await end.Task.WaitAsync(lost);")]
    [TestCase("await Quietly(lost);")]
    [TestCase("await Again(lost);")]
    [TestCase("async Task End() { " + Wait + " } await Task.WhenAny(End());")]
    [TestCase("Func<Task> end = async () => { " + Wait + " }; await Task.WhenAny(end());")]
    [TestCase("if (leads) { " + Wait + " }")]
    [TestCase("if (leads) goto end; " + Wait + " end:")]
    [TestCase("while (!lost.IsCancellationRequested) await Task.Delay(1000);")]
    [TestCase("while (!lost.IsCancellationRequested) await Task.Delay(1000, CancellationToken.None);")]
    [TestCase("while (!lost.IsCancellationRequested) { if (leads) break; await Task.Delay(1000, lost); }")]
    [TestCase("while (!leads) await Task.Delay(1000, lost);")]
    public Task Stop_that_can_be_reached_is_right(string wait) => CheckAsync($"{wait} {Stop}");

    [TestCase(Wait + " «timer?.Dispose();» " + Stop)]
    [TestCase(Wait + " «leads = false;»")]
    [TestCase(Wait + " «await End(logger);» Task End(Microsoft.Extensions.Logging.ILogger log) => Work();")]
    [TestCase(Wait + " «_ = scheduler.StopAsync(default);»")]
    [TestCase(Wait + " Console.WriteLine(); «" + Stop + "»")]
    [TestCase("bool runs = true; new Thread(() => { while (runs) Write(); }).Start(); " + Wait + " «runs = false;»")]
    [TestCase("if (leads) { " + Wait + " «" + Stop + "» }")]
    [TestCase("switch (leads) { case true: " + Wait + " «" + Stop + "» break; }")]
    [TestCase("try { " + Wait + " «" + Stop + "» } catch (OperationCanceledException) { Stopped(logger); }")]
    [TestCase("try { " + Wait + " «" + Stop + "» } catch (FormatException) { Write(); }")]
    [TestCase("try { " + Wait + " } finally { Console.WriteLine(); } «" + Stop + "»")]
    [TestCase("using (new System.IO.MemoryStream()) { " + Wait + " } «" + Stop + "»")]
    [TestCase("await Run(); async Task Run() { " + Wait + " «" + Stop + "» }")]
    public Task First_statement_that_would_do_something_gets_the_warning(string body) => CheckAsync(body);

    // The delay ends after 25 days, and people use it as a piece of a longer wait.
    [TestCase("while (left > int.MaxValue) { " + Piece + Count + " }")]
    [TestCase("do { " + Piece + Count + " } while (left > int.MaxValue);")]
    [TestCase("for (int i = 0; i < 4; i++) { " + Piece + " Write(); }")]
    [TestCase("foreach (int month in new[] { 1, 2 }) { " + Piece + " await Work(lost); }")]
    [TestCase("again: Write(); " + Piece + Count + " if (left > 0) goto again;")]
    [TestCase("while (left > 0) { await Sleep(); " + Count + " } Task Sleep() => Task.Delay(int.MaxValue, lost);")]
    [TestCase("while (left > 0) await Sleep(); async Task Sleep() { " + Piece + Count + " }")]
    [TestCase("await Sleep(left); async Task Sleep(long rest) "
        + "{ if (rest > 0) { " + Piece + " await Sleep(rest - int.MaxValue); } }")]
    [TestCase("while (left > 0) { Task piece = Task.Delay(int.MaxValue, lost); await piece; " + Count + " }")]
    [TestCase("while (left > 0) { Task.Delay(int.MaxValue).Wait(lost); " + Count + " }")]
    [TestCase("if (left > int.MaxValue) { " + Piece + Count + " } await Task.Delay((int)left, lost);")]
    [TestCase(Piece + Piece + " await Work(lost);")]
    [TestCase(Piece + " await CloseBooksAsync(); Task CloseBooksAsync() => Work(lost);")]
    [TestCase("var watch = System.Diagnostics.Stopwatch.StartNew(); " + Piece + " watch.Stop();")]
    public Task Statement_after_a_delay_that_ends_is_right(string body) => CheckAsync(body);

    [TestCase(Piece + " «timer?.Dispose();»")]
    [TestCase(Piece + " leads = false; «" + Stop + "»")]
    [TestCase(Piece + " Write(); «timer?.Dispose();» " + Stop)]
    [TestCase(Piece + " Console.WriteLine(); «await scheduler.StopAsync(default).ConfigureAwait(false);»")]
    [TestCase("while (true) { " + Piece + " «" + Stop + "» }")]
    [TestCase("await Sleep(); «" + Stop + "» Task Sleep() => Task.Delay(int.MaxValue, lost);")]
    [TestCase("while (left > 0) { " + Wait + " «" + Count + "» }")]
    public Task Stop_after_the_longest_delay_and_anything_after_an_endless_one_gets_a_warning(string body) =>
        CheckAsync(body);

    // Both statements can run: the first after 25 days, the second if the token is cancelled between two delays.
    [TestCase(Piece + Stop)]
    [TestCase("while (!lost.IsCancellationRequested) await Task.Delay(1000, lost);" + Stop)]
    public async Task Warning_does_not_call_a_statement_dead(string body) =>
        Assert.That(await MessageAsync(body), Does.StartWith("This is skipped when").And.Not.Contain("never"));

    [TestCase("")]
    [TestCase("return;")]
    [TestCase("throw new System.Diagnostics.UnreachableException(string.Concat(1, 2));")]
    [TestCase("lost.ThrowIfCancellationRequested();")]
    [TestCase("System.Diagnostics.Debug.Fail(\"never\");")]
    [TestCase("GC.KeepAlive(timer);")]
    [TestCase("Console.WriteLine(term.ToString());")]
    [TestCase("Console.Error.WriteLine(1);")]
    [TestCase("await Console.Out.WriteLineAsync(\"stopped\");")]
    [TestCase("await Console.Error.WriteLineAsync(\"stopped\").ConfigureAwait(false);")]
    [TestCase("((ILog)null!).Info(\"stopped\");")]
    [TestCase("Stopped(logger);")]
    [TestCase("logger.Ended();")]
    [TestCase("if (logger?.IsEnabled(default) == true) Stopped(logger);")]
    [TestCase("async Task StopAsync() { " + Stop + " }")]
    public Task What_stops_nothing_may_follow_the_wait(string rest) => CheckAsync($"{Wait} {rest}");

    [TestCase("switch (leads) { case true: " + Wait + " break; default: " + Stop + " break; }")]
    [TestCase("int code; if (leads) { " + Wait + " code = 0; } else { code = 1; } Log(\"\", code);")]
    [TestCase("await Run(); async Task<string> Run() { " + Wait + " return term.ToString()!; }")]
    public Task What_the_compiler_demands_may_follow_the_wait(string body) => CheckAsync(body);

    [TestCase("try { " + Wait + " } finally { " + Stop + " }")]
    [TestCase("try { " + Wait + " " + Stop + " } finally { " + Stop + " }")]
    [TestCase("try { " + Wait + " " + Stop + " } catch (OperationCanceledException) { " + Stop + " }")]
    [TestCase("try { " + Wait + " Write(); } catch (OperationCanceledException) { } " + Stop)]
    [TestCase("if (leads) { try { " + Wait + " Write(); } catch { } } " + Stop)]
    [TestCase("using var own = new Timer(_ => Write(), null, 0, 1000); " + Wait + " own.Change(-1, -1);")]
    [TestCase("using var own = new Timer(_ => Write(), null, 0, 1000); " + Wait + " Write();")]
    [TestCase("using var all = new System.IO.StreamReader(\"\"); var part = all.BaseStream; "
        + Wait + " part.Close();")]
    [TestCase("using (timer) { " + Wait + " } timer?.Dispose();")]
    [TestCase("lost.Register(() => timer!.Dispose()); " + Wait + " timer!.Dispose();")]
    [TestCase("try { await Run(); } finally { " + Stop + " } async Task Run() { " + Wait + " " + Stop + " }")]
    [TestCase("await Task.WhenAny(Run()); " + Stop + " async Task Run() { " + Wait + " " + Stop + " }")]
    [TestCase("using var own = new Timer(_ => Write()); await Run(own); "
        + "async Task Run(Timer given) { " + Wait + " given.Change(-1, -1); }")]
    public Task Work_that_stops_it_in_another_place_is_right(string body) => CheckAsync(body);

    [TestCase("await monitor.RunWhileQuorateAsync(async lost => { " + Wait + " «" + Stop + "» });", "")]
    [TestCase("await monitor.RunWhileQuorateAsync(lost => "
        + "{ Task.Delay(-1, lost).Wait(); «return scheduler.StopAsync(default);» });", "")]
    [TestCase("await monitor.RunWhileQuorateAsync(lost => "
        + "{ Task.Delay(-1, lost).Wait(); return Task.FromResult(0); });", "")]
    [TestCase("try { await monitor.RunWhileQuorateAsync(async lost => { " + Wait + " «" + Stop + "» }); } "
        + "finally { " + Stop + " }", "")]
    [TestCase("await monitor.RunWhileQuorateAsync(Serve);", "«" + Stop + "»")]
    [TestCase("await ((ILeaderElection)null!).RunWhileLeaderAsync((_, lost) => Serve(lost));", "«" + Stop + "»")]
    [TestCase("await other.RunWhileQuorateAsync(Serve);", Stop)]
    public Task Only_work_of_this_library_gets_a_warning(string code, string restOfServe) => Code.CheckAsync(
        new LeftRunningAnalyzer(),
        Code.Around(code, $"{Members} async Task Serve(CancellationToken lost) {{ {Wait} {restOfServe} }}"));

    [TestCase("await scheduler.StartAsync(lost);")]
    [TestCase(Wait + Stop)]
    public async Task Warning_says_where_to_stop_and_to_end_running_jobs(string body) =>
        Assert.That(
            await MessageAsync(body),
            Does.Contain("'finally'").And.Contain("'using'").And.Contain("cancel running jobs and wait for them"));

    [Test]
    public Task Stop_with_ConfigureAwait_gets_a_warning() =>
        CheckAsync($"{Wait} «await scheduler.StopAsync(default).ConfigureAwait(false);»");

    // There are more ways from the last variable to the first than a build could ever follow.
    [Test]
    public Task Build_ends_if_each_of_many_variables_is_made_from_the_two_before()
    {
        IEnumerable<string> sums = Enumerable.Range(2, 80).Select(static i => $"long v{i} = v{i - 1} + v{i - 2};");
        string body = $"long v0 = 0, v1 = 1; {string.Concat(sums)} {Wait} «timer!.Change(v81, v81);»";
        return Task.Run(() => CheckAsync(body)).WaitAsync(TimeSpan.FromMinutes(5));
    }

    private static Task CheckAsync(string body) => Code.CheckAsync(new LeftRunningAnalyzer(), Service(body));

    private static async Task<string> MessageAsync(string body)
    {
        ImmutableArray<Diagnostic> found =
            await Code.Compile(Service(body)).WithAnalyzers([new LeftRunningAnalyzer()]).GetAnalyzerDiagnosticsAsync();
        return found.Single().GetMessage(CultureInfo.InvariantCulture);
    }

    private static string Service(string body) => Code.Around(
        "",
        $$"""
        {{Members}}
        private sealed class Service(ILeaderElection election) : LeaderBackgroundService(election)
        {
            protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
            {
                await scheduler.StartAsync(lost);
                {{body}}
            }
        }
        """) + Extensions;
}
