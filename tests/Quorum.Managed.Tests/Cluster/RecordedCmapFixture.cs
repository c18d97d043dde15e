using Quorum.Managed.Protocol;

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

    // An edit is KEY=VALUE, or a KEY to delete.
    private protected async Task<ClusterConfiguration> ReadAsync(string recording, params string[] edits)
    {
        _cmap.Show(recording);
        foreach (string edit in edits)
        {
            if (edit.Split('=') is [var key, var text])
            {
                bool isNumber = uint.TryParse(text, null, out uint number) && $"{number}" == text;
                _cmap.Set(key, isNumber ? CmapValue.Of(number) : CmapValue.Of(text));
            }
            else
            {
                _cmap.Hide(edit);
            }
        }

        return await _reader.ReadAsync(_connection, default);
    }
}
