using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// The time from the first call of a fresh process to its first answer. The program is benchmarks/first, which takes
// our package as a user's program does. The same build of it calls libquorum, in a fresh process too.
internal static class FirstAnswerMeasure
{
    private static readonly Row[] Rows =
    [
        new("`Connect` and `GetQuorate`, as installed", "installed", "blocking", Goal.None),
        new("the same, awaited", "installed", "awaited", Goal.None),
        new("`Connect` and `GetQuorate`, with `PublishReadyToRun`", "ready-to-run", "blocking", Goal.RatioAtMost(7)),
        new("`Connect` and `GetQuorate`, with Native AOT", "native-aot", "blocking", Goal.RatioAtMost(0.5)),
        new("a monitor, until it is quorate", "installed", "monitor", Goal.None),
        new("a monitor, with `PublishReadyToRun`", "ready-to-run", "monitor", Goal.None),
        new("a monitor, with Native AOT", "native-aot", "monitor", Goal.None),
    ];

    public static IEnumerable<(string Label, string Title)> Titles => Rows.Select(static row => (row.Label, row.Title));

    public static async Task RunAsync(PairedContext context)
    {
        foreach (Row row in Rows)
        {
            string program = Path.Combine(Repository.Root, "artifacts/first", row.Build, "First");
            if (!File.Exists(program))
            {
                context.Skip($"benchmarks/run.sh has not built {program}");
                continue;
            }

            CorosyncNode node = await BenchCluster.GetAsync();
            Series series = context.Add(row.Title, "ms", row.Goal);
            node.Network.Run(() =>
            {
                for (int i = 0; i < context.Plan.Starts; i++)
                {
                    series.Add(Milliseconds(program, "libquorum"), Milliseconds(program, row.Call));
                }
            });
        }
    }

    private static double Milliseconds(string program, string call) =>
        ProcessFigures.Output(program, call) is { Length: > 0 } output
            ? double.Parse(output, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"{program} {call} failed");

    private sealed record Row(string Label, string Build, string Call, Goal Goal)
    {
        public string Title => $"first answer of a process, {Call}, {Build}";
    }
}
