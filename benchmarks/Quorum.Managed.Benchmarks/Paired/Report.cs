using System.Globalization;
using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Writes RESULTS.md, and beside it results/MEASURE.csv with each pair.
internal static class Report
{
    public const string FileName = "RESULTS.md";

    // Pairs scatter if the largest result is more than this many times the least. The page names this number.
    private const double Scatter = 1.5;

    public static void Write(PairedContext context, Machine machine, string folder, string arguments)
    {
        string raw = Path.Combine(folder, "results");
        Directory.CreateDirectory(raw);
        foreach (IGrouping<string, Series> measure in context.Series.GroupBy(series => series.Measure))
        {
            File.WriteAllText(Path.Combine(raw, measure.Key + ".csv"), Csv(measure));
        }

        File.WriteAllText(Path.Combine(folder, FileName), Table(context, machine, arguments));
    }

    // The same cells as Figures. If the pairs scatter, the range follows the ratio, or else the managed figure.
    public static string FiguresWithRange(Series series)
    {
        double[] ratios = [.. series.Ratios];
        if (ratios.Length > 0)
        {
            return Figures(series) + RangeIfScattered(ratios, Ratio);
        }

        string range = RangeIfScattered([.. series.Pairs.Select(pair => pair.Managed)], InUnit);
        return $"{InUnit(series.Native)} | {InUnit(series.Managed)}{range} | ";

        string InUnit(double value) => Amount(value, series.Unit);
    }

    public static string RatioWithRange(Series series) =>
        Ratio(Statistics.Median(series.Ratios)) + RangeIfScattered([.. series.Ratios], Ratio);

    // In the largest unit that leaves a digit before the point. A rate has its unit in the row's words.
    public static string Amount(double value, string unit) => (value, unit) switch
    {
        (double.NaN, _) => "",
        ( >= 1000, "us") => Amount(value / 1000, "ms"),
        ( >= 1000, "ms") => Amount(value / 1000, "s"),
        ( >= 1000, "B") => Amount(value / 1000, "KB"),
        ( >= 1000, "KB") => Amount(value / 1000, "MB"),
        (_, "" or [.., '/', 's']) => Number(value),
        _ => $"{Number(value)} {unit}",
    };

    // The cells for native, managed and their ratio.
    private static string Figures(Series series) =>
        $"{Amount(series.Native, series.Unit)} | {Amount(series.Managed, series.Unit)} | "
        + Ratio(Statistics.Median(series.Ratios));

    private static string RangeIfScattered(double[] values, Func<double, string> format) =>
        values.Max() > values.Min() * Scatter ? $" ({format(values.Min())} to {format(values.Max())})" : "";

    private static string Csv(IEnumerable<Series> measure)
    {
        StringBuilder text = new("series,unit,pair,native,managed,ratio\n");
        foreach (Series series in measure)
        {
            for (int i = 0; i < series.Pairs.Count; i++)
            {
                (double native, double managed) = series.Pairs[i];
                double ratio = Series.Ratio(series.Pairs[i]);
                Line(
                    text,
                    $"\"{series.Title}\",{series.Unit},{i + 1},{native:0.######},{managed:0.######},{ratio:0.######}");
            }
        }

        return text.ToString();
    }

    private static string Table(PairedContext context, Machine machine, string arguments)
    {
        StringBuilder text = new("# Results\n\n## The client\n\n");
        Page page = new(context);
        Rows(text, Page.First.Select(row => (row.Label, page.Find(row.Title))));
        text.Append("\n## The other measures\n\n");
        Rows(
            text,
            context.Series.Where(series => Page.First.All(row => row.Title != series.Title))
                .Select(series => (series.Title, (Series?)series)));
        Line(text, $"\n## This run\n\nWritten by `benchmarks/run.sh` ({arguments}). {Page.Location} has the method.");
        text.Append("The raw figures are in results/. Native and managed alternate run by run. The columns are\n");
        text.Append("medians over the pairs, and the ratio is managed by native, taken per pair.\n\n");
        text.Append("| | |\n|---|---|\n");
        foreach ((string name, string value) in machine.Facts)
        {
            Line(text, $"| {name} | {value} |");
        }

        Plan plan = context.Plan;
        Line(text, $"| run | {plan.Name}{(plan == Plan.Dry ? ": the figures mean nothing" : "")} |");
        Line(text, $"| many | {plan.Monitors:N0} monitors, {plan.Keys:N0} keys, {plan.Nodes} nodes |");
        if (context.Skipped.Count > 0)
        {
            text.Append("\nNot measured:\n\n");
            foreach (string reason in context.Skipped)
            {
                Line(text, $"- {reason}");
            }
        }

        return text.ToString();
    }

    private static void Rows(StringBuilder text, IEnumerable<(string Label, Series? Series)> rows)
    {
        text.Append("| measure | native | managed | ratio | ratio, least to most | pairs | goal | reached |\n");
        text.Append("|---|--:|--:|--:|--:|--:|---|---|\n");
        foreach ((string label, Series? series) in rows)
        {
            if (series is { Pairs.Count: > 0 })
            {
                double[] ratios = [.. series.Ratios];
                string spread = ratios.Length == 0 ? "" : $"{Ratio(ratios.Min())} to {Ratio(ratios.Max())}";
                string reached = series.IsReached switch { true => "yes", false => "**no**", null => "" };
                string goal = $"{series.Goal.Text} | {reached}";
                Line(text, $"| {label} | {Figures(series)} | {spread} | {series.Pairs.Count} | {goal} |");
            }
        }
    }

    private static string Ratio(double value) =>
        double.IsNaN(value) ? "" : value.ToString("0.00", CultureInfo.InvariantCulture);

    // Three significant digits. Numbers from a hundred on are written in full.
    private static string Number(double value) => value switch
    {
        0 => "0",
        _ when Math.Abs(value) >= 100 => value.ToString("#,0", CultureInfo.InvariantCulture),
        _ when Math.Abs(value) >= 10 => value.ToString("0.0", CultureInfo.InvariantCulture),
        _ when Math.Abs(value) >= 1 => value.ToString("0.00", CultureInfo.InvariantCulture),
        _ => value.ToString("0.000", CultureInfo.InvariantCulture),
    };

    private static void Line(StringBuilder text, FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
}
