namespace Quorum.Managed.Cli;

// The pause before the next start: none after a long run, and twice the last one after a short run. A command that fails
// at once, or a quorum that comes and goes, would keep the node busy otherwise.
internal sealed class RestartPause
{
    private static readonly TimeSpan ShortRun = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    private Moment _startedAt;
    private TimeSpan _pause;

    public bool HasStarted { get; private set; }

    public TimeSpan Length => _pause;

    public Moment NotBefore { get; private set; }

    public void OnStart(Moment now)
    {
        HasStarted = true;
        _startedAt = now;
    }

    public void OnLost(Moment now)
    {
        _pause = now - _startedAt >= ShortRun ? TimeSpan.Zero
            : _pause * 2 < Shortest ? Shortest
            : _pause * 2 > Longest ? Longest
            : _pause * 2;
        NotBefore = now + _pause;
    }
}
