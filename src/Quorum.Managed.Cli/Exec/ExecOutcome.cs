using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Cli;

// What became of one run of the command, as an exit code and a line for the user.
internal sealed class ExecOutcome(ExecOptions options, Action<string> notify)
{
    // Whether the command is stopped because it may not run any more. Then its own exit code means nothing.
    public bool IsLost { get; set; }

    // The command's exit code as a shell has it; null while it runs.
    public int? Status { get; private set; }

    public void Begin()
    {
        IsLost = false;
        Status = null;
    }

    // A command that has ended by itself keeps its exit code, even if the processes that it left meet a loss.
    public void OnLost() => IsLost |= Status is null;

    // The status of wait(2).
    public void OnEnded(int status) => Status = (status & 0x7F) is var signal && signal != 0
        ? ExitCodes.For((SignalNumber)signal)
        : (status >> 8) & 0xFF;

    public void OnNotStarted(int error)
    {
        notify(error == Errno.ENOENT
            ? $"{options.Command}: not found"
            : $"{options.Command}: cannot be run: {Marshal.GetPInvokeErrorMessage(error)}");
        Status = error == Errno.ENOENT ? ExitCodes.NotFound : ExitCodes.NotExecutable;
    }

    // Nothing runs any more, or nothing that can be ended. Returns exec's exit code.
    public int OnGone(Leftover left)
    {
        if (left.Count > 0)
        {
            ReportLeftover(left);
            notify("exec ends. These processes are killed only if its container or unit ends with it");
            return options.NotEndedCode;
        }

        return IsLost ? options.LostCode : Status ?? ExitCodes.For(SignalNumber.Kill);
    }

    public void ReportLeftover(Leftover left)
    {
        string why = left.Errno switch
        {
            0 => "it does not react to SIGKILL",
            Errno.EPERM => Marshal.GetPInvokeErrorMessage(left.Errno)
                + ". If that process runs as another user, run exec as that user, or give exec CAP_KILL, which even "
                + "root needs. Otherwise the likely cause is a seccomp filter or a security module",
            _ => $"{Marshal.GetPInvokeErrorMessage(left.Errno)}. {Leftover.RefusedByPolicy}",
        };
        notify($"{left.Count} process(es) of the command could not be ended and still run, " +
            $"such as {left.ExamplePid}: {why}");
    }
}
