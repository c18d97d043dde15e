using System.Data.Common;
using System.Diagnostics;
using System.Threading.Channels;

// Takes the place of Work.cs in the tests of docs/recipes.md. A job runs until it is cancelled, or until the test
// writes a line, and throws if that line is "fail". All nodes lock the same file for their jobs, so two jobs at once
// show without a look at any clock. With WORK_SQL, a job runs these statements in a transaction that lasts to its end.
// With WORK_ROWS, a job reads the result of these statements slowly, and then ends by itself.
internal static class Work
{
    private static readonly ChannelReader<string> Lines = ReadLines();
    private static Stopwatch? _sinceFailure;

    public static async Task RunAsync(string name, CancellationToken cancellationToken)
    {
        using FileStream? held = TryLock();
        // A busy machine can only make the pause longer.
        bool isHasty = _sinceFailure?.Elapsed < TimeSpan.FromSeconds(5);
        Console.WriteLine($"work {(held is null ? "overlaps" : isHasty ? "has not paused" : "starts")} {name}");
        try
        {
            await (Setting("WORK_SQL") is { } sql ? WriteAsync(sql, cancellationToken)
                : Setting("WORK_ROWS") is { } query ? ReadSlowlyAsync(query, cancellationToken)
                : WaitAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            Console.WriteLine($"work is cancelled {name}");
            throw;
        }
    }

    private static async Task WaitAsync(CancellationToken cancellationToken)
    {
        bool isStubborn = Setting("WORK_IGNORES_CANCELLATION") == "True";
        if (await Lines.ReadAsync(isStubborn ? CancellationToken.None : cancellationToken) == "fail")
        {
            _sinceFailure = Stopwatch.StartNew();
            throw new InvalidOperationException("The job has failed.");
        }
    }

    // Not every program has Npgsql. WORK_TIMEOUT replaces its 30 s for a command.
    private static DbConnection CreateConnection() => (DbConnection)Activator.CreateInstance(
        Type.GetType("Npgsql.NpgsqlConnection, Npgsql", throwOnError: true)!,
        $"{Setting("ConnectionStrings__Billing")};Command Timeout={Setting("WORK_TIMEOUT") ?? "30"}")!;

    private static async Task ReadSlowlyAsync(string sql, CancellationToken cancellationToken)
    {
        await using DbConnection database = CreateConnection();
        await database.OpenAsync(cancellationToken);
        await using DbCommand command = database.CreateCommand();
        command.CommandText = sql;
        int count = 0;
        await using (DbDataReader rows = await command.ExecuteReaderAsync(cancellationToken))
        {
            while (await rows.ReadAsync(cancellationToken))
            {
                // The pause stands for a mail. 700 pauses outlast each of the role's limits.
                if (++count <= 700)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
                }
            }
        }

        command.CommandText = "COMMIT"; // Fails if the server has ended the session, even without a transaction.
        await command.ExecuteNonQueryAsync(cancellationToken);
        Console.WriteLine($"work has read {count} rows");
    }

    private static async Task WriteAsync(string sql, CancellationToken cancellationToken)
    {
        await using DbConnection database = CreateConnection();
        await database.OpenAsync(cancellationToken);
        await using DbTransaction transaction = await database.BeginTransactionAsync(cancellationToken);
        await using DbCommand command = database.CreateCommand();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync(cancellationToken);
        Console.WriteLine("work has written");
        await WaitAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        Console.WriteLine("work has committed");
    }

    private static string? Setting(string name) => Environment.GetEnvironmentVariable(name);

    private static FileStream? TryLock()
    {
        try
        {
            return new FileStream(Setting("WORK_LOCK")!, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static ChannelReader<string> ReadLines()
    {
        Channel<string> lines = Channel.CreateUnbounded<string>();
        Thread reader = new(() =>
        {
            while (Console.ReadLine() is { } line)
            {
                lines.Writer.TryWrite(line);
            }
        });
        reader.IsBackground = true;
        reader.Start();
        return lines.Reader;
    }
}
