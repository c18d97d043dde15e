using Quorum.Managed.Ipc;

namespace Quorum.Managed.Tests.Connections;

public sealed class FailuresTests
{
    // Otherwise a daemon that hangs would cause a snapshot and a line in the log for each attempt.
    [Test]
    public void Timeouts_of_one_service_are_one_failure_whatever_became_of_their_requests()
    {
        Assert.That(Failures.AreSame(TimedOut("quorum", true, 0), TimedOut("quorum", false, 2)));
        Assert.That(Failures.AreSame(TimedOut("cmap", false, 2), TimedOut("quorum", false, 2)), Is.False);

        static IpcException TimedOut(string service, bool isSent, int callsAhead) =>
            IpcErrors.RequestTimedOut(TimeSpan.FromSeconds(5), IpcAddress.Abstract(service), isSent, callsAhead);
    }
}
