namespace Quorum.Managed.Cli;

// Command: its name, for messages. Grace: from SIGTERM to SIGKILL when quorum is lost; StopGrace: the same while there is
// quorum. Settle: how long the node must have been quorate before the command starts. Timeout: how long the start may
// take. Restart: whether the command runs again when quorum is back. KillMode: which processes get the signal that asks
// for the end; null is Mixed for a stop by a signal, and All for a loss of quorum.
internal sealed record ExecOptions(
    string Command,
    TimeSpan Grace,
    TimeSpan StopGrace,
    TimeSpan Settle,
    TimeSpan? Timeout,
    bool Restart,
    bool Strict,
    KillMode? KillMode,
    TimeSpan MaxStaleness,
    int LostCode,
    int? TimeoutCode,
    int NotEndedCode)
{
    // From SIGTERM to SIGKILL for the processes that a command leaves behind when it ends by itself. A finished job
    // keeps its lead for that long.
    public TimeSpan LeftoverGrace { get; init; } = StopGrace;

    // Whether the guard locks its memory, because it shares a memory.high with the command.
    public bool LocksMemory { get; init; }

    // Whether all processes get SIGTERM at once after a loss of quorum. They do unless --kill-mode is mixed, because
    // time is short and each of them may do harm.
    public bool LossToAll => KillMode != Cli.KillMode.Mixed;

    // As without exec: a signal to CMD reaches its first process, and a signal from the terminal the whole job.
    public Reach ReachOfSignal(bool byTerminal) =>
        byTerminal || KillMode == Cli.KillMode.All ? Reach.Everyone : Reach.FirstProcess;
}

internal enum KillMode
{
    // Every process of the command.
    All = 0,

    // The first process, and the others when it has ended. At the end of the grace, all get SIGKILL.
    Mixed = 1,
}
