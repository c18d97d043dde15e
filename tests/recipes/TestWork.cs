// Takes the place of Work.cs in the tests of docs/recipes.md. A job runs until it is cancelled, or until the test
// writes a line. All nodes lock the same file for their jobs, so two jobs at once show without a look at any clock.
internal static class Work
{
    private static readonly SemaphoreSlim MayFinish = CountLines();

    public static async Task RunAsync(string name, CancellationToken cancellationToken)
    {
        using FileStream? held = TryLock();
        Console.WriteLine($"work {(held is null ? "overlaps" : "starts")} {name}");
        try
        {
            bool isStubborn = Environment.GetEnvironmentVariable("WORK_IGNORES_CANCELLATION") == "True";
            await MayFinish.WaitAsync(isStubborn ? CancellationToken.None : cancellationToken);
        }
        catch (OperationCanceledException)
        {
            Console.WriteLine($"work is cancelled {name}");
            throw;
        }
    }

    private static FileStream? TryLock()
    {
        try
        {
            string path = Environment.GetEnvironmentVariable("WORK_LOCK")!;
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static SemaphoreSlim CountLines()
    {
        SemaphoreSlim lines = new(0);
        Thread reader = new(() =>
        {
            while (Console.ReadLine() is not null)
            {
                lines.Release();
            }
        });
        reader.IsBackground = true;
        reader.Start();
        return lines;
    }
}
