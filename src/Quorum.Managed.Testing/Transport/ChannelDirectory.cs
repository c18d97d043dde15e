using System.ComponentModel;
using System.IO.MemoryMappedFiles;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed.Testing;

// The directory of one connection in /dev/shm, with its files. The client owns them, as it owns those of the real
// daemon. The memory of a file is allocated when the file is created. So a full /dev/shm causes an error at that time,
// and not a SIGBUS later. If a client shortens its files afterwards, that kills this process: see
// QuorumSimulatorOptions.
//
// The client may rename its directory and put a link in its place. So once the client owns the directory, this class
// creates and changes nothing by a path through it, and removes nothing through a link.
internal sealed unsafe class ChannelDirectory(string directoryPath, PeerCredentials client, string serviceName)
{
    private const string Root = "/dev/shm";
    private const string NameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const UnixFileMode FileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnMode = FileMode | UnixFileMode.UserExecute;
    private const UnixFileMode ClientMode =
        OwnMode | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;

    private readonly List<string> _files = new(6);
    private readonly ReleaseSteps _unmapping = new();

    // The addresses of the connection's datagram sockets begin with this path.
    public string SocketPrefix => $"{directoryPath}/qb-{serviceName}";

    // Creates a directory that still belongs to the server. The process ids of server and client and the descriptor of
    // the setup socket are in the path, as in the real daemon's.
    public static ChannelDirectory Create(PeerCredentials owner, long descriptor, string service)
    {
        while (true)
        {
            // The name need not be secret, because creating the directory fails if the name is taken. So Random is
            // enough. RandomNumberGenerator would need OpenSSL.
            string random = new(Random.Shared.GetItems<char>(NameCharacters, 6));
            string path = $"{Root}/qb-{Environment.ProcessId}-{owner.ProcessId}-{descriptor}-{random}";
            int error = FileCalls.Mkdir(path, (int)OwnMode);
            if (error != Errno.EEXIST)
            {
                ThrowIf(error);
                return new ChannelDirectory(path, owner, service);
            }
        }
    }

    // The path of a file. The names of a ring's two files begin with it.
    public string PathOf(string channel) => $"{directoryPath}/qb-{channel}-{serviceName}";

    // Gives the directory to the client, after its files were made.
    public void GiveToClient()
    {
        File.SetUnixFileMode(directoryPath, ClientMode); // The umask takes away bits of the mode at creation.
        ThrowIf(FileCalls.Chown(directoryPath, client.UserId, client.GroupId));
    }

    // Creates a file of zeros, gives it to the client, and returns its mapped memory. Unmap ends the mapping.
    public byte* CreateFile(string path, long bytes)
    {
        _files.Add(path);
        using FileStream file = new(path, new FileStreamOptions
        {
            Mode = System.IO.FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
            PreallocationSize = bytes,
        });
        file.SetLength(bytes);
        File.SetUnixFileMode(file.SafeFileHandle, FileMode);
        ThrowIf(FileCalls.Fchown(file.SafeFileHandle, client.UserId, client.GroupId));
        using MemoryMappedFile mapped = MemoryMappedFile.CreateFromFile(
            file,
            mapName: null,
            capacity: 0,
            MemoryMappedFileAccess.ReadWrite,
            HandleInheritability.None,
            leaveOpen: true);
        return _unmapping.Add(mapped.CreateViewAccessor(0, bytes, MemoryMappedFileAccess.ReadWrite));
    }

    public void Unmap() => _ = _unmapping.Run();

    // Removes the server's own files, and then the directory if it is empty. The client owns the directory, and may
    // have put other files there.
    public void Remove()
    {
        Unmap();
        _ = FileCalls.OpenDirectory(parent: null, Root, out SafeFileHandle root);
        using (root)
        {
            // Does not open a link.
            int error = FileCalls.OpenDirectory(root, Path.GetFileName(directoryPath), out SafeFileHandle directory);
            using (directory)
            {
                for (int i = 0; i < _files.Count && error == 0; i++)
                {
                    _ = FileCalls.Unlink(directory, Path.GetFileName(_files[i]));
                }
            }

            _ = error == 0 ? FileCalls.Rmdir(root, Path.GetFileName(directoryPath)) : error;
        }
    }

    private static void ThrowIf(int errno)
    {
        if (errno != 0)
        {
            throw new Win32Exception(errno);
        }
    }
}
