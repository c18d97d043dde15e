using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

// Each key takes a request, so corosync can accept a new corosync.conf in the middle of a reading.
public sealed class AcceptedReloadTests
{
    private RecordedCmap _cmap = null!;
    private CmapConnection _connection = null!;

    [SetUp]
    public async Task ConnectAsync()
    {
        _cmap = new RecordedCmap();
        _connection = await CmapConnection.ConnectAsync(_cmap.Options);
    }

    [TearDown]
    public void End()
    {
        _connection.Dispose();
        _cmap.Dispose();
    }

    // The arguments are the node ids in the order of each file. The reload comes before each request in turn.
    [Test]
    public async Task Reload_in_the_middle_of_a_reading_gives_the_old_file_or_the_new_one(
        [Values("123 312", "123 132", "123 213", "213 13", "13 213", "123 124")] string files,
        [Values("Votes", "Names", "All")] string detail,
        [Values] bool hasReadBefore)
    {
        (string before, string after) = (files.Split(' ')[0], files.Split(' ')[1]);
        Load(after);
        string newFile = await ReadAsync(NewReader());
        Load(before);
        string oldFile = await ReadAsync(NewReader());
        for (int requests = 0; !_cmap.IsReloadDue; requests++)
        {
            ConfigurationReader reader = NewReader();
            Load(before);
            if (hasReadBefore)
            {
                _ = await ReadAsync(reader);
            }

            _cmap.ChangeAfter(requests, () => Load(after));

            Assert.That(await ReadAsync(reader), Is.AnyOf(oldFile, newFile), $"request {requests}");
        }

        ConfigurationReader NewReader() => new(Enum.Parse<ConfigurationDetail>(detail));
    }

    [TestCase("three")]
    [TestCase("four")]
    [TestCase("three-refused")]
    [TestCase("three-refused-without-node3")]
    public async Task Configuration_that_stays_the_same_is_read_only_once(string recording)
    {
        ConfigurationReader reader = new(ConfigurationDetail.All);
        _cmap.Show("three");
        _ = await ReadAsync(reader);
        _cmap.Show(recording);
        _ = await ReadAsync(reader);
        int before = _cmap.Readings;

        _ = await ReadAsync(reader);

        Assert.That(_cmap.Readings - before, Is.EqualTo(1));
    }

    [Test]
    public async Task First_reading_and_a_change_cost_one_more_reading_each()
    {
        ConfigurationReader reader = new(ConfigurationDetail.All);
        _cmap.Show("three");
        _ = await ReadAsync(reader);
        Assert.That(_cmap.Readings, Is.EqualTo(2));

        _cmap.Show("four");
        _ = await ReadAsync(reader);
        Assert.That(_cmap.Readings, Is.EqualTo(4));
    }

    // A reload deletes this node's position, and the keys of each node or link that the new file lacks.
    [Test]
    public async Task No_listing_stands_at_a_key_that_a_reload_can_delete(
        [Values("three", "device", "three-refused", "three-refused-without-node3")] string recording,
        [Values("Votes", "Names", "All")] string detail)
    {
        _cmap.Show(recording);

        _ = await ReadAsync(new(Enum.Parse<ConfigurationDetail>(detail)));

        Assert.That(_cmap.Held, Has.None.Match(@"^(nodelist|quorum|totem)\."));
    }

    [TestCase("Votes", 20)]
    [TestCase("Names", 25)]
    public async Task Reading_of_three_nodes_takes_few_requests(string detail, int most)
    {
        ConfigurationReader reader = new(Enum.Parse<ConfigurationDetail>(detail));
        _cmap.Show("three");
        _ = await ReadAsync(reader);
        int before = _cmap.Requests;

        _ = await ReadAsync(reader);

        Assert.That(_cmap.Requests - before, Is.AtMost(most));
    }

    // As node 1 shows such a file. The token timeout grows with the number of nodes.
    private void Load(string ids)
    {
        _cmap.Show("two");
        _cmap.Set("nodelist.local_node_pos", CmapValue.Of((uint)ids.IndexOf('1', StringComparison.Ordinal)));
        _cmap.Set("runtime.config.totem.token", CmapValue.Of(ids.Length == 2 ? 3000u : 3650u));
        _cmap.Set("runtime.config.totem.consensus", CmapValue.Of(ids.Length == 2 ? 3600u : 4380u));
        foreach ((int position, char id) in ids.Index())
        {
            _cmap.Set($"nodelist.node.{position}.name", CmapValue.Of($"node{id}"));
            _cmap.Set($"nodelist.node.{position}.nodeid", CmapValue.Of((uint)(id - '0')));
            _cmap.Set($"nodelist.node.{position}.ring0_addr", CmapValue.Of($"10.77.0.{id}"));
        }
    }

    private async Task<string> ReadAsync(ConfigurationReader reader)
    {
        ClusterConfiguration read = await reader.ReadAsync(_connection, default);
        IEnumerable<string> nodes = read.Nodes.OrderBy(static node => node.Key)
            .Select(static node => $"{node.Key} {node.Value.Name} {string.Join(' ', node.Value.Addresses ?? [])}");
        return $"{string.Join(", ", nodes)}; this node {read.LocalNode}; hash {read.Hash}";
    }
}
