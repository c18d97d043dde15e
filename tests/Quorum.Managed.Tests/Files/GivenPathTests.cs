using System.Net.Sockets;

namespace Quorum.Managed.Tests;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class GivenPathTests
{
    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-path-").FullName;

    private string Given => Path.Combine(_folder, "given");

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void Socket_without_a_listener_is_removed([Values] bool isRelative)
    {
        using Socket socket = Bind();
        GivenPath.RemoveAbandonedSocket(isRelative ? Path.GetRelativePath(Environment.CurrentDirectory, Given) : Given);
        Assert.That(Path.Exists(Given), Is.False);
    }

    [Test]
    public void Socket_with_a_listener_stays()
    {
        using Socket socket = Bind();
        socket.Listen();
        GivenPath.RemoveAbandonedSocket(Given);
        Assert.That(Path.Exists(Given), Is.True);
    }

    [Test]
    public void Regular_file_stays()
    {
        File.WriteAllText(Given, "data");
        GivenPath.RemoveAbandonedSocket(Given);
        Assert.That(File.ReadAllText(Given), Is.EqualTo("data"));
    }

    private Socket Bind()
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(Given));
        return socket;
    }
}
