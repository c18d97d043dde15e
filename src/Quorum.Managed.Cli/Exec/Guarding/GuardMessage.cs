using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// What exec and its guard tell each other: one message a packet, all of one size. The fields have a meaning only
// together with the kind, so nobody outside sees them: a message is made and read by name.
[StructLayout(LayoutKind.Sequential)]
internal readonly struct GuardMessage
{
    private readonly int _number;
    private readonly int _detail;
    private readonly long _first;
    private readonly long _second;
    private readonly ulong _token;

    private GuardMessage(
        GuardMessageKind kind, int number = 0, int detail = 0, long first = 0, long second = 0, ulong token = 0)
    {
        Kind = kind;
        _number = number;
        _detail = detail;
        _first = first;
        _second = second;
        _token = token;
    }

    private GuardMessage(GuardMessageKind kind, CommandDeadlines time, ulong token = 0)
        : this(kind, 0, 0, time.TermAt.Ticks, time.DeadAt.Ticks, token)
    {
    }

    public GuardMessageKind Kind { get; }

    public CommandDeadlines Deadlines =>
        Kind is GuardMessageKind.Start or GuardMessageKind.Renew or GuardMessageKind.Continue
            ? new CommandDeadlines(new Moment(_first), new Moment(_second))
            : throw Misread();

    // The fencing token that the command gets, zero if there is none.
    public ulong Token => Kind is GuardMessageKind.Start ? _token : throw Misread();

    public SignalNumber Signal =>
        Kind is GuardMessageKind.Stop or GuardMessageKind.Again or GuardMessageKind.Signal or GuardMessageKind.Stopped
            ? (SignalNumber)_number
            : throw Misread();

    public Reach Reach => Kind is GuardMessageKind.Stop or GuardMessageKind.Signal ? (Reach)_detail : throw Misread();

    public int Pid => Kind is GuardMessageKind.Ready ? _number : throw Misread();

    public int Errno => Kind is GuardMessageKind.NotReady or GuardMessageKind.NotStarted ? _number : throw Misread();

    // As wait(2) gives it.
    public int Status => Kind is GuardMessageKind.Ended ? _number : throw Misread();

    public EndCause Cause => Kind is GuardMessageKind.Ending ? (EndCause)_number : throw Misread();

    public Leftover Leftover => Kind is GuardMessageKind.Gone
        ? new Leftover(_number, _detail, (int)_first)
        : throw Misread();

    public KillReport KillReport => Kind is GuardMessageKind.Killed
        ? new KillReport((KillCause)_number, new TimeSpan(_first), _detail != 0)
        : throw Misread();

    // Fork the process that will become the command.
    public static GuardMessage Prepare() => new(GuardMessageKind.Prepare);

    public static GuardMessage Start(CommandDeadlines time, ulong token) => new(GuardMessageKind.Start, time, token);

    // The command may run longer.
    public static GuardMessage Renew(CommandDeadlines time) => new(GuardMessageKind.Renew, time);

    // Stop every process, as Ctrl-Z does.
    public static GuardMessage Suspend() => new(GuardMessageKind.Suspend);

    // Let them go on.
    public static GuardMessage Continue(CommandDeadlines time) => new(GuardMessageKind.Continue, time);

    // Somebody wants the command to end, and has sent this signal.
    public static GuardMessage Stop(SignalNumber signal, Reach reach) =>
        new(GuardMessageKind.Stop, (int)signal, (int)reach);

    // A user insists while the command is being stopped: every process gets this further signal.
    public static GuardMessage Again(SignalNumber signal) => new(GuardMessageKind.Again, (int)signal);

    // The command has no right to run any more. If it is already being stopped, this shortens its grace.
    public static GuardMessage Lose() => new(GuardMessageKind.Lose);

    // No more grace for a command that is being stopped.
    public static GuardMessage Kill() => new(GuardMessageKind.Kill);

    // Pass a signal on, and do nothing else.
    public static GuardMessage PassOn(SignalNumber signal, Reach reach) =>
        new(GuardMessageKind.Signal, (int)signal, (int)reach);

    // Comes with a descriptor, which the guard keeps open until nothing of the command is left.
    public static GuardMessage Hold() => new(GuardMessageKind.Hold);

    // A process waits to become the command.
    public static GuardMessage Ready(int pid) => new(GuardMessageKind.Ready, pid);

    // No such process can be made.
    public static GuardMessage NotReady(int errno) => new(GuardMessageKind.NotReady, errno);

    // The command could not be run.
    public static GuardMessage NotStarted(int errno) => new(GuardMessageKind.NotStarted, errno);

    // The command's first process has ended.
    public static GuardMessage Ended(int status) => new(GuardMessageKind.Ended, status);

    // The command has stopped itself, or the terminal has.
    public static GuardMessage Stopped(SignalNumber signal) => new(GuardMessageKind.Stopped, (int)signal);

    // Every process is stopped by Suspend.
    public static GuardMessage Suspended() => new(GuardMessageKind.Suspended);

    // The guard ends the command.
    public static GuardMessage Ending(EndCause cause) => new(GuardMessageKind.Ending, (int)cause);

    // The guard has sent SIGKILL.
    public static GuardMessage Killed(KillReport report) =>
        new(GuardMessageKind.Killed, (int)report.Cause, report.HasFirstEnded ? 1 : 0, report.After.Ticks);

    // Nothing runs any more, or only what cannot be ended.
    public static GuardMessage Gone(Leftover left) =>
        new(GuardMessageKind.Gone, left.Count, left.ExamplePid, left.Errno);

    private InvalidOperationException Misread() => new($"A message {Kind} does not have that.");
}

// What a message says. The methods of GuardMessage that make one tell the meaning.
internal enum GuardMessageKind
{
    // There is no message at the moment.
    None = 0,

    // From exec.
    Prepare,
    Start,
    Renew,
    Suspend,
    Continue,
    Stop,
    Again,
    Lose,
    Kill,
    Signal,
    Hold,

    // From the guard.
    Ready,
    NotReady,
    NotStarted,
    Ended,
    Stopped,
    Suspended,
    Ending,
    Gone,
    Killed,
}

// Whom a signal is for.
internal enum Reach
{
    // The command's first process, as without exec.
    FirstProcess = 0,

    // Its process group: what the terminal calls the job.
    Job = 1,

    // Every descendant.
    Everyone = 2,
}

// Why the guard ends a command.
internal enum EndCause
{
    // exec has said so.
    Asked = 0,

    // The first process has ended and left others behind.
    LeftBehind = 1,

    // exec has not extended the command's time, and that time is over.
    TimeIsOver = 2,
}

// Until when the command may run. exec extends both times many times a second. If it stops doing so the guard sends
// SIGTERM at TermAt, and sees to it that the last process is dead at DeadAt, when another node may act.
internal readonly record struct CommandDeadlines(Moment TermAt, Moment DeadAt)
{
    // The value of DeadAt if no other node waits for the command's death.
    public static Moment Never => new(long.MaxValue);
}
