using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>How the failures to find and to reach a daemon show.</summary>
[NonParallelizable]
public sealed class FindingErrorTests : ErrorTableFixture
{
    [TearDown]
    public void ClearVariable() => Environment.SetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable, null);

    [Row("The environment variable QUORUM_ENDPOINT: …")]
    public void Variable_malformed()
    {
        Environment.SetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable, "tcp:1.2.3.4");
        Expect(() => QuorumConnection.Connect(), "QUORUM_ENDPOINT", "tcp:1.2.3.4");
    }

    [Row("Nobody listens at the abstract address … in this network namespace.")]
    public async Task Not_running_abstract()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        await cluster.StopAsync(1);
        Expect(() => ConnectTo(cluster.Node(1)), "'quorum'", "systemctl status corosync", "--network=host");
    }

    [Row("There is no socket at ….")]
    public async Task Not_running_path()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { FileSystemSockets = true });
        string path = cluster.Node(1).Root + "/tmp/quorum";
        await cluster.StopAsync(1);
        Expect(() => ConnectTo(path), path, "systemctl status corosync", "force-filesystem-sockets", "PrivateTmp=no");
    }

    [Row("Nobody listens at the socket …: it was left behind by a daemon that died.")]
    public async Task Stale_path()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { FileSystemSockets = true });
        string path = cluster.Node(1).Root + "/tmp/quorum";
        await cluster.KillAsync(1);
        // The kernel closes the listening socket with the last thread of the daemon. Until then it accepts a client,
        // and drops that client later.
        Wait.Until(
            () => Assert.Throws<QuorumConnectException>(() => ConnectTo(path))!.Stage == IpcStage.Connect,
            "the end of the listening socket",
            Patience);
        Expect(() => ConnectTo(path), path, "left behind");
    }

    [Row("The socket … cannot be reached: permission denied.")]
    public void Path_not_accessible()
    {
        DirectoryInfo closed = Directory.CreateTempSubdirectory("quorum-closed-");
        string path = closed.FullName + "/quorum";
        Expect(() => OtherUser.Run(Nobody, Nobody, [], () => ConnectTo(path)), path, "permission denied");
        closed.Delete();
    }

    [Row("The socket … belongs to a process of uid …, which is neither root nor this process's uid.")]
    public void Planted_path()
    {
        using PlantedSocket planted = new();
        Expect(() => ConnectTo(planted.Path), planted.Path, "uid 65534", "AdditionalTrustedUids");
    }

    [Row("The abstract address … belongs to a process of uid …, which is neither root nor this process's uid.")]
    public void Planted_abstract()
    {
        using RawDaemon planted = OtherUser.Run(Nobody, Nobody, [], static () => new RawDaemon());
        Expect(() => ConnectTo(planted), planted.Name, "uid 65534", "ss -xlp");
    }

    [Row("Nobody listens at the abstract address … in this network namespace.")]
    public void Network_namespace_other()
    {
        // The network namespace of this process has no daemon: the nodes of a cluster have namespaces of their own.
        Expect(
            () => QuorumConnection.Connect(Usual), "network namespace", "--network=host", "force-filesystem-sockets");
    }

    [Row(
        "The daemon at … uses the socket transport, but nobody listens at its abstract address … "
            + "in this network namespace.")]
    public async Task Network_namespace_other_and_socket_transport()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { FileSystemSockets = true, Ipc = ClusterIpc.Socket });
        string path = cluster.Node(1).Root + "/tmp/quorum";
        Expect(() => ConnectTo(path), "socket transport", "--network=host", "qb_ipc_type: shm");
        Assert.That(() => ConnectTo(path), Throws.Exception.With.Property("IsTransient").False);
    }

    [Row("Could not find out whether the daemon at … has model V1.")]
    public void Only_the_socket_of_quorum()
    {
        using RawOldDaemon daemon = new(is2x: false);
        File.Delete(Path.Join(Path.GetDirectoryName(daemon.Path), "cmap"));
        OldDaemonProbe.Forget();
        Expect(() => ConnectTo(daemon.Path), "Make the service cmap reachable");
    }

    [Row("No socket could be opened for …: this process has reached its limit of open files.")]
    public void Descriptor_limit()
    {
        using RawDaemon daemon = new();
        QuorumConnectionOptions options = Usual with { Endpoint = QuorumEndpoint.Abstract(daemon.Name) };
        // The first connect of a process opens descriptors for other things too, so it must come before.
        QuorumConnectionOptions first = options with { ConnectTimeout = TimeSpan.FromMilliseconds(1) };
        Assert.Throws<QuorumConnectException>(() => QuorumConnection.Connect(first));
        QuorumConnectException? failure = null;
        OtherUser.RunWithoutFreeDescriptors(() =>
        {
            try
            {
                QuorumConnection.Connect(options).Dispose();
            }
            catch (QuorumConnectException e)
            {
                failure = e;
            }
        });
        Assert.That(failure, Is.Not.Null);
        Expect(() => throw failure!, "limit of open files", "ulimit -n");
    }
}
