using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Quorum.Managed.Cli;

// What a command shows of the cluster. Doubt: one line on what is not known, null if nothing is. IsWhole: the table is
// complete, so a missing row no longer exists.
internal sealed record ClusterTable(
    string[] Header, IReadOnlyList<ClusterRow> Rows, string? Doubt, bool IsWhole, int ExitCode = ExitCodes.Done)
{
    // The frame and the header of the table, the doubt, the last line, and the row of the cursor.
    private const int OtherRows = 7;

    // Each column's frame: a vertical line and two blanks.
    private const int ColumnFrame = 3;

    // No number in these tables is longer.
    private const int LeastText = 12;

    private readonly DateTimeOffset _read = DateTimeOffset.UtcNow;

    // What the table was made from, for a command that adds to it.
    public ClusterView? View { get; init; }

    public void Write(TextWriter writer, bool json)
    {
        if (!json)
        {
            TextTable.Write(writer, [Header, .. Rows.Select(static row => row.Cells)]);
            return;
        }

        foreach (ClusterRow row in Rows.Where(static row => row.Json is not null))
        {
            writer.WriteLine(row.Json);
        }
    }

    // For a terminal.
    public IRenderable Build(int width, int height)
    {
        int freeRows = Math.Max(1, height - OtherRows);
        ClusterRow[] shown = Rows.Count <= freeRows
            ? [.. Rows]
            : [.. Rows.OrderByDescending(static row => row.IsBad).Take(freeRows)];
        int[] widths = Fit(width);
        Table drawn = new() { Border = TableBorder.Rounded };
        foreach ((string name, int columnWidth) in Header.Zip(widths))
        {
            Text title = new(FittedText.Truncate(PrintableText.Of(name), columnWidth), TerminalStyles.Dim);
            drawn.AddColumn(new TableColumn(title) { Width = columnWidth });
        }

        foreach (ClusterRow row in shown)
        {
            Style style = row.IsBad ? TerminalStyles.NotQuorate : Style.Plain;
            drawn.AddRow(row.Cells.Zip(widths, (cell, columnWidth) =>
                new Text(FittedText.Truncate(PrintableText.Of(cell), columnWidth), style)));
        }

        string clock = _read.ToLocalTime().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        string hidden = shown.Length < Rows.Count ? $"{Rows.Count - shown.Length} more rows, " : "";
        string doubt = FittedText.Truncate(CommandHost.OneLine(Doubt ?? ""), width - 1);
        return new Rows(
            drawn,
            new Text(" " + doubt, new Style(Color.Yellow)),
            new Text($" {hidden}read at {clock}, Ctrl-C ends", TerminalStyles.Dim));
    }

    // The widths of the columns that a terminal has space for. The longest texts are cut first. Columns that would then
    // hold nothing to read are left out from the right: half of a number is a wrong number.
    private int[] Fit(int width)
    {
        List<int> widths =
            [.. Header.Select((name, i) => Rows.Select(row => row.Cells[i].Length).Append(name.Length).Max())];
        while (widths.Count > 1 && widths.Sum(static column => column + ColumnFrame) + 1 > width)
        {
            int longest = widths.IndexOf(widths.Max());
            if (widths[longest] > LeastText)
            {
                widths[longest]--;
            }
            else
            {
                widths.RemoveAt(widths.Count - 1);
            }
        }

        return [.. widths];
    }
}

// Key: what the row is about. IsBad: it is shown in another colour. Json: the row as an object, or null for a row that
// only the text has.
internal sealed record ClusterRow(string Key, string[] Cells, bool IsBad, string? Json)
{
    // A row counts as changed when this text has changed.
    public string Content => Json ?? string.Join('\t', Cells);
}

// A command that shows a table of the cluster once, or with --follow until a signal, the end of the reader or that of
// the daemon.
internal sealed class ClusterTableCommand(
    CommandHost host,
    Func<ClusterView, PacemakerAnswer?, ClusterTable> tableOf,
    bool usesPacemaker,
    QuorumConnectionOptions options,
    bool json,
    WidenTable? widen = null)
{
    // An answer of Pacemaker costs 32 ms of processor time. So --follow does not ask for each table.
    private static readonly TimeSpan PacemakerPause = TimeSpan.FromSeconds(5);

    // The table is read again after this pause, because corosync sends no notification when a link changes.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private PacemakerAnswer? _pacemaker;
    private long? _askedPacemaker;

    public static Command Create(
        CommandHost host,
        string name,
        string description,
        Func<ClusterView, PacemakerAnswer?, ClusterTable> tableOf,
        bool usesQuorum = true,
        bool usesPacemaker = false,
        Func<ParseResult, TimeSpan, WidenTable?>? widenOf = null)
    {
        Command command = new(name, description);
        DaemonArguments arguments = DaemonArguments.ForAnswer(command, usesQuorum);
        Option<bool> follow = new("--follow")
        {
            Description = "Keep running and show each change, until Ctrl-C or another signal stops the command. On a "
                + "terminal, the output is a live table. Otherwise each change is printed as a line.",
        };
        command.Add(follow);
        command.SetAction((result, cancellationToken) =>
        {
            WidenTable? widen = widenOf?.Invoke(result, arguments.Timeout(result));
            ClusterTableCommand run = new(
                host, tableOf, usesPacemaker, arguments.Connection(result), arguments.Json(result), widen);
            return result.GetValue(follow)
                ? StopSignals.ShowAsync(host, signals => run.FollowAsync(signals.Token), cancellationToken)
                : run.ShowAsync(cancellationToken);
        });
        return command;
    }

    // One line that names every missing part of the view; null if nothing is missing.
    public static string? WhatLacks(ClusterView view) =>
        CauseOf(view) is { } cause ? $"not known: {MissingParts(view)}. {cause.Message}" : null;

    public static string MissingParts(ClusterView view) => string.Join(
        ", ",
        view.Parts.Where(static part => part.Error is not null).Select(part => part.Kind switch
        {
            ClusterPartKind.Quorum => "members",
            ClusterPartKind.Votes => "votes",
            ClusterPartKind.Configuration when view.ConfigurationState == ConfigurationState.Lost => "the node list",
            ClusterPartKind.Configuration => "names",
            _ => "links and addresses",
        }));

    // A service that is silent says more about the daemon than one that is not there.
    public static QuorumException? CauseOf(ClusterView view) => view.Parts
        .Select(static part => part.Error)
        .OfType<QuorumException>()
        .OrderByDescending(RequestTimeouts.IsTimeout)
        .FirstOrDefault();

    private async Task<int> ShowAsync(CancellationToken cancellationToken)
    {
        Pid1Signals.EndOnSignals();
        await using ClusterViewReader reader = CreateReader();
        ClusterTable table = await ReadAsync(reader, cancellationToken);
        if (table.Doubt is { } doubt)
        {
            host.WriteError(doubt);
        }

        return table.Rows.Count == 0
            ? table.ExitCode
            : host.Write(writer => table.Write(writer, json), table.ExitCode);
    }

    // Ends only by an exception.
    private async Task<int> FollowAsync(CancellationToken cancellationToken)
    {
        await using ClusterViewReader reader = CreateReader();
        ClusterTable table = await ReadAsync(reader, cancellationToken);
        using LiveScreen? screen = !json && host.IsTerminal
            ? new LiveScreen(host, (width, height) => table.Build(width, height))
            : null;
        FollowedLines lines = new(host, json);
        while (true)
        {
            if (screen is null)
            {
                lines.Show(table);
            }
            else
            {
                screen.Update(static () => { });
            }

            await Task.Delay(Pause, cancellationToken);
            table = await ReadAsync(reader, cancellationToken);
        }
    }

    // The reader asks the services in two steps, so each step gets a part of the time limit.
    private ClusterViewReader CreateReader() => new(AnswerLimit.PartOf(options));

    // Returns null while Pacemaker's last answer is recent enough.
    private PacemakerQuestion? AskPacemaker(CancellationToken cancellationToken)
    {
        if (!usesPacemaker || (_askedPacemaker is { } last && Stopwatch.GetElapsedTime(last) < PacemakerPause))
        {
            return null;
        }

        _askedPacemaker = Stopwatch.GetTimestamp();
        return new PacemakerQuestion(options, cancellationToken);
    }

    // If no service answered, the whole command fails.
    private async Task<ClusterTable> ReadAsync(ClusterViewReader reader, CancellationToken cancellationToken)
    {
        ClusterTable table = await AnswerLimit.AskAsync(
            options,
            async limit =>
            {
                await using PacemakerQuestion? question = AskPacemaker(limit.Token);
                ClusterView view = await reader.ReadAsync(limit.Token);
                if (view.Parts.All(static part => part.IsMissing) && CauseOf(view) is { } error)
                {
                    throw error;
                }

                _pacemaker = question is null ? _pacemaker : await question.EndAsync(view, static _ => true);
                return tableOf(view, _pacemaker);
            },
            cancellationToken);
        return widen is null ? table : await widen(table, cancellationToken);
    }
}

// Makes a larger table from one that corosync has given, by asking others.
internal delegate Task<ClusterTable> WidenTable(ClusterTable table, CancellationToken cancellationToken);

// First the whole table, and then each change of a row as one line: as JSON, or as text in the words of map --follow.
internal sealed class FollowedLines(CommandHost host, bool json)
{
    private readonly Dictionary<string, ClusterRow> _last = [with(StringComparer.Ordinal)];
    private bool _started;
    private string? _doubt;

    public void Show(ClusterTable table)
    {
        if (table.Doubt is { } doubt && !string.Equals(doubt, _doubt, StringComparison.Ordinal))
        {
            host.WriteError(doubt);
        }

        _doubt = table.Doubt;
        if (!_started)
        {
            table.Write(host.Out, json);
        }

        foreach (ClusterRow row in table.Rows.Where(row => !json || row.Json is not null))
        {
            ClusterRow? before = _last.GetValueOrDefault(row.Key);
            _last[row.Key] = row;
            if (_started && !string.Equals(before?.Content, row.Content, StringComparison.Ordinal))
            {
                WriteChange(row, before is null ? ("create", "added") : ("modify", "modified"));
            }
        }

        HashSet<string> present = new(table.Rows.Select(static row => row.Key), StringComparer.Ordinal);
        foreach (ClusterRow gone in _last.Values.Where(row => table.IsWhole && !present.Contains(row.Key)).ToArray())
        {
            _last.Remove(gone.Key);
            WriteChange(gone, ("delete", "deleted"));
        }

        _started = true;
        host.Out.Flush();
    }

    private void WriteChange(ClusterRow row, (string Verb, string Name) change) => host.Out.WriteLine(json
        ? $"{row.Json![..^1]},\"change\":\"{change.Name}\"}}"
        : PrintableText.Of($"{change.Verb}> {string.Join("  ", row.Cells)}"));
}
