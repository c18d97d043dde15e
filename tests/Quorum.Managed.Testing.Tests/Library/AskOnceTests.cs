using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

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
    public void Cmap_stays_to_blame_if_it_was_silent()
    {
        using IDisposable hang = Nodes[1].Inject(SimulatorFault.Hang());
        QuorumConnectionOptions options = At(1);
        Assert.CatchAsync<QuorumException>(
            () => AskAsync(options with { ConnectTimeout = TimeSpan.FromMilliseconds(100) }, wantsMembers: true));
        Assert.That(_blamed, Is.EqualTo((string[])["cmap", "cmap"]));
    }

    private async Task<QuorumConnection> AskAsync(QuorumConnectionOptions options, bool wantsMembers) =>
        (await Wait.ForAsync(SingleQuestion.AskOnceAsync(options, wantsMembers, _blamed.Add, default))).Connection;
}
