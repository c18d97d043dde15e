using Quorum.Managed;

namespace Samples.TestProject;

// The leader's work under test: writes invoices with its term's fencing token, but only while this process leads.
public sealed class Invoices(ILeaderElection election)
{
    private static readonly TimeSpan LongestStep = TimeSpan.FromMilliseconds(100);

    public ulong LastToken { get; private set; }

    public Task RunAsync(CancellationToken stop) => election.RunWhileLeaderAsync(WriteAsync, cancellationToken: stop);

    private async Task WriteAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            await term.WaitForTimeAsync(LongestStep);
            LastToken = term.FencingToken;
            await Task.Delay(TimeSpan.FromMilliseconds(10), lost);
        }
    }
}
