using System.Net.Sockets;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ConnectQueueTests
{
    // All turns together would take longer than the bound of a wait.
    private const int Attempts = 3000;

    private DirectoryInfo _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("queue");

    [TearDown]
    public void DeleteFolder() => _folder.Delete(recursive: true);

    [Test]
    public async Task Attempts_begin_one_after_the_other_also_if_the_daemon_does_not_answer()
    {
        string path = Path.Combine(_folder.FullName, "quorum");
        using Socket daemon = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        daemon.Bind(new UnixDomainSocketEndPoint(path));
        daemon.Listen();
        using CancellationTokenSource stop = new();
        QuorumConnectionOptions options =
            new() { Endpoint = QuorumEndpoint.Path(path), ConnectTimeout = Wait.Bound, AssumeModelV1 = true };

        ConnectQueue queue = new();
        Task[] attempts = [.. Enumerable.Range(0, Attempts).Select(_ => queue.ConnectAsync(options, stop.Token))];
        using Socket first = await Wait.ForAsync(daemon.AcceptAsync(), "the first attempt");
        using Socket second = await Wait.ForAsync(daemon.AcceptAsync(), "the second attempt");
        Quiet.For(TimeSpan.FromMilliseconds(300));
        await stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(Task.WhenAll(attempts)));

        int begun = 0;
        for (; daemon.Poll(TimeSpan.Zero, SelectMode.SelectRead); begun++)
        {
            (await daemon.AcceptAsync()).Dispose();
        }

        Assert.That(begun, Is.LessThan(Attempts / 3));
    }
}
