using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

/// <summary>The simulator accepts only values that a client can read.</summary>
public sealed class KeyLengthTests
{
    [TestCase(CmapValueType.Text, 16384)]
    [TestCase(CmapValueType.Binary, 16385)]
    public async Task Longest_value_is_read_and_a_longer_one_is_refused(CmapValueType type, int longest)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using CmapConnection cmap = CmapConnection.Connect(new()
        {
            Endpoint = QuorumEndpoint.Parse(simulator.Endpoint),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        });

        simulator.SetKey("test.key", ValueOf(longest));

        Assert.That(await cmap.GetAsync("test.key"), Is.EqualTo(ValueOf(longest)));
        Assert.That(() => simulator.SetKey("test.key", ValueOf(longest + 1)), Throws.ArgumentException);

        CmapValue ValueOf(int length) => CmapValue.FromBytes(type, [.. Enumerable.Repeat((byte)'x', length)]);
    }
}
