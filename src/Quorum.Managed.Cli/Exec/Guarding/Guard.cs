namespace Quorum.Managed.Cli;

// The guard's own side: parent of the command and watchdog of exec. It ends the command when exec says so, when exec is
// gone, and when the time is over that exec has allowed. One thread; after the rehearsal it takes no memory, because the
// command may have used up all of it. docs/design.md, "quorum exec", has the picture.
internal sealed unsafe class Guard(
    ProcessTree tree, Channel exec, CommandChild child, KillSchedule schedule, GuardOptions options)
{
    private const int NoChild = -10; // ECHILD

    private static readonly TimeSpan KillInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SuspendedInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromHours(1);

    // How long processes may outlive the first one before they get SIGTERM. A filter such as tee needs that time for
    // the last lines of a command that fails.
    private static readonly TimeSpan LingerTime = TimeSpan.FromMilliseconds(500);

    private Phase _phase;
    private bool _execGone;
    private CommandDeadlines _time;

    // The command's first process.
    private bool _hasEnded;
    private bool _couldNotStart;
    private bool _wasStarted;
    private Moment _endedAt;

    private bool _isSuspended;

    // Whether the command may not run any more. While it is asked to end by a user it still may.
    private bool _isLost;

    // The last signal that every process got.
    private SignalNumber _lastForAll;

    // What exec gave to hold, or -1.
    private int _held = -1;

    private enum Phase
    {
        Idle,
        Running,
        Ending,
    }

    public bool IsDone => _execGone && _phase == Phase.Idle;

    // When something is due; null if nothing is.
    public Moment? Due
    {
        get
        {
            Moment due = Earlier(Deadline, LingerEnd);
            return due == CommandDeadlines.Never ? null : due;
        }
    }

    // The longest time until the next OnTime.
    public TimeSpan PollTimeout => IsKilling ? KillInterval
        : _isSuspended ? SuspendedInterval
        : IdleInterval;

    // The processes that were left when exec was already gone.
    public Leftover Left { get; private set; }

    // A SIGKILL that exec cannot report, because it is gone.
    public KillReport? UnreportedKill { get; private set; }

    private bool IsKilling => _phase == Phase.Ending && schedule.IsKilling;

    // When the command's time to run, or its time to stop, is over.
    private Moment Deadline => _phase switch
    {
        Phase.Running when !_isSuspended || options.IsStrict => Earlier(_time.TermAt, _time.DeadAt),
        Phase.Ending when !IsKilling => Earlier(
            _isLost ? schedule.KillAt : Earlier(schedule.KillAt, _time.TermAt), _time.DeadAt),
        _ => CommandDeadlines.Never,
    };

    private Moment LingerEnd => _phase == Phase.Running && _hasEnded ? _endedAt + LingerTime : CommandDeadlines.Never;

    public void Handle(GuardMessage message)
    {
        switch (message.Kind)
        {
            case GuardMessageKind.Prepare:
                Prepare();
                break;
            case GuardMessageKind.Start:
                Start(message.Deadlines, message.Token);
                break;
            case GuardMessageKind.Renew:
                _time = message.Deadlines;
                break;
            case GuardMessageKind.Suspend:
                _isSuspended = true;
                SignalAll(SignalNumber.Stop, repeat: true);
                _ = exec.Send(GuardMessage.Suspended());
                break;
            case GuardMessageKind.Continue:
                _isSuspended = false;
                _time = message.Deadlines;
                SignalAll(SignalNumber.Continue, repeat: false);
                break;
            case GuardMessageKind.Stop:
                End(message.Signal, message.Reach, EndCause.Asked);
                break;
            case GuardMessageKind.Again:
                SignalCommand(message.Signal, Reach.Everyone);
                break;
            case GuardMessageKind.Lose:
                Lose(EndCause.Asked);
                break;
            case GuardMessageKind.Kill:
                schedule.Shorten(default, KillCause.Interrupts);
                break;
            case GuardMessageKind.Signal when child.Pid > 1 && !_hasEnded && _phase != Phase.Idle:
                _ = Libc.Kill(message.Reach == Reach.Job ? -child.Pid : child.Pid, message.Signal);
                break;
            default:
                break;
        }
    }

    // Keeps a descriptor open until nothing of the command is left, even if exec is killed first. Others learn from its
    // end that they may act.
    public void Hold(int descriptor)
    {
        CloseHeld();
        _held = descriptor;
    }

    public void OnExecGone()
    {
        if (!_execGone)
        {
            _execGone = true;
            switch (_phase)
            {
                case Phase.Idle:
                    child.Abandon();
                    break;
                case Phase.Ending:
                    // Nobody is left who could shorten a grace that has begun.
                    schedule.Shorten(default, KillCause.ExecGone);
                    break;
                default:
                    Lose(EndCause.Asked);
                    break;
            }
        }
    }

    // execve has succeeded or failed.
    public void OnExecve()
    {
        int error = child.ReadExecveError();
        if (error != 0)
        {
            _couldNotStart = true;
            _ = exec.Send(GuardMessage.NotStarted(error));
        }
    }

    // Takes note of all children that have changed. A process whose parent has ended is a child of the guard.
    public void Reap()
    {
        int status = 0;
        int pid;
        while ((pid = Libc.Waitpid(&status, Libc.NoHang | Libc.Untraced)) > 0)
        {
            if (pid == child.Pid && !IsStop(status))
            {
                child.OnReaped();
                if (child.IsWaiting && !_execGone)
                {
                    // Somebody has killed the waiting process before it became the command.
                    child.Abandon();
                    Prepare();
                    continue;
                }
            }

            if (pid == child.Pid && _phase != Phase.Idle)
            {
                OnCommandChanged(status);
            }
        }

        if (_phase == Phase.Idle)
        {
            return;
        }

        if (pid == NoChild)
        {
            Finish(default);
        }
        else if (_hasEnded && _phase == Phase.Ending && !IsKilling && _lastForAll == SignalNumber.None)
        {
            SignalCommand(SignalNumber.Terminate, Reach.Everyone);
        }
    }

    public void OnTime(Moment now)
    {
        if (_phase == Phase.Running && _isSuspended)
        {
            // Somebody may have sent SIGCONT. Only exec lets the command go on.
            SignalAll(SignalNumber.Stop, repeat: true);
        }

        if ((_phase == Phase.Running && now >= Deadline)
            || (_phase == Phase.Ending && !IsKilling && now >= _time.TermAt))
        {
            Lose(EndCause.TimeIsOver);
        }

        if (now >= LingerEnd)
        {
            End(SignalNumber.Terminate, Reach.Everyone, EndCause.LeftBehind);
        }

        if (_phase == Phase.Ending && (IsKilling || now >= Deadline))
        {
            Kill(now);
        }
    }

    private static Moment Earlier(Moment one, Moment other) => one < other ? one : other;

    // Of wait(2): the process has stopped, and not ended.
    private static bool IsStop(int status) => (status & 0xFF) == 0x7F;

    private void Kill(Moment now)
    {
        bool isFirst = !IsKilling;
        KillWithoutMemory();
        Leftover? left = schedule.Kill(now, child.Pid);
        if (isFirst && _wasStarted)
        {
            // exec writes the line, because the output may block.
            KillReport report = schedule.ReportAt(now, _time.DeadAt, _hasEnded);
            UnreportedKill = exec.Send(GuardMessage.Killed(report)) ? null : report;
        }

        // While the guard holds exec's descriptor, other nodes wait for the last process, so it waits too.
        if (left is not null && !(_execGone && _held >= 0))
        {
            Finish(left.Value);
        }
    }

    // Above memory.high, the kernel suspends a process for up to 2 s whenever it takes memory for it, as for a file of
    // /proc or a message. These calls need none. They miss only processes that have left both groups.
    private void KillWithoutMemory()
    {
        schedule.KillControlGroup();

        // After the end of the first process, its number can become that of another group.
        if (child.Pid > 1 && _wasStarted && !_hasEnded)
        {
            _ = Libc.Kill(-child.Pid, SignalNumber.Kill);
        }
    }

    private void Prepare()
    {
        int error = child.Fork();
        _ = exec.Send(error == 0 ? GuardMessage.Ready(child.Pid) : GuardMessage.NotReady(error));
    }

    private void Start(CommandDeadlines time, ulong token)
    {
        Reap();
        _time = time;
        _hasEnded = _couldNotStart = _isSuspended = _isLost = false;
        _lastForAll = SignalNumber.None;
        _phase = Phase.Running;
        _wasStarted = Libc.Now < Deadline;
        if (_wasStarted)
        {
            child.Start(token);
        }
        else
        {
            child.Abandon();
            _isLost = true;
            _phase = Phase.Ending;
            schedule.Begin(Libc.Now, options.Grace, KillCause.Grace);
            _ = exec.Send(GuardMessage.Ending(EndCause.TimeIsOver));
        }
    }

    // The command has no right to run any more. A stop that began with quorum is cut short to the grace of a loss.
    private void Lose(EndCause cause)
    {
        if (_isLost || _phase == Phase.Idle || IsKilling)
        {
            return;
        }

        _isLost = true;
        Reach reach = options.LossToAll ? Reach.Everyone : Reach.FirstProcess;
        if (_phase == Phase.Running)
        {
            End(SignalNumber.Terminate, reach, cause);
            return;
        }

        schedule.Shorten(Libc.Now + options.Grace, KillCause.Grace);
        if (_lastForAll != SignalNumber.Terminate)
        {
            SignalCommand(SignalNumber.Terminate, reach);
        }
    }

    private void End(SignalNumber signal, Reach reach, EndCause cause)
    {
        if (_phase != Phase.Running)
        {
            return;
        }

        _phase = Phase.Ending;
        _isSuspended = false;

        // What the first process has left always gets SIGTERM.
        SignalCommand(_hasEnded ? SignalNumber.Terminate : signal, _hasEnded ? Reach.Everyone : reach);
        TimeSpan stopGrace = cause == EndCause.LeftBehind ? options.LeftoverGrace : options.StopGrace;
        schedule.Begin(Libc.Now, _isLost ? options.Grace : stopGrace, _isLost ? KillCause.Grace : KillCause.StopGrace);
        _ = exec.Send(GuardMessage.Ending(cause));
    }

    // Asks the first process to end, or every process. What the first one leaves behind is asked when it has ended.
    private void SignalCommand(SignalNumber signal, Reach reach)
    {
        // Reading /proc must not delay SIGKILL. A command that was suspended may get a new time with the next message.
        Moment deadAt = _isLost || Libc.Now < _time.DeadAt ? _time.DeadAt : CommandDeadlines.Never;
        if (reach == Reach.Everyone)
        {
            _lastForAll = signal;
            tree.SignalAll(signal, child.Pid, repeat: false, until: deadAt);
        }
        else if (child.Pid > 1 && !_hasEnded)
        {
            _ = Libc.Kill(child.Pid, signal);
        }

        // A stopped process handles signals only after SIGCONT.
        tree.SignalAll(SignalNumber.Continue, child.Pid, repeat: false, until: deadAt);
        if (Libc.Now >= deadAt)
        {
            KillWithoutMemory();
        }
    }

    private void SignalAll(SignalNumber signal, bool repeat) => tree.SignalAll(signal, child.Pid, repeat);

    private void OnCommandChanged(int status)
    {
        if (IsStop(status))
        {
            // While the command is suspended, it was the guard that stopped it.
            if (!_isSuspended)
            {
                _ = exec.Send(GuardMessage.Stopped((SignalNumber)((status >> 8) & 0xFF)));
            }

            return;
        }

        if (child.ExecveDescriptor >= 0)
        {
            OnExecve();
        }

        if (!_hasEnded && !_couldNotStart)
        {
            _ = exec.Send(GuardMessage.Ended(status));
        }

        _hasEnded = true;
        _endedAt = Libc.Now;
    }

    private void Finish(Leftover left)
    {
        _phase = Phase.Idle;
        Left = left;
        CloseHeld();
        _ = exec.Send(GuardMessage.Gone(left));
    }

    private void CloseHeld()
    {
        if (_held >= 0)
        {
            Libc.Close(_held);
            _held = -1;
        }
    }
}
