using System.Net.Sockets;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ConnectQueueTests
{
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
        QuorumConnectionOptions options = new()
        {
            Endpoint = QuorumEndpoint.Path(path),
            ConnectTimeout = Timeout.InfiniteTimeSpan,
            AssumeModelV1 = true,
        };
        SuspendableTimeProvider time = new();
        ConnectQueue queue = new(time);

        Task[] attempts = [.. Enumerable.Range(0, 3).Select(_ => queue.ConnectAsync(options, stop.Token))];
        using Socket first = await Wait.ForAsync(daemon.AcceptAsync(), "the first attempt");
        Assert.That(time.Armed, Is.EqualTo(1), "only one attempt has its turn");
        Assert.That(daemon.Poll(TimeSpan.Zero, SelectMode.SelectRead), Is.False);

        time.Advance(TimeSpan.FromSeconds(1));
        using Socket second = await Wait.ForAsync(daemon.AcceptAsync(), "the second attempt");
        await stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(Task.WhenAll(attempts)));
    }
}
