using System.CommandLine;

namespace Quorum.Managed.Cli;

// For cron, which sends a mail for any output.
internal static class Quiet
{
    public static Option<bool> AddTo(Command command)
    {
        Option<bool> option = new("--quiet")
        {
            Description = "Print only what went wrong: the exit code is the answer. For cron.",
        };
        command.Add(option);
        return option;
    }
}
