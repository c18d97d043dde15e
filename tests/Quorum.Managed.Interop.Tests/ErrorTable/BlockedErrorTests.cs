using System.ComponentModel;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// How a security module shows. A seccomp filter stands in for SELinux, which makes connect(2) fail with EACCES.
/// </summary>
[NonParallelizable]
public sealed partial class BlockedErrorTests : ErrorTableFixture
{
    private const string Blocked = "A security module or a sandbox does not let this process connect to";

    private string _directory = null!;

    private static bool IsX64 => RuntimeInformation.ProcessArchitecture == Architecture.X64;

    private static uint ConnectCall => IsX64 ? 42u : 203u;

    private static uint BindCall => IsX64 ? 49u : 200u;

    private static uint StatxCall => IsX64 ? 332u : 291u;

    [SetUp]
    public void MakeDirectory()
    {
        _directory = Directory.CreateTempSubdirectory("quorum-blocked-").FullName;
        OtherUser.ChangeMode(_directory, 0b111_101_101);
    }

    [TearDown]
    public void RemoveDirectory() => Directory.Delete(_directory, recursive: true);

    [Row(Blocked + " …")]
    public void Abstract_address()
    {
        using RawDaemon daemon = new();
        Expect(
            () => Refusing(ConnectCall, Errno.EACCES, () => ConnectTo(daemon)),
            "SELinux",
            "--security-opt label=disable",
            "Do not add :z");
    }

    [Test]
    public void Every_service_names_the_security_module_and_nothing_else(
        [Values("quorum", "votequorum", "cmap", "cfg", "cpg")] string service,
        [Values(Errno.EACCES, Errno.EPERM)] int errno)
    {
        using RawDaemon daemon = new();
        QuorumEndpoint endpoint = QuorumEndpoint.Abstract(daemon.Name);
        QuorumConnectException error = Assert.Throws<QuorumConnectException>(() => Refusing<CorosyncConnection>(
            ConnectCall,
            errno,
            () => service switch
            {
                "quorum" => QuorumConnection.Connect(new() { Endpoint = endpoint }),
                "votequorum" => VoteQuorumConnection.Connect(new() { Endpoint = endpoint }),
                "cmap" => CmapConnection.Connect(new() { Endpoint = endpoint }),
                "cfg" => CfgConnection.Connect(new() { Endpoint = endpoint }),
                _ => CpgConnection.Connect(new() { Endpoint = endpoint }),
            }))!;
        AssertBlocked(error);
        Assert.That(error.IsTransient, Is.False);
    }

    [Test]
    public void List_of_addresses_does_not_say_that_no_daemon_was_found()
    {
        using RawDaemon daemon = new();
        IpcConnectionOptions options = new()
        {
            Addresses = [IpcAddress.Abstract(daemon.Name), IpcAddress.Path(_directory + "/quorum")],
        };
        AssertBlocked(Assert.Throws<IpcException>(
            () => Refusing(ConnectCall, Errno.EACCES, () => IpcConnection.Connect(options)))!);
    }

    [Test]
    public void Socket_file_that_this_process_may_write_names_the_security_module()
    {
        using RawDaemon daemon = new(_directory + "/quorum");
        AssertBlocked(Assert.Throws<QuorumConnectException>(
            () => Refusing(ConnectCall, Errno.EACCES, () => ConnectTo(daemon.Name)))!);
    }

    [Test]
    public async Task Datagram_socket_names_the_security_module()
    {
        await using QuorumSimulator simulator =
            QuorumSimulator.Start(new() { Transport = Protocol.IpcConnectionType.Socket });
        QuorumConnectionOptions options = Usual with { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) };
        AssertBlocked(Assert.Throws<QuorumConnectException>(
            () => Refusing(BindCall, Errno.EACCES, () => QuorumConnection.Connect(options)))!);
    }

    [Test]
    public void Permission_of_a_file_is_not_blamed_on_a_security_module(
        [Values("", "/quorum")] string closed, [Values] bool isFirst)
    {
        using RawDaemon daemon = new(_directory + "/quorum");
        OtherUser.ChangeMode(_directory + closed, 0b111_000_000);
        IpcAddress[] addresses = [IpcAddress.Path(daemon.Name), IpcAddress.Abstract(_directory)];
        IpcConnectionOptions options = new() { Addresses = isFirst ? addresses : [addresses[1], addresses[0]] };
        IpcException error = Assert.Throws<IpcException>(
            () => OtherUser.Run(Nobody, Nobody, [], () => IpcConnection.Connect(options)))!;
        Assert.That(error.Remedy, Does.StartWith("Check the permissions").And.Not.Contain("SELinux"));
    }

    // Another user's listener could name root's files, and a client that is root would write into them.
    [Test]
    public void Root_that_cannot_see_the_owner_of_a_file_refuses_the_files_of_another_users_listener()
    {
        using RawDaemon daemon = OtherUser.Run(Nobody, Nobody, [], static () => new RawDaemon());
        IpcException error = Assert.Throws<IpcException>(() => ConnectWithoutStatx(daemon).Dispose())!;
        Assert.That(error.Message, Does.Contain("a seccomp filter hides its owner"));
    }

    [Test]
    public void Root_that_cannot_see_the_owner_of_a_file_accepts_the_files_of_roots_listener()
    {
        using RawDaemon daemon = new();
        using IpcConnection connection = ConnectWithoutStatx(daemon);
        Assert.That(connection.Peer.UserId, Is.Zero);
    }

    // Nothing else shows who has made a datagram socket, so another user could be sending the answers.
    [Test]
    public void Socket_file_whose_owner_cannot_be_seen_is_refused()
    {
        using RawDaemon daemon = new(_directory + "/quorum");
        IpcException error = Assert.Throws<IpcException>(() => ConnectWithoutStatx(daemon, peer =>
        {
            RawDatagrams made = peer.CreateSockets(socketDirectory: _directory);
            peer.Send(RawPeer.Acceptance(0, 65536, made.ControlPath, made.BaseName, ""));
        }).Dispose())!;
        Assert.That(error.Message, Does.Contain("a seccomp filter hides its owner"));
    }

    private static IpcConnection ConnectWithoutStatx(RawDaemon daemon, Action<RawPeer>? answer = null)
    {
        IpcConnectionOptions options = new()
        {
            Addresses = [daemon.Name[0] == '/' ? IpcAddress.Path(daemon.Name) : IpcAddress.Abstract(daemon.Name)],
            AdditionalTrustedUids = [Nobody],
            ConnectTimeout = Wait.Bound,
        };
        (IpcConnection connection, _) = daemon.Connect(
            () => Refusing(StatxCall, Errno.EPERM, () => IpcConnection.Connect(options)),
            answer ?? (static peer => peer.AcceptSharedMemory()));
        return connection;
    }

    private static void AssertBlocked(Exception error) => Assert.That(
        error.Message, Does.StartWith(Blocked).And.Contain("SELinux").And.EndWith("seccomp filter of this process."));

    // Runs a function on a thread of its own, on which one system call fails. The filter ends with the thread.
    private static unsafe T Refusing<T>(uint call, int errno, Func<T> function) => OwnThread.Run(() =>
    {
        // Four of struct sock_filter: load the call's number; if it is this call, return the error; otherwise allow.
        const uint ReturnErrno = 0x50000;
        const uint Allow = 0x7FFF0000;
        uint* filter = stackalloc uint[] { 0x20, 0, 0x01000015, call, 0x06, ReturnErrno | (uint)errno, 0x06, Allow };
        nint* program = stackalloc nint[] { 4, (nint)filter };

        // PR_SET_SECCOMP with SECCOMP_MODE_FILTER, which root may use.
        return Prctl(22, 2, (nint)program, 0, 0) == 0 ? function() : throw new Win32Exception();
    }).GetAwaiter().GetResult();

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int Prctl(int option, nint second, nint third, nint fourth, nint fifth);
}
