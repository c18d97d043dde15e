using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// Real containers of an ordinary user on a node: the row "rootless" of docs/containers.md. corosync lets in uid 1000,
/// who is root inside such a container, and nobody else.
/// </summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "It tests what is around the client, not the daemon.")]
public sealed class RootlessPodmanTests(ClusterIpc ipc) : CorosyncFixture
{
    private static readonly string[] Host = ["--network=host", "-v", "/dev/shm:/dev/shm"];

    private CorosyncCluster _cluster = null!;
    private Podman _podman = null!;

    // Over sockets, corosync cannot prove that it is root.
    private string[] Trust => ipc == ClusterIpc.Socket ? ["--trust-uid", "65534"] : [];

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        _cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc, Uids = [1000] });
        _podman = await Podman.CreateAsync(_cluster.Node(1), rootless: true);
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        if (_podman is not null)
        {
            await _podman.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Root_of_the_container_is_let_in_as_the_user_who_runs_it([Values] PodmanImage image)
    {
        CommandResult result = await _podman.RunAsync(
            [.. Host, .. await _podman.ImageAsync(image), "status", "--json", "--timeout", "1m", .. Trust]);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        Assert.That(QuorumCli.Parse(result.Output).GetProperty("state").GetString(), Is.EqualTo("quorate"));
    }

    [Test]
    public async Task No_privilege_and_a_read_only_root_are_enough()
    {
        CommandResult result = await _podman.RunAsync(
        [
            .. Host, "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", "--security-opt=no-new-privileges",
            Podman.Image, "check", .. Trust,
        ]);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
    }

    [Test]
    public async Task Another_user_of_the_container_is_told_the_uid_that_the_host_sees()
    {
        CommandResult refused = await _podman.RunAsync([.. Host, "--user", "1000:1000", Podman.Image, "check"]);
        Assert.That(refused.ExitCode, Is.EqualTo(2));
        Assert.That(refused.Error, Does.Contain("uid: 100999"));
    }

    // The container's user namespace is one inside another, and does not tell whether root has a uid in it.
    [Test]
    public async Task With_the_users_own_uid_kept_the_overflow_uid_has_to_be_admitted()
    {
        string[] kept = [.. Host, "--userns=keep-id", Podman.Image, "check"];
        CommandResult refused = await _podman.RunAsync(kept);
        Assert.That(refused.ExitCode, Is.EqualTo(2));
        Assert.That(refused.Error, Does.Contain("--trust-uid").And.Contain("keep-id"));
        CommandResult admitted = await _podman.RunAsync([.. kept, "--trust-uid", "65534"]);
        Assert.That(admitted.ExitCode, Is.Zero, admitted.Output + admitted.Error);
    }
}
