using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// A wait that begins on the renewal thread must end on it. These tests read the compiled library, so they also find a
/// wait on a path that no other test takes. FullPoolTests runs the loops beside a blocked pool.
/// </summary>
public sealed partial class PoolWaitTests
{
    private const string Rule = "See \"Threads\" in docs/design.md.";

    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static
        | BindingFlags.Public | BindingFlags.NonPublic;

    // No wait of these classes begins on the renewal thread.
    private static readonly string[] ClassesOnPool =
    [
        // They run, stop or call a user's code.
        "ChangeDispatcher", "ExpiryTimers", "LeaderElection", "LossThreads", "PeriodWork", "PoolCheck",
        "PoolKeeper", "QuorumMonitor", "SharedTerms", "StepTime", "TokenCanceller", "UserCode", "Continuation",
        "FailureExit", "StandardErrorLog", "WorkWatcher",

        // They connect or clean up.
        "ConnectQueue", "CpgMembership", "ElectionConnector", "JoinTurn", "LeaseGroups",

        // They read what no quorum or term depends on.
        "ClusterViewReader", "LeaderList", "ServiceFollower", "ServiceFollowers", "SharedLeaderLists",
    ];

    private static readonly string[] CallsOutsideLoops =
    [
        // They come before a loop or after it.
        "CpgConnection.CloseAsync: CallMode.PauseAsync",
        "ElectionMember.ctor: Task.ContinueWith",
        "ElectionMember.ctor: Task.Run",
        "ElectionMember.DisposeAsync: CancellationTokenSource.CancelAsync",
        "ElectionMember.RunAsync: CancellationTokenSource.CancelAsync",
        "LeaderBoard.ConnectAndReadAsync: CancellationTokenSource.CancelAsync",
        "LeaderKeyFollower.DisposeAsync: CancellationTokenSource.CancelAsync",
        "MonitorSession.RunAsync: CancellationTokenSource.CancelAsync",
        "PacemakerPresence.NoteAsync: CancellationTokenSource.CancelAsync",
        "PacemakerSource.WaitForQuorumAsync: CancellationTokenSource.CancelAsync",
        "PacemakerTerm.EndAsync: CancellationTokenSource.CancelAsync",

        // Only callers on other threads wait for them.
        "CallMode.PauseAsync: TimeProvider.get_System",
        "ElectionMember.LeadAsync: TaskCompletionSource.ctor",
        "PublishedSnapshot.ctor: TaskCompletionSource.ctor",
        "RenewalThread.StartOnPool: Timer.ctor",
        "RequestChannel.CallNext: ThreadPool.UnsafeQueueUserWorkItem",
        "RequestChannel.ctor: Timer.ctor",
        "SharedTerm.ctor: TaskCompletionSource.ctor",
        "Signal.WaitAsync: TaskCompletionSource.ctor",

        // They take no timer from this clock, or a monitor replaces it.
        "DaemonRecords.ctor: TimeProvider.get_System",
        "MonitorClock.For: TimeProvider.get_System",
        "QuorumTelemetry.TraceRequest: TimeProvider.get_System",
        "ResponseSpinner.ctor: TimeProvider.get_System",
    ];

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields()
        .Select(static field => (OpCode)field.GetValue(null)!).ToDictionary(static code => code.Value);

    [Test]
    public void Only_code_that_never_runs_on_the_renewal_thread_waits_for_the_thread_pool() => Assert.That(
        CallsThatNeedPool().Where(static call => !ClassesOnPool.Contains(ClassOf(call))).Except(CallsOutsideLoops)
            .ToArray(),
        Is.Empty,
        "On the renewal thread, such a call makes quorum or a term depend on the user's thread pool. Give the wait the "
        + "loop's own clock, or use a Signal. If the call never runs on that thread, list it in PoolWaitTests. " + Rule);

    [Test]
    public void Each_listed_exception_is_still_needed()
    {
        string[] calls = [.. CallsThatNeedPool()];
        Assert.That(CallsOutsideLoops.Except(calls).Concat(ClassesOnPool.Except(calls.Select(ClassOf))), Is.Empty);
    }

    [Test]
    public void Class_whose_loop_runs_on_the_renewal_thread_says_so_in_its_first_comment()
    {
        Match[] loops =
        [
            .. Repository.Sources("src").SelectMany(static path => ClassInSource().Matches(File.ReadAllText(path)))
                .Where(static found => found.Value.Contains("RenewalThread.Enter(", StringComparison.Ordinal)),
        ];
        Assert.That(loops, Is.Not.Empty);
        Assert.That(
            loops.Where(static found => !ThreadInComment().IsMatch(found.Groups["comment"].Value))
                .Select(static found => found.Groups["name"].Value),
            Is.Empty,
            Rule);
    }

    private static string ClassOf(string call) => call[..call.IndexOf('.', StringComparison.Ordinal)];

    // Such as "PairSender.TakeAsync: Task.Run".
    private static IEnumerable<string> CallsThatNeedPool() =>
        from assembly in new[] { typeof(QuorumMonitor).Assembly, typeof(IpcConnection).Assembly }
        from type in assembly.GetTypes()
        from caller in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
        from callee in CalleesOf(caller)
        where NeedsPool(callee)
        select $"{NameInSource(caller)}: {NameOf(callee.DeclaringType!)}.{callee.Name.TrimStart('.')}";

    private static bool NeedsPool(MethodBase callee)
    {
        bool Takes<T>() => callee.GetParameters().Any(static parameter => parameter.ParameterType == typeof(T));

        return (NameOf(callee.DeclaringType!), callee.Name) switch
        {
            ("Task", "Delay" or "WaitAsync") or ("CancellationTokenSource", ".ctor") =>
                (Takes<TimeSpan>() || Takes<int>()) && !Takes<TimeProvider>(),
            ("TaskCompletionSource", ".ctor") => Takes<TaskCreationOptions>(),
            ("TimeProvider", "get_System") or ("CallMode", "PauseAsync") or ("SemaphoreSlim", "WaitAsync")
                or ("Task", "Run" or "Start" or "Yield" or "ContinueWith")
                or ("CancellationTokenSource", "CancelAfter" or "CancelAsync")
                or ("Timer" or "PeriodicTimer", ".ctor") or ("TaskFactory" or "Parallel" or "Channel", _) => true,
            ("ThreadPool", var name) => name.Contains("Queue", StringComparison.Ordinal),
            ("File" or "RandomAccess" or "Stream" or "FileStream" or "Socket" or "Dns", var name) =>
                name.EndsWith("Async", StringComparison.Ordinal),
            _ => false,
        };
    }

    private static string NameOf(Type type) => type.Name.Split('`')[0];

    // The compiler moves lambdas and async methods into types and methods whose names have the method's name in <>.
    private static string NameInSource(MethodBase method)
    {
        Type type = method.DeclaringType!;
        Match generated = GeneratedName().Match(method.Name + type.Name);
        while (type.DeclaringType is { } outer)
        {
            type = outer;
        }

        return $"{NameOf(type)}.{(generated.Success ? generated.Groups[1].Value : method.Name).TrimStart('.')}";
    }

    private static IEnumerable<MethodBase> CalleesOf(MethodBase caller)
    {
        byte[] code = caller.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (int at = 0; at < code.Length;)
        {
            OpCode step = Codes[(short)(code[at] == 0xFE ? 0xFE00 | code[at + 1] : code[at])];
            at += step.Size;
            if (step.OperandType == OperandType.InlineMethod)
            {
                yield return caller.Module.ResolveMethod(
                    BitConverter.ToInt32(code, at),
                    caller.DeclaringType!.GetGenericArguments(),
                    caller.IsGenericMethod ? caller.GetGenericArguments() : null)!;
            }

            at += step.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }

    [GeneratedRegex(@"renewal\W+thread")]
    private static partial Regex ThreadInComment();

    [GeneratedRegex(@"<([\w.]+)>")]
    private static partial Regex GeneratedName();

    [GeneratedRegex(
        @"(?<comment>(^//.*\n)*)(^[\[ ].*\n)*?^(internal|public) [a-z ]*class (?<name>\w+)(.*\n)+?^}",
        RegexOptions.Multiline)]
    private static partial Regex ClassInSource();
}
