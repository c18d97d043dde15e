using System.Diagnostics;
using System.Runtime.Versioning;

namespace Pages;

[SupportedOSPlatform("linux")]
internal static class ChildProcess
{
    public static async Task<int> RunChildAsync(string program, string[] arguments, CancellationToken cancellationToken)
    {
        ProcessStartInfo start = new(program, arguments) { KillOnParentExit = true };
        ProcessExitStatus status = await Process.RunAsync(start, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        return status.ExitCode;
    }
}
