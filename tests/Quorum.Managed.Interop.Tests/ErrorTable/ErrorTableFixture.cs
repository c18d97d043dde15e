using System.Globalization;
using System.Net.Sockets;
using System.Reflection;
using System.Text.RegularExpressions;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// Base of the tests that bring about the failures of docs/errors.md. A real corosync makes the failure where
/// a test can bring it to that; otherwise a <see cref="RawDaemon"/> does.
/// </summary>
[NonParallelizable]
public abstract partial class ErrorTableFixture : CorosyncFixture
{
    private protected const uint Nobody = PlantedSocket.Owner;

    /// <summary>
    /// What the document has: messages, each with its stage, errno and cs_error_t. A message is a heading or a row.
    /// </summary>
    internal static IReadOnlyDictionary<string, string> Table { get; } = Entries()
        .Matches(CodesInWords().Replace(
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "errors.md")), "$1, $2 $3, $4 $5"))
        .ToDictionary(
            static entry => entry.Groups["message"].Value,
            static entry => entry.Groups["codes"].Value,
            StringComparer.Ordinal);

    private protected static QuorumConnectionOptions Usual { get; } = new()
    {
        ConnectTimeout = Wait.Bound,
        RequestTimeout = Wait.Bound,
        Endpoint = QuorumEndpoint.Abstract("quorum"),
    };

    private protected static QuorumConnection ConnectTo(CorosyncNode node, QuorumConnectionOptions? options = null) =>
        node.Network.Run(() => QuorumConnection.Connect(options ?? Usual));

    private protected static QuorumConnection ConnectTo(string path) =>
        QuorumConnection.Connect(Usual with { Endpoint = QuorumEndpoint.Path(path) });

    private protected static QuorumConnection ConnectTo(RawDaemon daemon) =>
        QuorumConnection.Connect(Usual with { Endpoint = QuorumEndpoint.Abstract(daemon.Name) });

    /// <summary>
    /// Asserts that the action fails as the document says for the message of this test, and that the message contains
    /// the words.
    /// </summary>
    private protected static void Expect(Action action, params string[] words)
    {
        TestContext.TestAdapter test = TestContext.CurrentContext.Test;
        string message = Type.GetType(test.ClassName!)!.GetMethod(test.MethodName!)!
            .GetCustomAttribute<RowAttribute>()!.Message;
        string[] codes = Table[message].Split(", ");
        QuorumException e = (QuorumException)Assert.Throws(Is.InstanceOf<QuorumException>(), action)!;
        TestContext.Out.WriteLine($"{e.Stage}, errno {e.Errno}, {e.Error}: {e.Message}");
        Assert.Multiple(() =>
        {
            Assert.That(e.Message, Does.Match("^" + Regex.Escape(message).Replace("…", ".*", StringComparison.Ordinal)));
            Assert.That(codes[0].Split(" or "), Does.Contain(e.Stage.ToString()), "stage");
            Assert.That(Text($"{ErrnoName(e.Errno)} {e.Errno}"), Is.EqualTo(codes[1]), "errno");
            Assert.That(Text($"{e.Error} {(int)e.Error}"), Is.EqualTo(codes[2]), "cs_error_t");
            foreach (string word in words)
            {
                Assert.That(e.Message, Does.Contain(word));
            }
        });
    }

    /// <summary>As <see cref="Expect"/>, for a connect to a daemon that answers each handshake the same way.</summary>
    private protected static void ExpectRaw(Action<RawPeer> answer, params string[] words) =>
        ExpectRaw(Patience, answer, words);

    /// <summary>As the other, with a limit that has to pass.</summary>
    private protected static void ExpectRaw(TimeSpan limit, Action<RawPeer> answer, params string[] words)
    {
        using RawDaemon daemon = new();
        using CancellationTokenSource stop = new();
        Task serving = Task.Run(() =>
        {
            // The client may try several times.
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    using RawPeer peer = daemon.Accept();
                    answer(peer);
                    peer.WaitClosed();
                }
                catch (Exception e) when (
                    e is TimeoutException or EndOfStreamException or SocketException or ObjectDisposedException)
                {
                    return;
                }
            }
        });
        QuorumConnectionOptions options = Usual with
        {
            Endpoint = QuorumEndpoint.Abstract(daemon.Name),
            ConnectTimeout = limit,
        };
        try
        {
            Expect(() => QuorumConnection.Connect(options), words);
        }
        finally
        {
            stop.Cancel();
            daemon.Dispose();
            serving.Wait(Patience);
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string ErrnoName(int errno) => typeof(Errno).GetFields()
        .Single(field => field.IsLiteral && (int)field.GetRawConstantValue()! == errno).Name;

    [GeneratedRegex(
        @"^(## (?<message>.+)\n([^#|\n].*\n|\n)*?|\| (?<message>[^|]+) \| )"
            + @"(?<codes>[A-Z][A-Za-z ]+, E\w+ \d+, \w+ \d+)( \|)?$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Entries();

    // Below a heading, the codes have labels. A row of the table has the same codes without them.
    [GeneratedRegex(
        @"^Stage `(\w+)`, errno `(\w+)` \((\d+)\), error `(\w+)` \((\d+)\)\.$",
        RegexOptions.Multiline,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex CodesInWords();
}
