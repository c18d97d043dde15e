using System.Globalization;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// What this process holds at one moment, to be compared with a later one: descriptors, mappings of libqb's files,
/// threads, and its entries of /dev/shm.
/// </summary>
public sealed record HeldResources(IReadOnlyList<string> Targets, int Mappings, int Threads, int Files)
{
    // The runtime starts and ends threads of its own, for the pool and for compilation.
    private const int SpareThreads = 40;

    private const int LeakRounds = 16;

    /// <summary>Takes a snapshot.</summary>
    public static HeldResources Take()
    {
        LeakCheck held = LeakCheck.Take([Environment.ProcessId]);
        return new HeldResources(
            // The runtime keeps assemblies and their symbols open, which it loads at first use.
            [.. held.Descriptors.Values.Where(static target => Path.GetExtension(target) is not (".dll" or ".pdb"))],
            File.ReadLines("/proc/self/maps")
                .Count(static line => line.Contains("/dev/shm/", StringComparison.Ordinal)),
            Directory.GetDirectories("/proc/self/task").Length,
            held.SharedMemory.Count);
    }

    /// <summary>
    /// Repeats a round while no finalizer can run, and returns at once which descriptors and mappings the rounds have
    /// left behind. A leak grows with each round. What the runtime opens for a moment, such as the pipe of a thread
    /// that starts, does not. So only growth by at least half the number of rounds counts.
    /// </summary>
    /// <param name="round">Has closed everything that it opens when it ends. No other test may run meanwhile.</param>
    public static async Task<IReadOnlyList<string>> LeakedByAsync(Func<Task> round)
    {
        ArgumentNullException.ThrowIfNull(round);

        // The runtime opens some things at first use, and keeps them.
        await round();
        using PausedFinalizers paused = new();
        HeldResources before = Take();
        for (int i = 0; i < LeakRounds; i++)
        {
            await round();
        }

        return Take().Since(before, spare: (LeakRounds / 2) - 1);
    }

    /// <summary>Waits until this process holds nothing more than before. No finalizer runs meanwhile.</summary>
    /// <exception cref="TimeoutException">Something is still held; the message says what.</exception>
    public static async Task NothingSinceAsync(HeldResources before)
    {
        ArgumentNullException.ThrowIfNull(before);
        using PausedFinalizers paused = new();
        try
        {
            await Wait.UntilAsync(() => Take().Since(before).Count == 0, "the end of what was held");
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"Still held: {string.Join(", ", Take().Since(before))}", e);
        }
    }

    /// <summary>What has grown by more than <paramref name="spare"/>.</summary>
    public IReadOnlyList<string> Since(HeldResources before, int spare = 0)
    {
        ArgumentNullException.ThrowIfNull(before);
        List<string> more = [];
        Compare("descriptors", before.Targets.Count, Targets.Count);
        if (more.Count > 0)
        {
            more.AddRange(Targets.Except(before.Targets, StringComparer.Ordinal));
        }

        Compare("mappings", before.Mappings, Mappings);
        Compare("threads", before.Threads + SpareThreads, Threads);
        Compare("files", before.Files, Files);
        return more;

        void Compare(string what, int then, int now)
        {
            if (now > then + spare)
            {
                more.Add(string.Create(CultureInfo.InvariantCulture, $"{then} {what} became {now}"));
            }
        }
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Targets.Count} descriptors, {Mappings} mappings, {Threads} threads, {Files} files");
}
