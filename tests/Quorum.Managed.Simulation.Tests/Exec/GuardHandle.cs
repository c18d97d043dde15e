using Quorum.Managed.Programs;
using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed.Cli;

// Takes the place of exec's guard and of the command: docs/design.md, "quorum exec". It keeps to the times that exec
// gives it, also while exec is suspended and after exec was killed. It never fails.
internal sealed class GuardHandle(ExecProcess exec, ExecOptions options)
{
    // A clock can change its rate, so a long wait is made of short ones.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(0.5);

    private readonly Queue<GuardMessage> _messages = new();
    private CommandDeadlines _time;
    private Moment _commandEnds;
    private Moment? _nextLook;
    private bool _isLost;
    private Session? _held;

    public int Descriptor => 0;

    public bool IsGone => false;

    public bool IsReady { get; private set; } = true;

    // Null while none runs.
    public CommandRun? Command { get; private set; }

    public bool HasMessages => _messages.Count > 0;

    private Moment Uptime => new(exec.Machine.Uptime.Ticks);

    private Checker Checker => exec.World.Checker;

    private Moment Due => Earlier(Earlier(_time.DeadAt, _commandEnds), _isLost ? CommandDeadlines.Never : _time.TermAt);

    public GuardMessage? Receive() => _messages.TryDequeue(out GuardMessage message) ? message : null;

    public bool Hold(int descriptor)
    {
        Release();
        _held = exec.Sessions.Find(session => session.Descriptor == descriptor);
        _held?.Hold();
        return true;
    }

    public void Start(CommandDeadlines time, ulong token)
    {
        (IsReady, _time, _commandEnds, _isLost) = (false, time, CommandDeadlines.Never, false);
        if (exec.IsDead || Uptime >= Due)
        {
            Send(GuardMessage.Ending(EndCause.TimeIsOver));
            Send(GuardMessage.Gone(default));
            Checker.CommandEnds(new CommandRun(exec, token) { IsLost = true });
            Release();
            return;
        }

        Command = new CommandRun(exec, token);
        Checker.CommandBegins(Command, time);
        Checker.Require(
            Command.Group is not { HasEnded: false } || _held == Command.Group,
            $"the guard of {exec} does not keep the leader in its group");
        Look();
    }

    public void Renew(CommandDeadlines time)
    {
        if (Command is not null && !exec.IsDead)
        {
            _time = time;
            Checker.CommandMayRun(Command, time);
            Look();
        }
    }

    public void Stop(SignalNumber signal, Reach reach) => Terminate(EndCause.Asked, options.StopGrace);

    public void Lose() => Lose(EndCause.Asked);

    public void Shorten(Moment deadAt)
    {
        if (deadAt < _time.DeadAt && !exec.IsDead)
        {
            _time = _time with { DeadAt = deadAt };
            Look();
        }
    }

    public bool Prepare() => IsReady = true;

    public void OnExecGone()
    {
        if (Command is null)
        {
            Release();
        }
        else if (!exec.Node.IsOn || Command.ToldAt is not null)
        {
            EndCommand();
        }
        else
        {
            Lose(EndCause.Asked);
        }
    }

    public bool IsSilent(Moment now) => false;

    public Leftover? TakeOver(Moment now) => null;

    public Leftover? KillAgain() => null;

    // The command only gets SIGTERM from the service manager, and a further one changes nothing.
    public void Send(GuardMessage message)
    {
        if (message.Kind != GuardMessageKind.Again)
        {
            _messages.Enqueue(message);
            exec.Wake();
        }
    }

    public void OnEnding()
    {
    }

    public bool IsOnlyGuard(Leftover left) => false;

    public void Abandon() => throw new NotSupportedException();

    public void Dismiss() => throw new NotSupportedException();

    public void Reap() => throw new NotSupportedException();

    public void Close()
    {
    }

    private static Moment Earlier(Moment one, Moment other) => one < other ? one : other;

    private void Lose(EndCause cause)
    {
        if (Command is not null && !_isLost)
        {
            _isLost = true;
            Command.IsLost = Command.ToldAt is null;
            Terminate(cause, options.Grace);
        }
    }

    // SIGTERM. Some commands ignore it, and end only by SIGKILL.
    private void Terminate(EndCause cause, TimeSpan grace)
    {
        if (Command is null)
        {
            return;
        }

        if (Command.ToldAt is null)
        {
            Checker.CommandIsTold(Command);
            Send(GuardMessage.Ending(cause));
        }

        bool hangs = exec.World.HasWhims && exec.World.Setup.Habits.Contains(Habit.Hangs);
        _commandEnds = Earlier(_commandEnds, Uptime + (hangs ? grace : Chance.Milliseconds(1, 20)));
        Look();
    }

    private void Look()
    {
        if (Command is null)
        {
            return;
        }

        if (!exec.Machine.IsAsleep && Uptime >= Due)
        {
            if (!_isLost && Uptime >= _time.TermAt)
            {
                Lose(EndCause.TimeIsOver);
            }
            else
            {
                EndCommand();
            }

            return;
        }

        TimeSpan wait = exec.Machine.IsAsleep ? exec.Machine.WakesAt - Scheduler.Now
            : exec.Machine.TrueLength(Earlier(Due, Uptime + LongestWait) - Uptime) + TimeSpan.FromMicroseconds(10);
        Moment at = Scheduler.Now + wait;
        if (!(_nextLook <= at))
        {
            _nextLook = at;
            Scheduler.After(wait, () =>
            {
                if (_nextLook == at)
                {
                    _nextLook = null;
                    Look();
                }
            });
        }
    }

    private void EndCommand()
    {
        CommandRun command = Command!;
        Command = null;
        Checker.CommandEnds(command);
        Release();
        Send(GuardMessage.Ended(status: 0));
        Send(GuardMessage.Gone(default));
    }

    private void Release()
    {
        _held?.Release();
        _held = null;
    }
}
