using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

/// <summary>The daemon learns who the client is, and the client accepts the files of a daemon that it trusts.</summary>
public sealed class CredentialsTests : RawDaemonFixture
{
    private const uint User = 12345;
    private const uint Group = 12346;

    [Test]
    public void Daemon_learns_the_sender_even_if_it_asks_only_after_the_request_was_sent()
    {
        using SetupSocket setup = SetupSocket.TryConnect(IpcAddress.Abstract(Daemon.Name))!;
        RawPeer peer = Daemon.Accept(readRequest: false);

        setup.SendRequest(new ConnectRequest(65536));

        Assert.That(peer.ReadSenderOfConnectRequest().ProcessId, Is.EqualTo(Environment.ProcessId));
    }

    // Otherwise the user who has started the program would own the connection's files, and could forge answers.
    [Test]
    public void Setuid_program_connects_as_its_owner()
    {
        Requirement.Check(Rights.WhyNoOtherUser, Assert.Ignore, Assert.Fail);
        using SetupSocket setup = OtherUser.Run(User, Group, [], Send, realUid: 54321);

        Assert.That(
            Daemon.Accept(readRequest: false).ReadSenderOfConnectRequest(),
            Is.EqualTo((Environment.ProcessId, User, Group)));

        SetupSocket Send()
        {
            SetupSocket socket = SetupSocket.TryConnect(IpcAddress.Abstract(Daemon.Name))!;
            socket.SendRequest(new ConnectRequest(65536));
            return socket;
        }
    }

    [Test]
    public async Task Refused_setgid_program_is_told_to_allow_the_group_that_the_daemon_sees()
    {
        Requirement.Check(Rights.WhyNoOtherUser, Assert.Ignore, Assert.Fail);
        Task<IpcConnection> connecting = Task.Run(
            () => OtherUser.Run(User, Group, [], () => IpcConnection.Connect(Options), realGid: 54321));
        RawPeer peer = Daemon.Accept(readRequest: false);
        int seen = peer.ReadSenderOfConnectRequest().GroupId;

        peer.Send(RawPeer.Refusal(-Errno.EACCES));

        IpcException error = (await Assert.ThrowsAsync<IpcException>(() => Wait.ForAsync(connecting)))!;
        Assert.That(error.Message, Does.Contain($"gid: {seen} and uidgid.gid.{seen};"));
    }

    [Test]
    public void Trusted_daemon_of_another_user_may_keep_the_files_of_a_connection()
    {
        Requirement.Check(Rights.WhyNoOtherUser, Assert.Ignore, Assert.Fail);
        using RawDaemon daemon = OtherUser.Run(User, Group, [], static () => new RawDaemon());
        IpcConnectionOptions options = Options with
        {
            Addresses = [IpcAddress.Abstract(daemon.Name)],
            AdditionalTrustedUids = [User],
        };

        using IpcConnection connection = daemon.Connect(
            () => IpcConnection.Connect(options),
            static peer => OtherUser.Run(User, Group, [], () => peer.AcceptSharedMemory())).Client;

        Assert.That(connection.Peer.UserId, Is.EqualTo(User));
    }
}
