using System.Globalization;
using System.Text;
using Quorum.Managed.Benchmarks.Support;

namespace Quorum.Managed.Benchmarks.Paired;

// The tables of threads that call in a loop, and the titles of their series. A row is a situation, and a
// column is a way to use our library.
internal static class CallersTable
{
    public const string Throughput = "throughput";
    public const string Slowest = "slowest call";
    public const string Shared = "one connection";
    public const string Own = "a connection each";
    public const string Blocking = "each, with `Blocking`";

    private static readonly string[] Ways = [Shared, Own, Blocking];

    private static IEnumerable<string> Situations =>
        from priority in DaemonPriority.All
        from load in ((int Threads, Load Beside)[])
            [(8, Load.None), (8, Load.One), (8, Load.Four), (8, Load.Sixteen), (64, Load.None)]
        select Situation(priority, load.Threads, load.Beside);

    public static string Situation(DaemonPriority priority, int threads, Load beside) =>
        string.Create(CultureInfo.InvariantCulture, $"{priority.Name}, {threads} threads{beside.Text}");

    public static string Title(string figure, string situation, string way) =>
        $"{figure}, {situation}, {way} (native: a handle each)";

    public static IEnumerable<string> Titles(string figure) =>
        from situation in Situations
        from way in Ways
        select Title(figure, situation, way);

    public static string Text(string figure, Func<string, Series> find)
    {
        string heading = figure == Slowest ? "slowest call (lower is better)" : "calls a second (higher is better)";
        StringBuilder text = new($"| {heading} | libquorum | {string.Join(" | ", Ways)} |\n");
        text.Append("|---|--:|--:|--:|--:|\n");
        foreach (string situation in Situations)
        {
            Series[] row = Array.ConvertAll(Ways, way => find(Title(figure, situation, way)));
            string native = Report.Amount(row[0].Native, row[0].Unit);
            string ratios = string.Join(" | ", row.Select(Report.RatioWithRange));
            text.Append(CultureInfo.InvariantCulture, $"| {situation} | {native} | {ratios} |\n");
        }

        return text.ToString();
    }

    // The busy processes beside the threads. Of two processors, one process leaves one free, and four leave none.
    internal sealed record Load(int Processes, string Text)
    {
        public static Load None { get; } = new(0, "");

        public static Load One { get; } = new(1, " beside a busy process");

        public static Load Four { get; } = new(4, " beside four busy processes");

        public static Load Sixteen { get; } = new(16, " beside sixteen busy processes");
    }
}
