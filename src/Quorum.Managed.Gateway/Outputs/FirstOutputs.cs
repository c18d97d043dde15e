namespace Quorum.Managed.Gateway;

// Opens the outputs before anything else starts, and decides whether the gateway runs. It runs if at least one output
// works, and tries the others again. It does not run beside a gateway that has the same state file or command.
internal sealed class FirstOutputs(GatewayOptions options) : IDisposable
{
    // A file system that hangs must not hold up the other outputs for longer than this.
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(10);

    private readonly OutputClaims _claims = new();

    public IReadOnlyList<ListeningSocket> Sockets { get; } =
        [.. options.Listen.Select(static address => new ListeningSocket(address))];

    // Throws IOException, with a line for the user, if the gateway must not run.
    public async Task OpenAsync()
    {
        bool listens = false;
        foreach (ListeningSocket socket in Sockets)
        {
            listens |= socket.TryOpen();
        }

        string addresses = string.Join(
            "; ", Sockets.Where(static each => each.Problem is not null).Select(each => $"{each.Problem} ({each})"));
        string notListening = addresses.Length > 0 ? $"cannot listen: {addresses}; " : "";
        bool[] isFree = await EachFileAsync((path, _) => _claims.TryTakeFile(path), late: true);
        if (Array.IndexOf(isFree, false) is >= 0 and var kept)
        {
            throw new IOException(
                $"{notListening}another gateway keeps {options.StateFiles[kept].Path}. Use it, or stop it first.");
        }

        // Any user can take that claim, so it counts only together with an address that is in use.
        if (options.OnChange is { } command
            && !_claims.TryTakeCommand(command, options.Listen)
            && Sockets.Any(static socket => socket.IsInUse))
        {
            throw new IOException(
                $"{notListening}another gateway runs this command of --on-change. Use it, or stop it first.");
        }

        // The files from an earlier gateway are no longer valid.
        string[] problems = await EachFileAsync(WriteNot, late: "a state file does not answer");
        if (!listens && options.OnChange is null && Array.TrueForAll(problems, static problem => problem.Length > 0))
        {
            throw new IOException(string.Join("; ", ["cannot listen: " + addresses, .. problems]));
        }
    }

    public void Dispose()
    {
        foreach (ListeningSocket socket in Sockets)
        {
            socket.Dispose();
        }

        _claims.Dispose();
    }

    private string WriteNot(string path, StateFormat format)
    {
        foreach (string election in options.Leaders)
        {
            StateFileContent.Not(StateFormat.Keepalived).WriteTo(StateFile.PathOf(path, election));
        }

        return StateFileContent.Not(format).WriteTo(path);
    }

    // late: the result for a file that takes too long.
    private async Task<T[]> EachFileAsync<T>(Func<string, StateFormat, T> work, T late)
    {
        Task<T>[] tasks =
        [
            .. options.StateFiles.Select(file => Task.Factory.StartNew(
                () => work(file.Path, file.Format),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default)),
        ];
        await ((Task)Task.WhenAll(tasks)).WaitAsync(OpenTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await Task.WhenAll(tasks.Select(task => task.IsCompleted ? task : Task.FromResult(late)));
    }
}
