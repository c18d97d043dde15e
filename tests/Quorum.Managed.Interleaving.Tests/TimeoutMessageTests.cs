using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interleavings;
using Quorum.Managed.Ipc.Interleavings.Requests.Real;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Interleaving.Tests;

// On the schedule's clock, a call with a limit of 1 s waits behind others. The daemon takes 0.3 s for each answer.
[TestFixture(true)]
[TestFixture(false)]
public sealed class TimeoutMessageTests(bool blocks)
{
    [TestCase(0, 0, "did not answer within 1 s. It may be stopped")]
    [TestCase(1, 0, "did not answer within 1 s. The request was not sent; 1 other call was waiting")]
    [TestCase(9, 1, "did not answer within 1 s. The request was not sent; 9 other calls were waiting")]
    [TestCase(9, 3, "was answering other calls. The request was not sent; 9 other calls were waiting")]
    [TestCase(3, 3, "was answering other calls. The request was sent late; 3 other calls were waiting")]
    public void A_timeout_says_what_happened(int callsAhead, int answers, string words)
    {
        InterleavingException failure = Assert.Throws<InterleavingException>(
            () => CrowdScenarios.CallBehind(callsAhead, answers, blocks))!;

        Assert.That(failure.InnerException, Is.TypeOf<IpcException>().With.Message.Contains(words));
        Assert.That(((IpcException)failure.InnerException!).Error, Is.EqualTo(CorosyncError.TryAgain));
    }
}
