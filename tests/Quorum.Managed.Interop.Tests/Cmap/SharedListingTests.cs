using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>Listings on a connection to a real daemon that other callers use at the same time.</summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
public sealed class SharedListingTests(ClusterIpc ipc) : CorosyncFixture
{
    // Over shared memory, this many requests with a name go round the whole request ring.
    private const int Calls = 500;

    private static readonly string[] Prefixes = ["runtime.config.totem.", "nodelist.", "quorum."];

    private CorosyncCluster _cluster = null!;

    [OneTimeSetUp]
    public async Task StartCluster() => _cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc });

    [OneTimeTearDown]
    public async Task StopCluster()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Listing_with_readings_behind_it_has_the_keys_of_its_prefix([Values] bool async)
    {
        using CmapConnection cmap = Connect();
        string[] expected = List(cmap, Prefixes[0]);

        await _cluster.PauseAsync(1);
        Task<string[]> listing =
            async ? ListAsync(cmap, Prefixes[0]) : OwnThread.RunUntilAsleep(() => List(cmap, Prefixes[0]));
        Task readings = Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => cmap.GetAsync("totem.version").AsTask()));
        await _cluster.ContinueAsync(1);

        await readings;
        Assert.That(await listing, Is.Not.Empty.And.EqualTo(expected));
    }

    [Test]
    public async Task Listings_that_begin_together_each_have_the_keys_of_their_prefix()
    {
        using CmapConnection cmap = Connect();
        string[] prefixes = [.. Enumerable.Range(0, Calls).Select(static i => Prefixes[i % Prefixes.Length])];
        Dictionary<string, string[]> expected = Prefixes.ToDictionary(
            static prefix => prefix, prefix => List(cmap, prefix), StringComparer.Ordinal);

        await _cluster.PauseAsync(1);
        Task<string[][]> listings = Task.WhenAll(prefixes.Select(prefix => ListAsync(cmap, prefix)));
        await _cluster.ContinueAsync(1);

        Assert.That(await listings, Is.EqualTo(prefixes.Select(prefix => expected[prefix])));
    }

    // The daemon refuses to switch the map while the connection has an iterator.
    [Test]
    public async Task Listing_that_is_cancelled_among_others_disturbs_none_and_leaves_no_iterator()
    {
        using CmapConnection cmap = Connect();
        string[] expected = List(cmap, Prefixes[0]);
        using CancellationTokenSource stop = new();

        await _cluster.PauseAsync(1);
        Task sent = ListAsync(cmap, Prefixes[1], stop.Token);
        Task<string[]> kept = ListAsync(cmap, Prefixes[0]);
        Task unsent = ListAsync(cmap, Prefixes[1], stop.Token);
        Task<string[]> other = ListAsync(cmap, Prefixes[2]);
        await stop.CancelAsync();
        await Task.WhenAll(sent, unsent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _cluster.ContinueAsync(1);

        Assert.That(sent.IsCanceled && unsent.IsCanceled);
        Assert.That(await kept, Is.EqualTo(expected));
        Assert.That(await other, Is.EqualTo(List(cmap, Prefixes[2])));
        await Assert.DoesNotThrowAsync(async () => await cmap.SwitchToAsync(CmapMap.Statistics, CallMode.Blocking));
    }

    private static string[] List(CmapConnection cmap, string prefix) =>
        [.. cmap.ListKeys(prefix).Select(static key => key.Name)];

    private static async Task<string[]> ListAsync(
        CmapConnection cmap, string prefix, CancellationToken cancellationToken = default) =>
        await cmap.ListKeysAsync(prefix, cancellationToken).Select(static key => key.Name)
            .ToArrayAsync(cancellationToken);

    private CmapConnection Connect() =>
        _cluster.Node(1).Network.Run(() => CmapConnection.Connect(PatientOptions.Local));
}
