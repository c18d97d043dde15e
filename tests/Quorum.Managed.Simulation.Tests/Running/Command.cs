using System.Globalization;

namespace Quorum.Managed.Simulation.Tests;

// The program behind tests/simulate.sh. The tests start it too, because it takes over the thread pool of its process.
internal static class Command
{
    private const string Usage = """
        Usage: tests/simulate.sh FIRST COUNT [--plant FAULT]

        Runs COUNT seeds from FIRST on, on all processors, and exits with 1 after a violation.
        With a COUNT of 1 it tells the seed's story in any case.
        --plant switches on a fault of Planted/faults.txt, and stops at the first seed that finds it.
        """;

    // Later ones get one line each.
    private const int MostStories = 1;

    private static int Main(string[] arguments)
    {
        // The simulated daemons listen only at the default address.
        Environment.SetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable, null);
        if (arguments is [Worker.Argument])
        {
            Worker.Serve();
            return 0;
        }

        if (arguments is [Recording.Argument, var file])
        {
            Recording.PlayOnModel(file);
            return 0;
        }

        if (arguments is [ListStory.Argument, var stories])
        {
            ListStory.PlayOnModel(stories);
            return 0;
        }

        // For Planted/draw.sh.
        if (arguments is [Draw.Argument, var seed, var drawn, var src, var kinds])
        {
            Draw.Run(Number(seed), Math.Min(Number(drawn), Planted.MostDrawn), src, isOther: kinds is "other");
            return 0;
        }

        if (arguments is ["--drawn", var changes])
        {
            return RunDrawn(Math.Min(Number(changes), Planted.MostDrawn));
        }

        if (arguments is not ([_, _] or [_, _, "--plant", _])
            || !int.TryParse(arguments[0], NumberStyles.None, CultureInfo.InvariantCulture, out int first)
            || !int.TryParse(arguments[1], NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            || count == 0 || first > int.MaxValue - count)
        {
            Console.Error.WriteLine(Usage);
            return arguments is ["--help" or "-h"] ? 0 : 2;
        }

        string? planted = arguments.ElementAtOrDefault(3);
        if (planted is not null && !(Planted.AreBuilt && Planted.All.Contains(planted)))
        {
            Console.Error.WriteLine(Planted.AreBuilt
                ? $"There is no planted fault '{planted}'. There are: {string.Join(' ', Planted.All)}"
                : "This build has no planted faults. Use tests/simulate.sh, which builds them.");
            return 2;
        }

        return Run(first, count, planted);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static int RunDrawn(int count)
    {
        using Campaign campaign = new();
        Outcome[] unchanged = [.. campaign.Run(Enumerable.Range(1, Planted.Seeds))];
        if (Array.Find(unchanged, static outcome => outcome.Violation is not null) is { } failed)
        {
            Console.Error.WriteLine($"Seed {failed.Seed} fails without any change: {failed.Violation}");
            return 2;
        }

        foreach (string change in Enumerable.Range(1, count).Select(static change => $"{change}"))
        {
            int[] seeds = [.. unchanged.Where(one => one.Reached.Split(' ').Contains(change)).Select(one => one.Seed)];
            Outcome? found = campaign.Run(seeds, change).FirstOrDefault(static one => one.Violation is not null);
            Console.WriteLine(
                found is not null ? $"{change}\tfound by seed {found.Seed}: {found.Violation!.Split('\n')[0]}"
                : seeds.Length == 0 ? $"{change}\tnot reached"
                : $"{change}\tsurvives {seeds.Length} seeds that reach it");
        }

        return 0;
    }

    private static int Run(int first, int count, string? planted)
    {
        using Campaign campaign = new();
        long reportedAt = Environment.TickCount64;
        Total total = new();
        foreach (Outcome outcome in campaign.Run(Enumerable.Range(first, count), planted))
        {
            total.Add(outcome);
            if (count == 1 || (outcome.Violation is not null && total.Violations <= MostStories))
            {
                Console.WriteLine(outcome.Violation is null ? Campaign.Tell(outcome.Seed, planted) : outcome.Story);
            }

            if (outcome.Violation is { } violation)
            {
                Console.WriteLine($"Seed {outcome.Seed}: {violation}");
                string plant = planted is null ? "" : $" --plant {planted}";
                Console.WriteLine($"    To replay it: tests/simulate.sh {outcome.Seed} 1{plant}");
                if (planted is not null)
                {
                    break;
                }
            }

            if (Environment.TickCount64 - reportedAt > 10_000)
            {
                reportedAt = Environment.TickCount64;
                Console.Error.WriteLine(
                    $"{total.Seeds} of {count} seeds so far: "
                    + $"{total.Tally.Faults} faults, {total.Violations} violations");
            }
        }

        Tally tally = total.Tally;
        Console.WriteLine(
            $"{tally.DuringWork} faults struck while work ran, and {tally.NearLeaseEnd} in the last 0.3 s of a lease. "
            + $"{tally.NewLists} seeds changed the nodes, and {tally.EarlyEnds} ended early.");
        Console.WriteLine(total);
        return total.Violations == 0 ? 0 : 1;
    }
}

// The sum of outcomes, in the order of their seeds.
internal sealed class Total
{
    private ulong _hash;

    public int Seeds { get; private set; }

    public Tally Tally { get; private set; }

    public int Violations { get; private set; }

    public void Add(Outcome outcome)
    {
        Seeds++;
        Tally += outcome.Tally;
        Violations += outcome.Violation is null ? 0 : 1;
        _hash = Chance.Mix(_hash + outcome.Hash);
    }

    public override string ToString() =>
        $"{Seeds} seeds, {Tally.Faults} faults, {Violations} violations, hash {_hash:x16}";
}
