using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed.Ipc;

// Decides which users are trusted. Any user may listen at an abstract address while the daemon does not run, and any
// user who may write to a directory can place a socket there. A listener is therefore trusted only when it runs as
// root, as this process's effective user, or as a uid that the caller admits. protocol-docs/handshake.md, "Whom to
// believe".
internal static class TrustedPeer
{
    // Inside a user namespace, every user without a uid there appears as this uid.
    public const uint OverflowUid = 65534;

    // The effective uid of this process in its user namespace. It is read each time, because a process can change it.
    public static uint OwnUid => Libc.Geteuid();

    public static bool IsTrusted(IpcAddress address, uint uid, IReadOnlyList<uint> additional) =>
        IsRoot(address, uid) || additional.Contains(uid) || uid == OwnUid;

    // Whether a listener that IsTrusted could still be any user of the host, even if this process has the same uid.
    // Such a listener must give the rings to this process's user, which only root and that user can do.
    public static bool NeedsProof(uint uid, IReadOnlyList<uint> additional) =>
        uid == OverflowUid && !additional.Contains(uid) && !UserNamespace.Current.MapsEveryUser;

    // Whether a listener with this uid can be treated as root. The overflow uid can be root only if root has no uid in
    // this namespace, and it then also stands for every other user without one. For a socket at a path that is not
    // enough: any user could have put the socket there long before.
    public static bool IsRoot(IpcAddress address, uint uid) =>
        uid == 0 || (uid == OverflowUid && !address.IsPath && UserNamespace.Current.HidesRoot);
}

// The uids of this process's user namespace, from /proc/self/uid_map. See user_namespaces(7).
internal sealed class UserNamespace
{
    private readonly List<(uint Inside, uint Outside, uint Count)> _ranges = [];

    private UserNamespace()
    {
    }

    // Read again each time, because the map can be written after the process has started.
    public static UserNamespace Current => Read("/proc/self/uid_map");

    // The gids of this process's user namespace, from /proc/self/gid_map.
    public static UserNamespace CurrentGroups => Read("/proc/self/gid_map");

    // Whether the map could be read.
    public bool IsKnown { get; private init; }

    // Whether it is certain that root of the outer namespace has no uid in this one. Root then appears as the overflow
    // uid.
    public bool HidesRoot => IsKnown && !_ranges.Exists(static range => range.Outside == 0 && range.Count > 0);

    // Whether it is certain that every user has a uid here. The overflow uid then stands for only one user.
    public bool MapsEveryUser => _ranges.Sum(static range => (long)range.Count) == uint.MaxValue;

    // Each line has the first uid inside, the first uid outside, and how many uids the range has.
    public static UserNamespace Parse(string map)
    {
        UserNamespace read = new() { IsKnown = true };
        foreach (string line in map.Split('\n'))
        {
            string[] parts = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (parts.Length == 0)
            {
                continue;
            }

            if (parts.Length != 3
                || !TryParse(parts[0], out uint inside)
                || !TryParse(parts[1], out uint outside)
                || !TryParse(parts[2], out uint count))
            {
                return new UserNamespace();
            }

            read._ranges.Add((inside, outside, count));
        }

        return read;
    }

    // The uid under which a process outside the namespace sees this uid. Null if that is unknown.
    public uint? Outside(uint uid)
    {
        foreach ((uint inside, uint outside, uint count) in _ranges)
        {
            if (uid >= inside && uid - inside < count)
            {
                return outside + (uid - inside);
            }
        }

        return null;
    }

    private static UserNamespace Read(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new UserNamespace();
        }
    }

    private static bool TryParse(string text, out uint value) =>
        uint.TryParse(text, NumberStyles.None, Invariant.Numbers, out value);
}

// Checks who owns a connection's files. The daemon gives the files to the uid that it saw for this process, or keeps
// them itself. Files of any other owner are refused.
internal sealed class FileOwners(IpcAddress address, PeerCredentials peer, IReadOnlyList<uint> additional)
{
    private const UnixFileMode WritableByOthers = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    private readonly uint _own = TrustedPeer.OwnUid;
    private readonly uint _peer = peer.UserId;
    private readonly bool _peerIsRoot = TrustedPeer.IsRoot(address, peer.UserId);

    public bool NeedsProof { get; init; } = TrustedPeer.NeedsProof(peer.UserId, additional);

    // Throws unless an open file is of this type and belongs to an allowed owner. Returns its mode.
    public int Check(SafeFileHandle file, FileType type, string path)
    {
        int errno = FileCalls.Status(file, out FileStatus status);
        if (NeedsProof && type == FileType.Regular && !(IsPrivate(file) && (errno != 0 || status.Owner == _own)))
        {
            throw MapErrors.NotTrusted(
                path,
                "it does not belong to this process's user alone, so the listener (uid 65534) may be any user",
                "corosync gives its files to the client: find out which process listens there (ss -xlp on the host). "
                    + $"If it is corosync, admit uid 65534 with {IpcOptionNames.TrustedUids}.");
        }

        if (errno != 0)
        {
            ProveOwner(file, type, path);
            return 0;
        }

        if (status.Type != type)
        {
            throw MapErrors.NotTrusted(path, type switch
            {
                FileType.Directory => "it is not a directory",
                FileType.Socket => "it is not a socket",
                _ => "it is not a regular file",
            });
        }

        bool isAllowed = status.Owner == _own
            || (status.Owner == _peer && (_peerIsRoot || additional.Contains(_peer)));
        return isAllowed ? status.Mode : throw MapErrors.NotTrusted(
            path,
            string.Create(
                Invariant.Numbers,
                $"it belongs to uid {status.Owner}, which is neither this process's uid nor that of a trusted daemon"),
            "Find out which process listens at the address.");
    }

    // Whether only this process's user can write to the file. The kernel is asked for the owner, because a stranger's
    // uid looks like this process's own if that is the overflow uid.
    private static bool IsPrivate(SafeFileHandle file) =>
        !OperatingSystem.IsWindows()
        && FileCalls.ActAsOwner(file) == 0
        && (File.GetUnixFileMode(file) & WritableByOthers) == UnixFileMode.None;

    // If a seccomp filter refuses statx, the owner cannot be read. This method then proves in another way that the
    // owner is allowed, or throws. It does not check a directory in shared memory, because the files in it are checked.
    //
    // .NET computes the read-only attribute from the owner, the mode and this process's effective uid. So if only the
    // owner may write to a file, the attribute says that this process may write to it exactly when this process's uid
    // is the owner. Root may write to every file, so if this process is root, the attribute proves nothing. The files
    // are then accepted only from a listener that runs as root or as this process's own user, because such a listener
    // can write to every file anyway. Files named by any other listener are refused.
    private void ProveOwner(SafeFileHandle file, FileType type, string path)
    {
        if (type == FileType.Directory)
        {
            return;
        }

        if (OperatingSystem.IsWindows()
            || type == FileType.Socket
            || (Environment.IsPrivilegedProcess && !_peerIsRoot && _peer != _own))
        {
            throw MapErrors.NotTrusted(path, "a seccomp filter hides its owner", "Allow the system call statx.");
        }

        if (Environment.IsPrivilegedProcess)
        {
            return;
        }

        if ((File.GetUnixFileMode(file) & WritableByOthers) != UnixFileMode.None)
        {
            throw MapErrors.NotTrusted(path, "other users than its owner may write to it");
        }

        if (File.GetAttributes(file).HasFlag(FileAttributes.ReadOnly))
        {
            throw MapErrors.NotTrusted(path, "it does not belong to this process's uid");
        }
    }
}
