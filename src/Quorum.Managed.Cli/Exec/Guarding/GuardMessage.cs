using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// What exec and its guard tell each other: one message a packet, all of one size. The fields have a meaning only
// together with the word, so nobody outside sees them: a message is made and read by name.
[StructLayout(LayoutKind.Sequential)]
internal readonly struct GuardMessage
{
    private readonly int _number;
    private readonly int _detail;
    private readonly long _first;
    private readonly long _second;
    private readonly ulong _token;

    private GuardMessage(
        GuardWord word, int number = 0, int detail = 0, long first = 0, long second = 0, ulong token = 0)
    {
        Word = word;
        _number = number;
        _detail = detail;
        _first = first;
        _second = second;
        _token = token;
    }

    private GuardMessage(GuardWord word, RunTime time, ulong token = 0)
        : this(word, 0, 0, time.TermAt.Ticks, time.DeadAt.Ticks, token)
    {
    }

    public GuardWord Word { get; }

    public RunTime RunTime => Word is GuardWord.Start or GuardWord.Renew or GuardWord.Continue
        ? new RunTime(new Moment(_first), new Moment(_second))
        : throw Misread();

    // The fencing token that the command gets, zero if there is none.
    public ulong Token => Word is GuardWord.Start ? _token : throw Misread();

    public SignalNumber Signal => Word is GuardWord.Stop or GuardWord.Again or GuardWord.Signal or GuardWord.Stopped
        ? (SignalNumber)_number
        : throw Misread();

    public Reach Reach => Word is GuardWord.Stop or GuardWord.Signal ? (Reach)_detail : throw Misread();

    public int Pid => Word is GuardWord.Ready ? _number : throw Misread();

    public int Errno => Word is GuardWord.NotReady or GuardWord.NotStarted ? _number : throw Misread();

    // As wait(2) gives it.
    public int Status => Word is GuardWord.Ended ? _number : throw Misread();

    public EndCause Cause => Word is GuardWord.Ending ? (EndCause)_number : throw Misread();

    public Leftover Leftover => Word is GuardWord.Gone
        ? new Leftover(_number, _detail, (int)_first)
        : throw Misread();

    public KillReport KillReport => Word is GuardWord.Killed
        ? new KillReport((KillCause)_number, new TimeSpan(_first), _detail != 0)
        : throw Misread();

    // Fork the process that will become the command.
    public static GuardMessage Prepare() => new(GuardWord.Prepare);

    public static GuardMessage Start(RunTime time, ulong token) => new(GuardWord.Start, time, token);

    // The command may run longer.
    public static GuardMessage Renew(RunTime time) => new(GuardWord.Renew, time);

    // Stop every process, as Ctrl-Z does.
    public static GuardMessage Suspend() => new(GuardWord.Suspend);

    // Let them go on.
    public static GuardMessage Continue(RunTime time) => new(GuardWord.Continue, time);

    // Somebody wants the command to end, and has sent this signal.
    public static GuardMessage Stop(SignalNumber signal, Reach reach) =>
        new(GuardWord.Stop, (int)signal, (int)reach);

    // A user insists while the command is being stopped: every process gets this further signal.
    public static GuardMessage Again(SignalNumber signal) => new(GuardWord.Again, (int)signal);

    // The command has no right to run any more. If it is already being stopped, this shortens its grace.
    public static GuardMessage Lose() => new(GuardWord.Lose);

    // No more grace for a command that is being stopped.
    public static GuardMessage Kill() => new(GuardWord.Kill);

    // Pass a signal on, and do nothing else.
    public static GuardMessage PassOn(SignalNumber signal, Reach reach) =>
        new(GuardWord.Signal, (int)signal, (int)reach);

    // Comes with a descriptor, which the guard keeps open until nothing of the command is left.
    public static GuardMessage Hold() => new(GuardWord.Hold);

    // A process waits to become the command.
    public static GuardMessage Ready(int pid) => new(GuardWord.Ready, pid);

    // No such process can be made.
    public static GuardMessage NotReady(int errno) => new(GuardWord.NotReady, errno);

    // The command could not be run.
    public static GuardMessage NotStarted(int errno) => new(GuardWord.NotStarted, errno);

    // The command's first process has ended.
    public static GuardMessage Ended(int status) => new(GuardWord.Ended, status);

    // The command has stopped itself, or the terminal has.
    public static GuardMessage Stopped(SignalNumber signal) => new(GuardWord.Stopped, (int)signal);

    // Every process is stopped by Suspend.
    public static GuardMessage Suspended() => new(GuardWord.Suspended);

    // The guard ends the command.
    public static GuardMessage Ending(EndCause cause) => new(GuardWord.Ending, (int)cause);

    // The guard has sent SIGKILL.
    public static GuardMessage Killed(KillReport report) =>
        new(GuardWord.Killed, (int)report.Cause, report.HasFirstEnded ? 1 : 0, report.After.Ticks);

    // Nothing runs any more, or only what cannot be ended.
    public static GuardMessage Gone(Leftover left) => new(GuardWord.Gone, left.Count, left.ExamplePid, left.Errno);

    private InvalidOperationException Misread() => new($"A message {Word} does not have that.");
}

// What a message says. The methods of GuardMessage that make one tell the meaning.
internal enum GuardWord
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
internal readonly record struct RunTime(Moment TermAt, Moment DeadAt)
{
    // The value of DeadAt if no other node waits for the command's death.
    public static Moment Never => new(long.MaxValue);
}
