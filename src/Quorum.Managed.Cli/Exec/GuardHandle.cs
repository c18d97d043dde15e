using System.Globalization;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Cli;

// exec's side of its guard: what exec asks it to do, and what exec does itself when the guard was killed, was stopped or
// hangs.
internal sealed unsafe class GuardHandle
{
    private const int NoChild = -10; // ECHILD

    // A guard that runs answers within milliseconds.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestAnswerTime = 3 * AnswerTimeout;
    private static readonly TimeSpan PrepareTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CloseTime = TimeSpan.FromSeconds(2);

    private readonly ProcessTree _tree = new();
    private readonly Queue<GuardMessage> _postponed = new();
    private readonly Func<(int Pid, Channel Channel)> _start;
    private readonly Action<string> _notify;
    private readonly TimeSpan _grace;
    private readonly TimeSpan _stopGrace;
    private readonly TimeSpan _leftoverGrace;

    // The schedule that the guard should keep to, once the command is being stopped.
    private readonly KillSchedule _schedule;
    private int _pid;
    private Channel _channel;
    private CommandDeadlines _time;
    private bool _hasSentTime;
    private bool _isEnding;
    private bool _hasFirstEnded;
    private bool _hasReportedKill;

    // Whether the guard has reported that it ends the command, or that it has.
    private bool _hasAnswered;
    private Moment _preparedAt = Libc.Now;
    private Action? _withoutGroup;

    // start: starts a guard, or throws IOException.
    public GuardHandle(Func<(int Pid, Channel Channel)> start, ExecOptions options, Action<string> notify)
    {
        _start = start;
        _notify = notify;
        (_pid, _channel) = start();
        _grace = options.Grace;
        _stopGrace = options.StopGrace;
        _leftoverGrace = options.LeftoverGrace;
        _schedule = new KillSchedule(_tree, group: null);
        if (!_tree.CanRead)
        {
            notify("/proc cannot be read: only the command's process group can be stopped");
        }

        // SIGCONT does nothing to the guard. Signal 0 would show nothing, because AppArmor allows it.
        if (ProcessTree.IsRefusal(Libc.Kill(_pid, SignalNumber.Continue)))
        {
            notify("warning: exec may not send signals here, so it cannot ask the command to stop, and may be unable "
                + "to kill it. " + Leftover.RefusedByPolicy);
        }
    }

    public int Descriptor => IsGone ? -1 : _channel.Descriptor;

    // Whether exec has to do the guard's work.
    public bool IsGone { get; private set; }

    // Whether a process waits to become the command.
    public bool IsReady { get; private set; }

    // The command's pid, and the number of its group.
    public int Command { get; private set; }

    // Calls this once, before the command starts, if it turns out that the command has no control group.
    public void CallWithoutGroup(Action action) => _withoutGroup = action;

    public void Send(GuardMessage message) => _ = _channel.Send(message);

    // The guard keeps a copy of the descriptor open until nothing of the command is left.
    public bool Hold(int descriptor) => _channel.Send(GuardMessage.Hold(), descriptor);

    public void Start(CommandDeadlines time, ulong token)
    {
        IsReady = false;
        _isEnding = _hasFirstEnded = _hasReportedKill = false;
        _time = time;
        Send(GuardMessage.Start(time, token));
    }

    // The command may run on. A guard that somebody has stopped could not keep to the end of a lease.
    public void Renew(CommandDeadlines time)
    {
        if (time.DeadAt != CommandDeadlines.Never)
        {
            Continue();
        }

        // Each message wakes the guard, and most ticks bring no new time.
        _hasSentTime = (_hasSentTime && time == _time) || _channel.Send(GuardMessage.Renew(time));
        _time = time;
    }

    // The command must be dead at this time, unless it must be dead earlier anyway.
    public void Shorten(Moment deadAt)
    {
        if (deadAt < _time.DeadAt)
        {
            Renew(_time with { DeadAt = deadAt });
        }
    }

    // A signal has asked for the end.
    public void Stop(SignalNumber signal, Reach reach)
    {
        BeginEnding(_stopGrace, KillCause.StopGrace, hasAnswered: false);
        Send(GuardMessage.Stop(signal, reach));
    }

    // The command may not run any more. Called repeatedly while the command is being stopped.
    public void Lose()
    {
        if (!_isEnding)
        {
            BeginEnding(_grace, KillCause.Grace, hasAnswered: false);
        }

        _schedule.Shorten(Libc.Now + _grace, KillCause.Grace);
        Send(GuardMessage.Lose());
    }

    // The guard has begun to stop the command by itself: its time is over, or it has left processes behind.
    public void OnEnding() =>
        BeginEnding(_grace > _leftoverGrace ? _grace : _leftoverGrace, KillCause.StopGrace, hasAnswered: true);

    // Returns when every process of the command is stopped, or the guard does not answer.
    public void Suspend()
    {
        List<GuardMessage> late = [];
        Send(GuardMessage.Suspend());
        Libc.Pollfd poll = new() { Descriptor = Descriptor, Events = Libc.PollIn };
        while (Libc.Ppoll(&poll, 1, AnswerTimeout) > 0
            && Receive() is { } message
            && message.Kind != GuardMessageKind.Suspended)
        {
            late.Add(message);
        }

        late.ForEach(_postponed.Enqueue);
    }

    // The next message, null if there is none.
    public GuardMessage? Receive()
    {
        if (_postponed.TryDequeue(out GuardMessage postponed))
        {
            return postponed;
        }

        if (IsGone)
        {
            return null;
        }

        GuardMessage? message = _channel.Receive();
        IsGone = message is null;
        if (message is not { } received || received.Kind == GuardMessageKind.None)
        {
            return null;
        }

        if (received.Kind == GuardMessageKind.Ready)
        {
            Command = received.Pid;
            IsReady = true;
            if (_withoutGroup is { } action && !CommandCgroup.Contains(_pid, Command))
            {
                action();
            }

            _withoutGroup = null;
        }
        else if (received.Kind == GuardMessageKind.Killed)
        {
            ReportKill(received.KillReport.Text);
        }

        _hasFirstEnded |= received.Kind == GuardMessageKind.Ended;
        _hasAnswered |= received.Kind is GuardMessageKind.Ending or GuardMessageKind.Gone;
        return received;
    }

    // While the command is being stopped. Does the guard's work if the guard is gone, or has not done it in time. Returns
    // what is left when the command has ended that way, or cannot be ended.
    public Leftover? TakeOver(Moment now)
    {
        if (!_isEnding)
        {
            // The guard was killed while the command ran.
            BeginEnding(TimeSpan.Zero, KillCause.Grace, hasAnswered: false);
        }

        TimeSpan waited = now - _schedule.AskedAt;
        if (waited > AnswerTimeout)
        {
            Continue();
        }

        // The guard itself gives up after KillTime. One that has not answered gets less time if others may act soon.
        bool isLate = _hasAnswered
            ? now > _schedule.KillAt + (2 * KillSchedule.KillTime)
            : waited > (now > _time.DeadAt ? StopPlan.KillTime : LongestAnswerTime);
        if (!IsGone && !isLate)
        {
            KillIfOverdue(now);
            return null;
        }

        Leftover? left = _schedule.Kill(now, Command);
        _ = KillRefusedByGroup();
        if (IsGone)
        {
            ReportKill("the guard process was ended, killing the command with SIGKILL at once");
        }
        else
        {
            _notify($"the guard process does not answer, so exec kills it{(_hasReportedKill ? "" : " and the command")} "
                + $"with SIGKILL, {KillReport.Rounded(waited)} after the stop began. This machine may be overloaded, "
                + "or a CPU limit may be used up");
            IsGone = _hasReportedKill = true;
        }

        int status = 0;
        int pid;
        do
        {
            pid = Libc.Waitpid(&status, Libc.NoHang);
            _hasFirstEnded |= pid == Command;
        }
        while (pid > 0);

        return pid == NoChild ? default(Leftover) : left;
    }

    // Once SIGKILL was sent, sends it again. Returns the processes that exec may not kill in any way, or null.
    public Leftover? KillAgain()
    {
        if (!_hasReportedKill)
        {
            return null;
        }

        _tree.SignalAll(SignalNumber.Kill, Command, repeat: true, below: IsGone ? null : _pid);
        return KillRefusedByGroup() ?? KillHidden();
    }

    // Whether TakeOver has left only the guard, which needs a processor even to die.
    public bool IsOnlyGuard(Leftover left) =>
        IsGone && _tree.CanRead && left is { Count: 1, Errno: 0 } && (left.ExamplePid == _pid || left.ExamplePid == 0);

    // From now on exec ends the command itself: the guard has given up, and exec must not.
    public void Dismiss() => IsGone = true;

    // Takes note of the guard's end, and of orphans.
    public void Reap()
    {
        int status = 0;
        int pid;
        while ((pid = Libc.Waitpid(&status, Libc.NoHang)) > 0)
        {
            IsGone |= pid == _pid;
            _hasFirstEnded |= pid == Command;
        }
    }

    // Ends the guard. One that was killed could not remove its control group.
    public void Close()
    {
        Libc.Close(_channel.Descriptor);
        if (!IsGone)
        {
            // Exec may have other children: those of the shell that became exec.
            Continue();
            Libc.AwaitChildren(CloseTime, last: _pid);
        }

        CommandCgroup.RemoveFor(_pid);
    }

    // Asks for a process that waits to become the command. Call it only when nothing of the last command is left. A
    // guard that is gone is replaced. Returns false if that fails.
    public bool Prepare()
    {
        _preparedAt = Libc.Now;
        IsReady = false;
        if (!IsGone)
        {
            Send(GuardMessage.Prepare());
            return true;
        }

        try
        {
            // A new guard prepares a process without being asked.
            (int Pid, Channel Channel) next = _start();
            Close();
            (_pid, _channel) = next;
            _postponed.Clear();
            IsGone = false;
            return true;
        }
        catch (IOException e)
        {
            _notify(e.Message);
            return false;
        }
    }

    // Takes a guard that is silent for gone, so that TakeOver kills it.
    public void Abandon()
    {
        // The number of the last command's group may belong to another process by now.
        Command = 0;
        _hasReportedKill = true;
        BeginEnding(TimeSpan.Zero, KillCause.Grace, hasAnswered: false);
        Dismiss();
    }

    // Whether the guard has failed to prepare a process in time. That normally takes milliseconds.
    public bool IsSilent(Moment now) => !IsReady && now - _preparedAt > PrepareTime;

    // Returns the process if SIGKILL is refused, or null.
    private static Leftover? Kill(int process)
    {
        int result = Libc.Kill(process, SignalNumber.Kill);
        return ProcessTree.IsRefusal(result) ? new Leftover(1, process, -result) : null;
    }

    // The guard can hang at any moment, even after it has sent SIGTERM. exec spares it here, because a healthy guard
    // may be waiting for a large process to die. The guard's grace begins later than exec's, by the time of its answer.
    private void KillIfOverdue(Moment now)
    {
        if (now >= _time.DeadAt || now > _schedule.KillAt + LongestAnswerTime)
        {
            // exec can have other children, such as the reader of its output: those of the shell that became exec.
            _tree.SignalAll(SignalNumber.Kill, Command, repeat: true, below: _pid);
            _ = KillRefusedByGroup();
            if (_tree.HasFound)
            {
                ReportKill(_schedule.ReportAt(now, _time.DeadAt, _hasFirstEnded).Text);
            }
        }
    }

    // The control group reaches processes for which the last SIGKILL was refused, unless they have left it.
    // Returns those that it does not reach, or null.
    private Leftover? KillRefusedByGroup()
    {
        if (_tree.Leftover.Errno == 0)
        {
            return null;
        }

        int[] living = _tree.Living.ToArray();
        int[] members = [.. living.Where(process => CommandCgroup.Contains(_pid, process))];
        int[] others = members.Length > 0 && CommandCgroup.KillFor(_pid) ? [.. living.Except(members)] : living;
        Leftover[] refused = [.. others.Select(Kill).OfType<Leftover>()];
        return refused.Length > 0 ? refused[0] with { Count = refused.Length } : null;
    }

    // With hidepid, /proc does not show another user's processes. Only the first one is known then.
    // Returns that process if exec may not kill it, or null.
    private Leftover? KillHidden() => Command > 1
        && !_hasFirstEnded
        && !File.Exists(string.Create(CultureInfo.InvariantCulture, $"/proc/{Command}/stat"))
        && Kill(Command) is { } refused
        && !CommandCgroup.KillFor(_pid)
            ? refused
            : null;

    // Once for each run of the command, although exec and the guard may both send SIGKILL, and many times.
    private void ReportKill(string line)
    {
        if (!_hasReportedKill)
        {
            _hasReportedKill = true;
            _notify(line);
        }
    }

    private void BeginEnding(TimeSpan grace, KillCause cause, bool hasAnswered)
    {
        _isEnding = true;
        _hasAnswered = hasAnswered;
        _schedule.Begin(Libc.Now, grace, cause);
    }

    // Somebody may have stopped the guard.
    private void Continue()
    {
        if (!IsGone)
        {
            _ = Libc.Kill(_pid, SignalNumber.Continue);
        }
    }
}
