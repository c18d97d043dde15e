namespace Quorum.Managed.Tests.Connections;

public sealed class FailuresTests
{
    // Otherwise a daemon that hangs would cause a snapshot and a line in the log for each attempt.
    [Test]
    public void Timeouts_of_one_service_are_one_failure_whatever_became_of_their_requests()
    {
        const string NotSent = " The request was not sent; 2 other calls were waiting on this connection before it.";
        Assert.That(Failures.AreSame(TimedOut("quorum", ""), TimedOut("quorum", NotSent)));
        Assert.That(Failures.AreSame(TimedOut("cmap", NotSent), TimedOut("quorum", NotSent)), Is.False);

        static string TimedOut(string service, string request) =>
            $"The daemon at abstract:{service} did not answer within 0.5 s.{request} It may be stopped.";
    }
}
