using System.CommandLine;

namespace Quorum.Managed.Cli;

// For cron, which sends a mail for any output.
internal static class Quiet
{
    public static Option<bool> AddTo(Command command)
    {
        Option<bool> option = new("--quiet")
        {
            Description = "Print nothing unless something goes wrong. The exit code gives the answer. Use this in cron "
                + "jobs.",
        };
        command.Add(option);
        return option;
    }
}
