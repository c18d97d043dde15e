using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>Input that is far too large is refused with a short message.</summary>
public sealed class HugeInputTests
{
    private static readonly string Huge = new('x', 1_000_000);

    private static readonly Dictionary<string, Action> Uses = new(StringComparer.Ordinal)
    {
        ["endpoint"] = static () => QuorumEndpoint.Parse(Huge),
        ["abstract endpoint"] = static () => QuorumEndpoint.Parse("abstract:" + Huge),
        ["relative path"] = static () => QuorumEndpoint.Parse("unix:" + Huge),
        ["election"] = static () => _ = new LeaderElection(Huge),
        ["script"] = static () => SimulationScript.Parse(Huge),
        ["step"] = static () => SimulationScript.Parse("at 1s leave " + Huge[100..]),
        ["quorum section"] = static () => SimulatedQuorum.Parse(Huge),
    };

    [TestCaseSource(nameof(Names))]
    public void Message_repeats_only_the_beginning_of_the_input(string name) => Assert.That(
        Assert.Catch(() => Uses[name]())!.Message, Does.Contain("xxx...").And.Length.LessThan(1000));

    [Test]
    public void Simulated_cluster_names_its_limit() => Assert.That(
        static () => new SimulatedCluster(int.MaxValue), Throws.ArgumentException.With.Message.Contains("1 to 384"));

    private static string[] Names() => [.. Uses.Keys];
}
