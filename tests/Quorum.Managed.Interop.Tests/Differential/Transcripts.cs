using System.Globalization;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Differential;

/// <summary>
/// Recorded.txt has the outcome of each scenario with libquorum on real corosync, indented below the scenario's name.
/// Every later run must have the same outcome, on the simulator too. Ring sequences are numbered in the order in which
/// they appear. With QUORUM_RECORD=1, each scenario that runs on the real daemon replaces its own outcome.
/// </summary>
internal static partial class Transcripts
{
    private static readonly string RecordedFile =
        Path.Combine(Repository.Root, "tests/Quorum.Managed.Interop.Tests/Differential/Recorded.txt");

    private static readonly bool Recording = Environment.GetEnvironmentVariable("QUORUM_RECORD") == "1";

    // Fixtures run in parallel, and one may be writing the file.
    private static readonly Lock FileLock = new();

    /// <summary>The recorded transcripts, by the names of their scenarios.</summary>
    public static Dictionary<string, string> Read()
    {
        lock (FileLock)
        {
            return Section().Matches(File.ReadAllText(RecordedFile))
                .ToDictionary(static match => match.Groups["name"].Value, static match => match.Groups["steps"].Value);
        }
    }

    /// <summary>Compares the transcript of one scenario with the recorded one.</summary>
    public static void Check(ScenarioServer server, string scenario, string transcript)
    {
        string normal = Normalize(transcript);
        if (Recording && server == ScenarioServer.DaemonSharedMemory)
        {
            lock (FileLock)
            {
                SortedDictionary<string, string> all = new(Read(), StringComparer.Ordinal) { [scenario] = normal };
                File.WriteAllText(RecordedFile, string.Concat(all.Select(static one => $"{one.Key}\n{one.Value}")));
            }
        }

        Assert.That(normal, Is.EqualTo(Read()[scenario]));
    }

    private static string Normalize(string transcript)
    {
        Dictionary<string, int> sequences = [];
        return Ring().Replace(transcript, match =>
        {
            string sequence = match.Groups["sequence"].Value;
            if (!sequences.TryGetValue(sequence, out int number))
            {
                number = sequences.Count + 1;
                sequences.Add(sequence, number);
            }

            return string.Create(CultureInfo.InvariantCulture, $"{match.Groups["node"].Value}.#{number}");
        });
    }

    [GeneratedRegex(
        @"(?<name>.+)\n(?<steps>( .*\n)*)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Section();

    // A ring id ends the text of a callback.
    [GeneratedRegex(
        @"(?<=\] )(?<node>[0-9a-f]+)\.(?<sequence>(?!0\b)[0-9a-f]+)(?=[;}])",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Ring();
}
