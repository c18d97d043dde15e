using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// How a program that asks once connects, and which service it would blame for a timeout.
public sealed class AskOnceTests : SimulatorFixture
{
    private List<string> _blamed = null!;

    [SetUp]
    public void Create() => _blamed = [];

    [TestCase(true, false, true, ExpectedResult = QuorumModel.V1)]
    [TestCase(false, false, true, ExpectedResult = QuorumModel.V0)]
    [TestCase(false, true, true, ExpectedResult = QuorumModel.V1)]
    [TestCase(false, false, false, ExpectedResult = QuorumModel.V1)]
    public async Task<QuorumModel> Model_V0_is_used_only_without_statistics_if_it_is_allowed_and_enough(
        bool hasStatistics, bool wantsMembers, bool allowsV0)
    {
        Refuses = (service, _) => service == "cmap" && !hasStatistics ? CorosyncError.NotSupported : null;
        QuorumConnectionOptions options = At(1);
        return (await AskAsync(options with { FallBackToV0 = allowsV0, AssumeModelV1 = true }, wantsMembers)).Model;
    }

    [Test]
    public async Task Quorum_service_is_to_blame_once_cmap_has_answered()
    {
        _ = await AskAsync(At(1), wantsMembers: true);
        Assert.That(_blamed, Is.EqualTo((string[])["cmap", "quorum", "quorum"]));
    }

    [Test]
    public async Task Cmap_stays_to_blame_if_it_was_silent()
    {
        using IDisposable hang = Nodes[1].Inject(SimulatorFault.Hang());
        QuorumConnectionOptions options = At(1);
        await Assert.CatchAsync<QuorumException>(
            () => AskAsync(options with { ConnectTimeout = TimeSpan.FromMilliseconds(100) }, wantsMembers: true));
        Assert.That(_blamed, Is.EqualTo((string[])["cmap", "cmap"]));
    }

    // Only a socket with corosync's name is suspected of being a corosync 2.x, which cmap is then asked about.
    [TestCase(true, false, 1)]
    [TestCase(false, true, 0)]
    [NonParallelizable]
    public async Task Version_is_not_asked_of_a_daemon_that_has_statistics_or_is_said_to_be_new(
        bool hasCmap, bool isSaidToBeNew, int connections)
    {
        OldDaemonProbe.Forget();
        DirectoryInfo folder = Directory.CreateTempSubdirectory("once");
        try
        {
            await using QuorumSimulator node = QuorumSimulator.Start(
                new() { Address = IpcAddress.Path(Path.Combine(folder.FullName, "quorum")), Outgoing = this });
            if (!hasCmap)
            {
                File.Delete(Path.Combine(folder.FullName, "cmap"));
            }

            int most = 0;
            Refuses = (_, _) =>
            {
                most = Math.Max(most, node.Cluster.Services.Single(static one => one.Name == "cmap").Sessions.Length);
                return null;
            };
            QuorumConnectionOptions options = PatientOptions.At(node.Endpoint);
            QuorumConnection asked = await AskAsync(options with { AssumeModelV1 = isSaidToBeNew }, wantsMembers: true);
            Assert.That((asked.Model, most), Is.EqualTo((QuorumModel.V1, connections)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<QuorumConnection> AskAsync(QuorumConnectionOptions options, bool wantsMembers) =>
        (await Wait.ForAsync(SingleQuestion.AskOnceAsync(options, wantsMembers, _blamed.Add, default))).Connection;
}
