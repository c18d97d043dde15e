using System.CommandLine;

namespace Quorum.Managed.Cli;

// Shows every notification until a signal ends it.
internal static class WatchCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "watch",
            "Show every change of membership and quorum as it happens. On a terminal, the output is a live table. "
            + "Otherwise each change is printed as a line. Press Ctrl-C to stop.");
        DaemonArguments arguments = DaemonArguments.ForAnswer(command);
        Option<bool> wait = new("--wait")
        {
            Description = "If the first connection to corosync fails, print the reason and keep trying, instead of "
                + "exiting with code 2. Use this in a service or a pod that can start before corosync.",
        };
        command.Add(wait);
        command.SetAction((result, cancellationToken) => StopSignals.ShowAsync(
            host,
            async signals =>
            {
                using WatchDisplay display = new(host, arguments.Json(result));
                WaitingNotice? waiting = result.GetValue(wait) ? new("corosync", host.WriteError) : null;
                await new Watcher(arguments.Connection(result), display.Show, waiting).RunAsync(signals.Token);
                return ExitCodes.Done;
            },
            cancellationToken));
        return command;
    }
}
