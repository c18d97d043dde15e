using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Quorum.Managed.Cli;

// The command line as a whole: the list of commands, and how each kind of failure is reported.
internal static class QuorumCommand
{
    private const string Name = "quorum";

    private const string Description =
        "Show whether this node of a corosync cluster has quorum.\n\nExit codes:\n" +
        "  0    This node is quorate, or the command succeeded.\n" +
        "  1    This node is not quorate. Some commands use 1 differently:\n" +
        "       links: a link is down.\n" +
        "       map: no key was found.\n" +
        "       leaders: an election has no leader, or no election was found.\n" +
        "  2    The answer is unknown, for example because corosync is down.\n" +
        "  64   The command line is invalid.\n" +
        "\nRun \"quorum COMMAND --help\" for the exit codes of each command.";

    // A problem repeats what the user wrote, of any length.
    private const int LongestProblem = 500;

    private static readonly string[] HelpWords = ["--help", "-h", "-?", "/h", "/?", "--version"];

    private static readonly (string Name, Func<CommandHost, Command> Create)[] Commands =
    [
        ("status", StatusCommand.Create),
        ("watch", WatchCommand.Create),
        ("check", CheckCommand.Create),
        ("nodes", NodesCommand.Create),
        ("links", LinksCommand.Create),
        ("map", MapCommand.Create),
        ("leaders", LeadersCommand.Create),
        ("wait", WaitCommand.Create),
        ("exec", static _ => ExecCommand.Create()),
        ("simulate", SimulateCommand.Create),
        ("demo", DemoCommand.Create),
    ];

    // The outermost method. It uses few types, so that it can even report that an assembly cannot be loaded.
    public static async Task<int> InvokeAsync(
        IReadOnlyList<string> args, CommandHost host, CancellationToken cancellationToken)
    {
        try
        {
            return await RunAsync(args, host, cancellationToken);
        }
        catch (UsageException e)
        {
            return Usage(host, e.Message, NameOf(args));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ExitCodes.Unknown;
        }
        catch (IOException e) when (CommandHost.IsBrokenPipe(e))
        {
            return ExitCodes.Done;
        }
        catch (Exception e)
        {
            host.WriteError(e switch
            {
                FileNotFoundException or FileLoadException =>
                    "the program cannot be loaded. Is the limit of open files (ulimit -n) below 256? " + e.Message,
                IOException or UnauthorizedAccessException => Unwritten(e),
                _ => FailureText.Of(e),
            });
            return ExitCodes.Unknown;
        }
    }

    // All commands with all their options, for what is generated from them.
    public static RootCommand CreateTree(CommandHost host) => (RootCommand)CreateRoot(host, []);

    public static ParseResult Parse(IReadOnlyList<string> args, CommandHost host)
    {
        // An argument that begins with @ is what the user wrote, and no file to read arguments from.
        ParserConfiguration parsing = new() { ResponseFileTokenReplacer = null };
        Command root = CreateRoot(host, args);
        return root.Parse(ExecCommand.Separate(root, args), parsing);
    }

    public static string Unwritten(Exception error) => "the output could not be written: " + error.Message;

    // What the help and the man page of a command say at their end.
    public static string? ExitCodesOf(string command) => command switch
    {
        "status" or "check" or "wait" => "\n\nExit codes:\n" +
            "  0    This node is quorate.\n" +
            "  1    This node is not quorate.\n" +
            "  2    The state is unknown, for example because corosync is down.\n" +
            "  64   The command line is invalid.\n" +
            "\n\"check --without\", \"wait --leader\" and \"wait --standby\" ask a different\n" +
            "question. For them, 0 means yes, 1 means no, and 2 means unknown.",
        "watch" => "\n\nExit codes:\n" +
            "  0    The command was stopped by a signal, such as Ctrl-C.\n" +
            "  2    corosync could not be reached at the start (see --wait).\n" +
            "  64   The command line is invalid.",
        "nodes" => "\n\nExit codes:\n" +
            "  0    The nodes were listed, or a signal stopped --follow.\n" +
            "  2    The members are unknown, for example because corosync is down.\n" +
            "  64   The command line is invalid.",
        "links" => "\n\nExit codes:\n" +
            "  0    All links are up, or a signal stopped --follow.\n" +
            "  1    At least one link is down or not enabled.\n" +
            "  2    It is unknown whether all links are up.\n" +
            "  64   The command line is invalid.",
        "leaders" => "\n\nExit codes:\n" +
            "  0    Every listed election has a leader.\n" +
            "  1    A listed election has no leader, or no election was found.\n" +
            "  2    A leader is unknown, for example because corosync is down.\n" +
            "  64   The command line is invalid.",
        "map" => "\n\nExit codes:\n" +
            "  0    The keys were listed, or a signal stopped --follow.\n" +
            "  1    No key begins with PREFIX.\n" +
            "  2    The keys could not be read from corosync.\n" +
            "  64   The command line is invalid.",
        "exec" => "\n\nExit codes:\n" +
            "exec returns CMD's exit code if CMD exits by itself, and also if you\n" +
            "stop CMD by sending a signal to exec. The other codes are:\n" +
            "  1      Quorum was lost, and CMD was stopped (--lost-exit-code).\n" +
            "  1      --timeout expired before CMD could start.\n" +
            "  2      --timeout expired, and the state of this node is unknown.\n" +
            "  2      exec's guard (a watchdog process) failed before CMD started.\n" +
            "  64     The command line is invalid, or its options cannot work here.\n" +
            "         For example, --grace is too long for the lease, or\n" +
            "         Pacemaker denies access with --pacemaker. exec also refuses\n" +
            "         a CMD that it knows it cannot stop: docker, and with\n" +
            "         --leader or --strict sometimes sudo. To allow that, set\n" +
            $"         {UnstoppableCommand.Variable}=1.\n" +
            "  125    One of CMD's processes could not be killed.\n" +
            "  126    CMD could not be run.\n" +
            "  127    CMD was not found.\n" +
            "  128+n  Signal n ended CMD, or ended exec before CMD started.\n" +
            "  134    exec ran out of memory or processes.",
        "simulate" or "demo" => "\n\nExit codes:\n" +
            "  0    The simulation ended normally, or was stopped by a signal.\n" +
            "  2    The simulator could not listen at its address, or it failed.\n" +
            "  64   The command line is invalid.",
        _ => null,
    };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<int> RunAsync(
        IReadOnlyList<string> args, CommandHost host, CancellationToken cancellationToken)
    {
        ConnectionArguments.NameOptions(useLive: "leave out --strict");
        if (args is ["help", ..])
        {
            args = [.. args.Skip(1), "--help"];
        }

        if (args.Count == 0)
        {
            string commands = string.Join(", ", Commands.Select(static command => command.Name));
            return Usage(host, $"Required command was not provided: {commands}.", Name);
        }

        if (args is [['[', ..] directive, ..])
        {
            // System.CommandLine would silently skip such an argument.
            return Usage(host, $"Unrecognized command or argument '{directive}'.", Name);
        }

        ParseResult result = Parse(args, host);
        if (result.Errors.Count > 0)
        {
            return Usage(host, UsageProblem.Of(result), NameOf(args));
        }

        // System.CommandLine must not handle signals. By default a signal ends the process at once. A command that has
        // something to clean up handles its signals itself. System.CommandLine writes help and the version to Output.
        using StringWriter text = new() { NewLine = "\n" };
        InvocationConfiguration configuration = new()
        {
            Output = text,
            Error = text,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        int exitCode = await result.InvokeAsync(configuration, cancellationToken);

        // System.CommandLine's list of commands shows an optional argument like a required one.
        _ = text.GetStringBuilder().Replace("map <PREFIX>", "map [PREFIX]").Replace("leaders <NAME>", "leaders [NAME]");
        string help = OptionsFirst(text.ToString(), args);
        return help.Length > 0 && host.TryWrite(output => output.Write(help), CommandHost.NoLimit) is { } lost
            ? throw lost
            : exitCode;
    }

    // System.CommandLine's usage line has the options last, and cannot be configured. But options after exec's CMD
    // belong to CMD. So the help has them first, as the man pages do.
    private static string OptionsFirst(string help, IReadOnlyList<string> args)
    {
        const string options = " [options]";
        int end = help.IndexOf(options, StringComparison.Ordinal);
        if (end < 0 || !IsNamed(args))
        {
            return help;
        }

        string command = " " + args[0];
        int start = help.LastIndexOf(command, end, StringComparison.Ordinal);
        return help.Remove(end, options.Length).Insert(start + command.Length, options);
    }

    // The command that the help is about.
    private static string NameOf(IReadOnlyList<string> args) => IsNamed(args) ? $"{Name} {args[0]}" : Name;

    private static bool IsNamed(IReadOnlyList<string> args) => args.Count > 0
        && Array.Exists(Commands, command => string.Equals(command.Name, args[0], StringComparison.Ordinal));

    // If the first argument names a command, only that command is created: the options of all commands would take a
    // considerable part of the time of quorum check. So would System.CommandLine's options for help and version, which
    // read their texts from resources: they are there only where an argument may be one of them.
    private static Command CreateRoot(CommandHost host, IReadOnlyList<string> args)
    {
        Command root = args.Count == 0 || args.Any(HelpWords.Contains)
            ? CreateRootWithHelp(host)
            : new Command(Name, Description);
        bool named = IsNamed(args);
        foreach ((string name, Func<CommandHost, Command> create) in Commands)
        {
            if (!named || string.Equals(name, args[0], StringComparison.Ordinal))
            {
                Command command = create(host);
                // The list of all commands leaves the exit codes out, because they would make it hard to read.
                if ((named || args.Count == 0) && ExitCodesOf(name) is { } codes)
                {
                    command.Description += " " + codes;
                }

                root.Add(command);
            }
        }

        return root;
    }

    private static RootCommand CreateRootWithHelp(CommandHost host)
    {
        RootCommand root = new(Description);
        root.Directives.Clear();
        foreach (HelpAction help in root.Options.Select(static option => option.Action).OfType<HelpAction>())
        {
            // Otherwise the help asks .NET's Console, which writes terminal escapes.
            help.MaxWidth = host.IsTerminal ? host.TerminalSize().Width : int.MaxValue;
        }

        return root;
    }

    private static int Usage(CommandHost host, string problem, string command)
    {
        string text = FittedText.Truncate(problem, LongestProblem);
        string sentence = text is [.., '.' or '!' or '?'] ? text : text + ".";
        host.WriteError($"{sentence} Help: {command} --help");
        return ExitCodes.Usage;
    }
}

// What an exception says to a user of the command.
internal static class FailureText
{
    private const string HeapLimit = "System.GC.RegionRange";

    private const string RaiseLimits =
        "Raise the limits (ulimit -v, -u and -n, TasksMax=, or the container's limits of memory and processes), and " +
        "start again.";

    // .NET reports a thread that cannot be started as want of memory, and wraps what fails at the first use of a type.
    public static string Of(Exception error) => error switch
    {
        OutOfMemoryException when FilledHeapLimit() is { } limit =>
            $"the data needs more than the {limit >> 20} MiB of memory that this command can use, whatever the " +
            "limits of the process are. Ask for less at a time, for example with a PREFIX for map.",
        OutOfMemoryException or TypeInitializationException or TaskSchedulerException =>
            "there is not enough memory, or no room for another thread or open file " +
            $"({error.GetBaseException().Message.TrimEnd('.')}). {RaiseLimits}",
        QuorumException => error.Message,
        _ => $"unexpected {error.GetType().Name}: {error.Message}",
    };

    // The limit from the project file, if the last collection found the heap near it. One large array can fail long
    // before the heap is full. A container's limit of memory can be the lower one.
    private static long? FilledHeapLimit() =>
        long.TryParse(AppContext.GetData(HeapLimit) as string, CultureInfo.InvariantCulture, out long limit)
        && GC.GetGCMemoryInfo() is var heap
        && heap.TotalCommittedBytes > limit / 4
        && heap.TotalAvailableMemoryBytes >= limit
            ? limit
            : null;
}
