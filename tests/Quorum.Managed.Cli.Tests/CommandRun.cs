namespace Quorum.Managed.Cli.Tests;

// One run of the command in this process, and what it wrote.
internal sealed record CommandRun(int ExitCode, string Out, string Error)
{
    public static TimeSpan Patience => TestSupport.Wait.Bound;

    public static string NoSuchEndpoint { get; } = "abstract:no-such-" + Guid.NewGuid().ToString("N");

    public static Task<CommandRun> InvokeAsync(params string[] args) => InvokeAsync(args, static host => host);

    public static Task<CommandRun> InvokeAsync(
        string[] args, Func<CommandHost, CommandHost> configure, CancellationToken cancellationToken = default) =>
        RunAsync(TestSupport.PatientCommand.Arguments(args), configure, cancellationToken);

    // With the command's own limit for an answer.
    public static Task<CommandRun> InvokeAsTypedAsync(params string[] args) =>
        RunAsync(args, static host => host, CancellationToken.None);

    private static async Task<CommandRun> RunAsync(
        string[] args, Func<CommandHost, CommandHost> configure, CancellationToken cancellationToken)
    {
        CommandHost host = configure(new CommandHost(NewWriter(), NewWriter()));
        Task<int> running = QuorumCommand.InvokeAsync(args, host, cancellationToken);
        int exitCode = await running.WaitAsync(Patience, CancellationToken.None);
        return new CommandRun(exitCode, host.Out.ToString()!, host.Error.ToString()!);
    }

    private static StringWriter NewWriter() => new() { NewLine = "\n" };
}
