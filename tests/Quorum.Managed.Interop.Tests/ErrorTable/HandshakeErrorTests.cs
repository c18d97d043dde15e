using System.Text;
using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>How a refusal by the daemon, or a malformed answer to the handshake, shows.</summary>
[NonParallelizable]
public sealed class HandshakeErrorTests : ErrorTableFixture
{
    [Row("The daemon at … is still starting and does not take connections yet.")]
    public void Starting() => ExpectRaw(
        TimeSpan.FromSeconds(2), peer => peer.Send(RawPeer.Refusal(-Errno.EAGAIN)), "still starting");

    [Row("The daemon at … refused this process: permission denied.")]
    public async Task Uid_refused()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync();
        Expect(() => ConnectAsNobody(cluster.Node(1), []), "uid and gid", "uidgid");
    }

    [Row("The daemon at … refused this process: permission denied.")]
    public async Task Group_supplementary_only()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync();
        Expect(() => ConnectAsNobody(cluster.Node(1), [0]), "supplementary groups do not count");
    }

    [Row("The daemon at … has no room for another connection's files in its /dev/shm.")]
    public async Task Shared_memory_full()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { PrivateSharedMemory = true, SharedMemorySize = "32m" });
        // The daemon may still release files of earlier connections, and make room again.
        Wait.Until(
            () =>
            {
                Fill(cluster.Node(1).Root + "/dev/shm/filler");
                QuorumConnectException e =
                    Assert.Throws<QuorumConnectException>(() => ConnectTo(cluster.Node(1)))!;
                return e.Stage == IpcStage.Authenticate;
            },
            "a daemon without room in its shared memory",
            Patience);
        Expect(() => ConnectTo(cluster.Node(1)), "no room", "--shm-size", "MaxMessageSize", "errors.md#a-full-devshm");
    }

    [Test]
    public async Task Advice_for_full_shared_memory_lists_only_the_files_of_a_dead_daemon()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { PrivateSharedMemory = true });
        CorosyncNode node = cluster.Node(1);
        QuorumConnectionOptions options = Usual with { SharedMemoryDirectory = node.Root + "/dev/shm" };
        int killed = node.Pid;
        await using (ConnectTo(node, options))
        {
            await cluster.KillAsync(1);
        }

        await Wait.UntilAsync(() => !Directory.Exists($"/proc/{killed}"), "the end of the daemon");
        string left = (await node.RunAsync("sh", "-c", "ls -d /dev/shm/qb-*")).Output;
        await cluster.StartNodeAsync(1);
        await using QuorumConnection living = ConnectTo(node, options);

        // The command must never list a file of a living daemon, whether corosync or Pacemaker. So it lists nothing
        // unless the reader is root and sees the kernel's threads, which a PID namespace and hidepid hide. The first
        // number in a name is the daemon's pid. A daemon in a container has another pid on the host, but it has its
        // files mapped.
        string page = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "errors.md"));
        string advice = page.Split("## A full /dev/shm")[1].Split("```bash")[1].Split("```")[0];

        bool isHost = (await node.RunAsync("cat", "/proc/2/comm")).Output is "kthreadd\n";
        Assert.That(left, Does.Contain($"/qb-{killed}-"));
        Assert.That(await ListAsync(), Is.EquivalentTo((isHost ? left : "").Split('\n')));

        // As in a container, which has a process 2 of its own.
        Assert.That(await ListAsync("unshare", "--pid", "--fork", "--mount-proc", "timeout", "1h"), Is.All.Empty);

        CommandResult removed = await node.RunAsync("sh", "-c", $"for left in $({advice}); do rm -r $left; done");
        Assert.That(removed.ExitCode, Is.Zero, removed.ToString());
        Assert.That(await ListAsync(), Is.All.Empty);
        Assert.That(living.GetQuorate());

        async Task<string[]> ListAsync(params string[] wrapper) =>
            (await node.RunAsync([.. wrapper, "sh", "-c", advice])).Output.Split('\n');
    }

    [Row("The daemon at … has no /dev/shm, where a connection's files would be.")]
    public void Shared_memory_missing() => ExpectRaw(
        peer => peer.Send(RawPeer.Refusal(-Errno.ENOENT)), "has no /dev/shm", "mount -t tmpfs");

    [Row("The daemon at … cannot make a connection's files: its /dev/shm is read-only.")]
    public void Shared_memory_read_only_for_daemon() => ExpectRaw(
        peer => peer.Send(RawPeer.Refusal(-Errno.EROFS)), "its /dev/shm is read-only");

    [Row("The daemon at … has reached its limit of open files.")]
    public void Descriptor_limit_of_daemon() => ExpectRaw(
        peer => peer.Send(RawPeer.Refusal(-Errno.EMFILE)), "reached its limit of open files");

    [Row("The daemon at … offers connections of the type …, which are not supported.")]
    public void Type_posix_queues() => ExpectRaw(
        peer => peer.Send(RawPeer.Acceptance(2, 65536, "a", "b", "c")), "POSIX message queue", "qb_ipc_type");

    [Row("The daemon at … offers connections of the type …, which are not supported.")]
    public void Type_sysv_queues() => ExpectRaw(
        peer => peer.Send(RawPeer.Acceptance(3, 65536, "a", "b", "c")), "System V message queue", "qb_ipc_type");

    [Row("The handshake with … failed: …")]
    public void Daemon_32_bit() => ExpectRaw(
        peer =>
        {
            byte[] answer = RawPeer.Refusal(0);
            BitConverter.TryWriteBytes(answer.AsSpan(24), 1);
            for (int i = 0; i < 3; i++)
            {
                Encoding.ASCII.GetBytes("/dev/shm/qb-1-2-3-abcdef/qb-x-quorum", answer.AsSpan(36 + i * 4096));
            }

            peer.Send(answer);
        },
        "32-bit");

    [Row("The handshake with … failed: …")]
    public void Not_a_daemon() => ExpectRaw(
        peer =>
        {
            byte[] noise = new byte[RawPeer.AnswerBytes];
            Array.Fill(noise, (byte)'x');
            peer.Send(noise);
        },
        "handshake",
        "really listen there");

    [Row("The daemon at … did not answer the handshake within … s.")]
    public async Task Daemon_hung_connect()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        await cluster.PauseAsync(1);
        QuorumConnectionOptions options = Usual with { ConnectTimeout = TimeSpan.FromMilliseconds(300) };
        Expect(() => ConnectTo(cluster.Node(1), options), "did not answer the handshake within 0.3 s");
    }

    // Appends to a file until there is no room for one more page.
    private static void Fill(string path)
    {
        using FileStream filler = new(path, FileMode.Append);
        byte[] page = new byte[4096];
        Assert.Throws<IOException>(() =>
        {
            while (true)
            {
                filler.Write(page);
                filler.Flush();
            }
        });
    }

    private static QuorumConnection ConnectAsNobody(CorosyncNode node, IReadOnlyList<uint> groups) =>
        node.Network.Run(() => OtherUser.Run(Nobody, Nobody, groups, () => QuorumConnection.Connect(Usual)));
}
