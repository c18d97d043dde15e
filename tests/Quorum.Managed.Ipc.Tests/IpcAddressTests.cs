using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Ipc.Tests;

public sealed class IpcAddressTests
{
    [Test]
    public void Daemon_at_an_abstract_name_of_107_bytes_is_reached()
    {
        using RawDaemon daemon = new($"quorum-test-{Guid.NewGuid():N}".PadRight(107, 'x'));
        IpcAddress address = IpcAddress.Abstract(daemon.Name);
        (IpcConnection connection, RawPeer _) = daemon.Connect(
            () => IpcConnection.Connect(new() { Addresses = [address], ConnectTimeout = Wait.Bound }),
            static peer => peer.AcceptSharedMemory());
        using (connection)
        {
            Assert.That(connection.BoundAddress, Is.EqualTo(address));
        }
    }

    [Test]
    public void Abstract_name_longer_than_107_bytes_is_refused() =>
        Assert.Throws<ArgumentException>(() => IpcAddress.Abstract(new string('x', 108)));

    [Test]
    public void Abstract_name_with_a_nul_is_refused() =>
        Assert.Throws<ArgumentException>(() => IpcAddress.Abstract("a\0b"));

    [Test]
    public void Relative_path_is_refused() => Assert.Throws<ArgumentException>(() => IpcAddress.Path("relative"));
}
