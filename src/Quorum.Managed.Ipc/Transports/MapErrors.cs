using System.Net.Sockets;

namespace Quorum.Managed.Ipc;

// The errors that can occur with the files and sockets that the daemon made for a connection.
internal static class MapErrors
{
    private const string MountWritable =
        "A libqb as old as the daemon's makes these sockets beside its setup socket, and the client makes its own "
        + "there: mount the directory of the setup socket, writable, or set qb_ipc_type: shm in the "
        + "section system of corosync.conf.";

    // The name leads outside the shared-memory directory, or to something that this process must not trust.
    public static IpcException NotTrusted(string name, string reason, string? remedy = null) => new(
        IpcStage.Map,
        Errno.EBADMSG,
        $"The daemon named the file '{name}', but {reason}. The name was not followed.",
        remedy ?? "corosync does not name such files: find out which process listens there (ss -xlp).")
    {
        IsUntrusted = true,
    };

    public static IpcException TooShort(string path, long length, long needed) => new(
        IpcStage.Map,
        Errno.EBADMSG,
        string.Create(
            Invariant.Numbers,
            $"The shared-memory file {path} has {length} bytes where at least {needed} are needed."),
        "Another program shortened the file, or the directory is not the daemon's /dev/shm. "
            + "Make a new connection, and find out which other program writes there.");

    public static IpcException MalformedRing(string path, string problem) =>
        new(IpcStage.Map, Errno.EBADMSG, $"The ring header {path} has {problem}.");

    // The shared-memory directory of the options cannot be opened, so none of the daemon's files can.
    public static IpcException CannotOpenDirectory(string directory, int errno)
    {
        string problem = errno switch
        {
            Errno.EMFILE => "cannot be opened: the limit of open files is reached",
            Errno.ENOENT => "does not exist here",
            Errno.ENOTDIR => "is not a directory",
            Errno.EACCES => "cannot be entered: permission denied",
            _ => string.Create(Invariant.Numbers, $"cannot be opened: errno {errno}"),
        };
        return new IpcException(
            IpcStage.Map,
            errno,
            $"The shared-memory directory {directory} {problem}.",
            errno == Errno.EMFILE
                ? IpcErrors.RaiseFileLimit
                : $"Set {IpcOptionNames.SharedMemoryDirectory} to the path at which the host's /dev/shm is mounted "
                    + "here (docker run -v /dev/shm:/run/host-shm: /run/host-shm).");
    }

    public static IpcException CannotOpenFile(string path, string directory, int errno, Exception? cause)
    {
        (string problem, string? remedy) = errno switch
        {
            Errno.EROFS => (
                "cannot be written to: it is mounted read-only here.",
                "A client writes its requests into shared memory: mount the host's /dev/shm read-write "
                    + "(docker run -v /dev/shm:/dev/shm without :ro; Kubernetes: no readOnly). "
                    + "A read-only root file system (--read-only) does no harm."),
            Errno.ENOENT => (
                "does not exist here.",
                "This process may not see the daemon's /dev/shm: share the host's /dev/shm with this container "
                    + "(docker run -v /dev/shm:/dev/shm, or --ipc=host), or set "
                    + $"{IpcOptionNames.SharedMemoryDirectory} to the path where it is mounted (now {directory})."),
            Errno.EACCES or Errno.EPERM => (
                "cannot be opened: permission denied.",
                "The file should belong to the uid that the daemon saw for this process. If it is root's, corosync "
                    + "may lack the capability CAP_CHOWN. Otherwise check user namespaces and security modules."),
            Errno.EMFILE or Errno.ENFILE => (
                "cannot be opened: the limit of open files is reached.", IpcErrors.RaiseFileLimitFor(errno)),
            _ => (
                "cannot be mapped: "
                    + (cause?.Message ?? string.Create(Invariant.Numbers, $"errno {errno}")),
                (string?)null),
        };
        return new IpcException(
            IpcStage.Map, errno, $"The daemon's shared-memory file {path} {problem}", remedy, cause);
    }

    // files: whether the sockets are files rather than abstract addresses.
    public static IpcException CannotOpenSocket(IpcAddress address, string name, bool files, SocketException cause)
    {
        int errno = Errno.Of(cause);
        if (errno is Errno.EACCES or Errno.EPERM && !files)
        {
            return ConnectErrors.Blocked(IpcStage.Map, address, cause);
        }

        (string problem, string? remedy) = errno switch
        {
            Errno.EADDRINUSE => (
                $"The datagram sockets for {address} could not be set up: another socket has their name.",
                "Try again: the daemon chooses a new name for each connection."),
            Errno.EMFILE or Errno.ENFILE => (
                $"The datagram sockets for {address} could not be opened: the limit of open files is reached.",
                IpcErrors.RaiseFileLimitFor(errno)),
            _ when files => (
                $"The datagram sockets {name} for {address} could not be set up: {cause.Message}", MountWritable),
            Errno.ECONNREFUSED => (
                $"The daemon at {address} uses the socket transport, but nobody listens at its abstract address "
                    + $"'{name}-request' in this network namespace.",
                "The datagram sockets of this transport always have abstract addresses. These belong to the daemon's "
                    + "network namespace, even when the daemon itself is reached by a path: "
                    + "share the network namespace (docker run --network=host), "
                    + "or set qb_ipc_type: shm in the section system of corosync.conf."),
            _ => ($"The datagram sockets for {address} could not be set up: {cause.Message}", (string?)null),
        };
        return new IpcException(IpcStage.Map, errno, problem, remedy, cause);
    }

    // libqb up to 1.0.3 puts its socket files next to its setup socket, where a container may not see them.
    public static void ThrowIfNoSocketFile(int errno, string path)
    {
        if (errno != 0)
        {
            throw new IpcException(
                IpcStage.Map,
                errno,
                Invariant.Text(
                    $"The daemon's datagram socket {path} cannot be used here (errno {errno})."),
                MountWritable);
        }
    }

    public static IpcException ImpossibleSocketName(string name) =>
        new(IpcStage.Map, Errno.EBADMSG, $"The daemon named a socket '{name}', which is empty or too long.");
}
