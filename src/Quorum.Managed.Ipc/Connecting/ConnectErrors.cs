using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc.Interop;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

// The errors that can occur while a connection is made. A message says what was tried and what happened; its remedy
// says what to do. docs/errors.md has the table.
internal static class ConnectErrors
{
    public const string UseLinuxOrFakes =
        "Run it in WSL 2 or on a Linux machine, or use the fakes of Quorum.Managed.Testing: "
        + "docs/compatibility.md#windows-and-macos.";

    private const string IsCorosyncRunning = "Is corosync running on this node (systemctl status corosync)?";

    // How the default endpoints of quorum simulate and of QuorumSimulator begin.
    private const string SimulatorName = "quorum-simulator";

    private const string StartTheSimulator =
        "This is a simulator's address. Start 'quorum simulate', and use an endpoint that it prints. If the simulator "
        + "is running, check that it has not stopped this node.";

    // As soon as that file exists, no native program reaches a corosync that was started without it, and Pacemaker's
    // neither.
    private const string ShareNetwork =
        "An abstract address belongs to a network namespace: in a container, share the host's network "
        + "(docker run --network=host), or enable filesystem sockets (/etc/libqb/force-filesystem-sockets; make that "
        + "file only while corosync and Pacemaker are stopped).";

    private const string EnableSocketFiles =
        "If it is: corosync makes socket files only with /etc/libqb/force-filesystem-sockets (make that file only "
        + "while corosync and Pacemaker are stopped), and on Debian its unit hides them unless it has PrivateTmp=no.";

    private const string MountTheDirectory =
        "corosync makes a new socket file at each start, and the mount of a file keeps the old one: "
        + "mount the directory of the socket instead, or restart this container.";

    private const string FindLeftFiles =
        "Daemons that were killed leave their files there. The manual says how to find them: "
        + "docs/errors.md#a-full-devshm.";

    public static IpcException CannotConnect(IpcAddress address, SocketException cause)
    {
        int errno = Errno.Of(cause);
        if (errno == Errno.ECONNREFUSED && address.IsPath)
        {
            return NobodyListens(address.Value, cause);
        }

        // An abstract address has no permissions, and those of a file never give EPERM.
        if (errno == Errno.EPERM || (errno == Errno.EACCES && !(address.IsPath && PermissionsMayDeny(address.Value))))
        {
            return Blocked(IpcStage.Connect, address, cause);
        }

        (string problem, string? remedy) = (errno, address.IsPath) switch
        {
            (Errno.ENOENT, true) => (
                $"There is no socket at {address.Value}.", IsCorosyncRunning + " " + EnableSocketFiles),
            (Errno.ECONNREFUSED, false) => (
                $"Nobody listens at the abstract address '{address.Value}' in this network namespace.",
                address.Value.StartsWith(SimulatorName, StringComparison.Ordinal)
                    ? StartTheSimulator
                    : IsCorosyncRunning + " " + ShareNetwork),
            (Errno.EACCES, _) => (
                $"The socket {address} cannot be reached: permission denied.",
                "Check the permissions of the socket and of the directories above it."),
            (Errno.EMFILE or Errno.ENFILE, _) => (
                $"No socket could be opened for {address}: {(errno == Errno.EMFILE ? "this process" : "the machine")} "
                    + "has reached its limit of open files.",
                IpcErrors.RaiseFileLimitFor(errno)),
            _ => ($"Connecting to {address} failed: {cause.Message}", (string?)null),
        };
        return new IpcException(IpcStage.Connect, errno, problem, remedy, cause);
    }

    // With :z, Podman and Docker relabel the host's /dev/shm, and other services of the node then cannot use it.
    public static IpcException Blocked(IpcStage stage, IpcAddress address, SocketException cause) => new(
        stage,
        Errno.Of(cause),
        $"A security module or a sandbox does not let this process connect to {address}: permission denied.",
        "With SELinux, run the container with --security-opt label=disable (Quadlet: SecurityLabelDisable=true). "
            + "Do not add :z or :Z to its mounts: that does not help, and breaks other services of the node. "
            + "Without SELinux, check the AppArmor profile and the seccomp filter of this process.",
        cause)
    {
        IsBlocked = true,
    };

    // Opening a socket always fails: with EACCES if this process may not write to it, and otherwise with ENXIO.
    private static bool PermissionsMayDeny(string path)
    {
        const int WriteOnlyNonBlocking = 0x801;
        int errno = FileCalls.Status(path, out FileStatus found);
        if (errno != 0 || found.Type != FileType.Socket)
        {
            return errno is not (Errno.ENOENT or Errno.ENOTDIR);
        }

        int descriptor = Libc.Open(path, WriteOnlyNonBlocking);
        bool isDenied = descriptor < 0 && Marshal.GetLastPInvokeError() == Errno.EACCES;
        using SafeFileHandle closed = new(descriptor, ownsHandle: true);
        return isDenied;
    }

    // A refused connection has several causes, each with its own remedy. The kind of file at the path shows which one
    // it is.
    private static IpcException NobodyListens(string path, SocketException cause)
    {
        int errno = FileCalls.Status(path, out FileStatus found);
        (string problem, string remedy, bool isMountingMistake) = found switch
        {
            _ when Directory.Exists(path) => (
                $"There is a directory at {path} instead of a socket.",
                "If corosync's socket should be there: Docker's -v makes a directory of a source that does not exist, "
                    + "and corosync cannot listen while a directory has its socket's name. Remove the container, "
                    + "remove the directory on the host (rmdir, which takes only an empty one), start corosync, and "
                    + "mount the directory in which the sockets are.",
                true),
            _ when errno != 0 => (
                $"Nobody listens at the socket {path}: it was left behind by a daemon that died, or mounted here "
                    + "and then replaced.",
                IsCorosyncRunning + " " + MountTheDirectory,
                false),
            { Type: not FileType.Socket } => (
                $"The file {path} is not a socket.", "Give the path of the daemon's socket.", false),
            { Links: 0 } => (
                $"The socket {path} was removed or replaced after it was mounted here.", MountTheDirectory, true),
            _ => (
                $"Nobody listens at the socket {path}: it was left behind by a daemon that died.",
                IsCorosyncRunning,
                false),
        };
        return new IpcException(IpcStage.Connect, Errno.ECONNREFUSED, problem, remedy, cause)
        {
            IsMountingMistake = isMountingMistake,
        };
    }

    // The listener is neither root nor this process's own user.
    public static IpcException NotTrusted(IpcAddress address, PeerCredentials peer) => new(
        IpcStage.Connect,
        Errno.EACCES,
        string.Create(
            Invariant.Numbers,
            $"The {(address.IsPath ? "socket" : "abstract address")} {address.Value} belongs to a process of uid "
                + $"{peer.UserId}, which is neither root nor this process's uid. The process is not trusted."),
        (peer.UserId == TrustedPeer.OverflowUid, address.IsPath) switch
        {
            (true, true) =>
                "Any user could have made this socket. If root appears as 65534 in this process's user namespace, "
                + $"admit that uid with {IpcOptionNames.TrustedUids}. "
                + "All users without a uid in the namespace are then trusted.",
            (true, false) =>
                "In this process's user namespace 65534 stands for every user without a uid, and root may be one of "
                + "them (podman --userns=keep-id). If corosync runs on this node (ss -xlp on the host), admit that "
                + $"uid with {IpcOptionNames.TrustedUids}. All users without a uid in the namespace are then trusted.",
            (_, true) =>
                "Any user could have made this socket. Give the address of the real daemon; if this is its address, "
                + "remove the socket. "
                + $"If the daemon really runs as that uid, admit it with {IpcOptionNames.TrustedUids}.",
            _ =>
                "While corosync does not run, any user in this network namespace can listen at its name: find out "
                + "which process does (ss -xlp), and end it if the name should be corosync's. "
                + $"If the daemon really runs as that uid, admit it with {IpcOptionNames.TrustedUids}.",
        })
    {
        IsUntrusted = true,
    };

    public static IpcException CannotProveRoot(IpcAddress address) => new(
        IpcStage.Map,
        Errno.EACCES,
        $"The daemon at {address} appears as uid 65534 and uses the socket transport, so it could be any user outside "
            + "this user namespace. The process is not trusted.",
        "Let corosync use shared memory (qb_ipc_type: shm), or admit that uid with "
            + $"{IpcOptionNames.TrustedUids}. All users without a uid in the namespace are then trusted.")
    {
        IsUntrusted = true,
    };

    // Combines the failures of all addresses into one exception. An untrusted listener matters most, then a security
    // module, and then the first address. If this process could not even try an address, a daemon may be there.
    public static IpcException NoDaemonFound(List<IpcException> failures)
    {
        IpcException? blocked = failures.Find(static failure => failure.IsBlocked);
        IpcException main = failures.Find(static failure => failure.IsUntrusted) ?? blocked ?? failures[0];
        if (failures.Count == 1 || main is { IsUntrusted: false, IsAbsent: false, IsMountingMistake: false })
        {
            return main;
        }

        if (blocked is not null)
        {
            return new IpcException(main.Stage, main.Errno, $"{blocked.Message} {main.Problem}", main.Remedy, main)
            {
                IsUntrusted = true,
            };
        }

        // A later address may be any file of that name, such as somebody's /tmp/quorum. So its remedy is only offered.
        IpcException? mistake = failures.Find(static failure => failure.IsMountingMistake);
        IpcException? denied = failures.Find(static failure => failure.Errno == Errno.EACCES);
        return new IpcException(
            IpcStage.Connect,
            main.Errno,
            "No daemon was found: " + string.Join(" ", failures.Select(failure => failure.Problem)),
            main.IsUntrusted ? main.Remedy
                : mistake is not null ? $"{mistake.Remedy} Otherwise: {IsCorosyncRunning}"
                : denied is not null ? $"{denied.Remedy} Otherwise: {IsCorosyncRunning} {ShareNetwork}"
                : IsCorosyncRunning + " " + ShareNetwork,
            main)
        {
            IsUntrusted = main.IsUntrusted,
            IsMountingMistake = mistake is not null,
        };
    }

    public static IpcException Refused(IpcAddress address, int errno, bool hasFixedSize = false)
    {
        (string problem, string? remedy) = errno switch
        {
            Errno.EACCES => (
                "refused this process: permission denied.",
                $"Usually its uid and gid, as the daemon sees them, are not allowed. {AllowTheUser()} If the user is "
                    + "allowed already, corosync may lack the capability CAP_DAC_OVERRIDE."),
            Errno.EAGAIN => (
                "is still starting and does not take connections yet.",
                "Try again, or give a longer connect timeout."),
            Errno.ENOSPC or Errno.ENOMEM => (
                "has no room for another connection's files in its /dev/shm.",
                "Enlarge it where the daemon runs (mount -o remount,size=; docker run --shm-size if corosync itself is "
                    + "in a container)"
                    + (hasFixedSize ? ". " : $", or ask for smaller rings ({IpcOptionNames.MaxMessageSize}). ")
                    + (errno == Errno.ENOMEM ? "The daemon may also have run out of memory. " : "")
                    + FindLeftFiles),
            Errno.ENOENT or Errno.ENOTDIR => (
                "has no /dev/shm, where a connection's files would be.",
                "Mount one where the daemon runs, if findmnt shows none there: mount -t tmpfs tmpfs /dev/shm."),
            Errno.EROFS => (
                "cannot make a connection's files: its /dev/shm is read-only.",
                "Mount it read-write where the daemon runs."),
            Errno.EMFILE => (
                "has reached its limit of open files.", "Close connections, or raise the daemon's limit."),
            _ => (
                string.Create(Invariant.Numbers, $"refused the connection with error {errno}."),
                (string?)null),
        };
        return new IpcException(IpcStage.Authenticate, errno, $"The daemon at {address} {problem}", remedy);
    }

    public static IpcException HandshakeTimedOut(IpcAddress address, TimeSpan time) => new(
        IpcStage.Authenticate,
        Errno.ETIMEDOUT,
        Invariant.Text(
            $"The daemon at {address} did not answer the handshake within {time.TotalSeconds:0.#######} s."),
        "It may be stopped or overloaded: look at its process and log.");

    public static IpcException HandshakeFailed(IpcAddress address, Exception cause) => new(
        IpcStage.Authenticate,
        cause switch
        {
            // If the daemon ends, this process sees EPIPE, ECONNRESET or the end of the stream. All three are reported
            // as ECONNRESET.
            SocketException socket => Errno.Of(socket) is Errno.EPIPE ? Errno.ECONNRESET : Errno.Of(socket),
            EndOfStreamException => Errno.ECONNRESET,
            _ => Errno.EBADMSG,
        },
        $"The handshake with {address} failed: {cause.Message}",
        cause is WireFormatException ? "Does corosync really listen there? It must be built for 64 bits." : null,
        cause);

    public static IpcException GoneWhileMapping(IpcException cause) => new(
        IpcStage.Map,
        Errno.ECONNRESET,
        "The daemon went away while its shared memory was being mapped.",
        IsCorosyncRunning,
        cause);

    public static IpcException UnsupportedType(IpcAddress address, IpcConnectionType type) => new(
        IpcStage.Map,
        Errno.ENOTSUP,
        $"The daemon at {address} offers connections of the type {NameOf(type)}, which are not supported.",
        "Set qb_ipc_type: shm (or socket) in the section system of corosync.conf.");

    public static IpcException NotLinux() => new(
        IpcStage.Connect,
        Errno.ENOTSUP,
        "This process does not run on Linux, so it cannot reach corosync or the simulator.",
        UseLinuxOrFakes);

    public static IpcException UnsupportedProcessor(Architecture processor) => new(
        IpcStage.Connect,
        Errno.ENOTSUP,
        $"This process runs on the processor {processor}, whose system calls this library does not know.",
        "Run it as a 64-bit process on x86-64, arm64, ppc64le, s390x, riscv64 or loongarch64.");

    private static string NameOf(IpcConnectionType type) => type switch
    {
        IpcConnectionType.PosixMessageQueue => "POSIX message queue",
        IpcConnectionType.SystemVMessageQueue => "System V message queue",
        _ => ((int)type).ToString(Invariant.Numbers),
    };

    // Returns commands, because people paste them. The key in cmap allows the user on this node at once. The file does
    // so from the next start of corosync. corosync-cfgtool -R would also read the file, but it makes all nodes of the
    // cluster reload their corosync.conf, including any edit that somebody has prepared there. The section has three
    // lines, because corosync does not start if a section is written on a single line. The user is a number, because a
    // container may have no /etc/passwd. It is the number outside of this process's user namespace, because that is
    // what the daemon sees. It sees the real group, even of a set-gid program.
    private static string AllowTheUser()
    {
        uint ownUid = TrustedPeer.OwnUid;
        uint ownGid = Libc.Getgid();
        uint uid = UserNamespace.Current.Outside(ownUid) ?? ownUid;
        uint gid = UserNamespace.CurrentGroups.Outside(ownGid) ?? ownGid;
        string inside = uid == ownUid && gid == ownGid ? string.Empty : string.Create(
            Invariant.Numbers,
            $" These are the ids outside of this process's user namespace; inside they are {ownUid} and {ownGid}.");
        return string.Create(
            Invariant.Numbers,
            $"Allow the user, as root where corosync runs: "
                + $"printf 'uidgid {{\\n  uid: {uid}\\n}}\\n' >/etc/corosync/uidgid.d/{uid} && "
                + $"corosync-cmapctl -s uidgid.uid.{uid} u8 1. "
                + $"Or its primary group, with gid: {gid} and uidgid.gid.{gid}; supplementary groups do not count."
                + $"{inside}");
    }
}
