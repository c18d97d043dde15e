namespace Quorum.Managed.Tests;

// Reads a recorded configuration, in which a test has changed some keys, as "quorum status" does.
public abstract class RecordedCmapFixture
{
    private RecordedCmap _cmap = null!;
    private CmapConnection _connection = null!;
    private ConfigurationReader _reader = null!;

    [SetUp]
    public async Task ConnectAsync()
    {
        _cmap = new RecordedCmap();
        _connection = await CmapConnection.ConnectAsync(_cmap.Options);
        _reader = new ConfigurationReader(ConfigurationDetail.All);
    }

    [TearDown]
    public void End()
    {
        _connection.Dispose();
        _cmap.Dispose();
    }

    private protected async Task<ClusterConfiguration> ReadAsync(string recording, params string[] edits)
    {
        _cmap.Show(recording);
        _cmap.Edit(edits);
        return await _reader.ReadAsync(_connection, default);
    }
}
