using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>
/// Calls of GetQuorateAsync that wait together share an answer. Each test begins while a first call is in flight.
/// Interleaving.Tests has the races and the timeouts.
/// </summary>
public sealed class SharedAnswerTests : QuorumConnectionFixture
{
    private QuorumConnection _connection = null!;
    private RawPeer _peer = null!;
    private Task<bool> _first = null!;

    [SetUp]
    public async Task SendFirstCall()
    {
        (_connection, _peer) = await ConnectAsync();
        _first = Ask();
        ReadQuestion();
    }

    [TearDown]
    public void CloseConnection() => _connection.Dispose();

    [Test]
    public async Task Calls_that_wait_together_cost_the_daemon_one_request([Values] bool quorate)
    {
        Task<bool[]> crowd = AskTogether(1000);
        await AnswerFirstAsync(!quorate);
        Answer(quorate);
        Assert.That(await Wait.ForAsync(crowd), Has.All.EqualTo(quorate));
        Assert.That(_peer.HasRequest, Is.False);
    }

    [Test]
    public async Task Call_never_takes_the_answer_to_a_request_that_was_sent_before_it_began()
    {
        Task<bool[]> early = AskTogether(3);
        await AnswerFirstAsync(true);
        ReadQuestion();
        Task<bool[]> late = AskTogether(3);
        _peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(early), Has.All.True);
        Answer(false);
        Assert.That(await Wait.ForAsync(late), Has.All.False);
    }

    [Test]
    public async Task Cancelled_call_that_would_share_the_answer_ends_alone()
    {
        using CancellationTokenSource cancel = new();
        Task<bool> sent = Ask();
        Task<bool> cancelled = Ask(cancel.Token);
        Task<bool> last = Ask();
        await AnswerFirstAsync(false);
        ReadQuestion();
        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(cancelled));
        _peer.Respond(RawPeer.QuorateResponse(true));
        Assert.That(await Wait.ForAsync(Task.WhenAll(sent, last)), Has.All.True);
    }

    [Test]
    public async Task Cancelled_call_whose_request_was_sent_ends_alone_and_the_others_ask_again()
    {
        using CancellationTokenSource cancel = new();
        Task<bool> cancelled = Ask(cancel.Token);
        Task<bool[]> others = AskTogether(3);
        await AnswerFirstAsync(false);
        ReadQuestion();
        await cancel.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(cancelled));
        _peer.Respond(RawPeer.QuorateResponse(false));
        Answer(true);
        Assert.That(await Wait.ForAsync(others), Has.All.True);
    }

    [Test]
    public async Task Refused_call_ends_alone_and_the_others_ask_again()
    {
        Task<bool> refused = Ask();
        Task<bool[]> others = AskTogether(3);
        await AnswerFirstAsync(false);
        ReadQuestion();
        _peer.Respond(RawPeer.Response(QuorumResponseIds.GetQuorate, 32, (int)CorosyncError.TryAgain));
        await Assert.ThrowsAsync<QuorumRefusedException>(() => Wait.ForAsync(refused));
        Answer(true);
        Assert.That(await Wait.ForAsync(others), Has.All.True);
    }

    [Test]
    public async Task Call_does_not_overtake_another_request_to_share_an_answer()
    {
        Task<bool> before = Ask();
        Task between = _connection.TrackStopAsync().AsTask();
        Task<bool> after = Ask();
        await AnswerFirstAsync(true);
        Answer(true);
        Assert.That(RequestHeader.Read(_peer.ReadRequest()).Id, Is.EqualTo(QuorumRequestIds.TrackStop));
        _peer.Respond(RawPeer.Response(TrackStopRequest.ResponseId, 24, (int)CorosyncError.Ok));
        Answer(false);
        await Wait.ForAsync(between);
        Assert.That(await Wait.ForAsync(Task.WhenAll(before, after)), Is.EqualTo((bool[])[true, false]));
    }

    [Test]
    public async Task Each_blocking_call_reaches_the_daemon()
    {
        Task<bool[]> blocking =
            Task.WhenAll(OwnThread.Run(_connection.GetQuorate), OwnThread.Run(_connection.GetQuorate));
        await AnswerFirstAsync(true);
        Answer(true);
        Answer(false);
        Assert.That(await Wait.ForAsync(blocking), Is.EquivalentTo((bool[])[true, false]));
    }

    private Task<bool> Ask(CancellationToken cancellationToken = default) =>
        _connection.GetQuorateAsync(cancellationToken).AsTask();

    private Task<bool[]> AskTogether(int calls) => Task.WhenAll(Enumerable.Range(0, calls).Select(_ => Ask()));

    private async Task AnswerFirstAsync(bool quorate)
    {
        _peer.Respond(RawPeer.QuorateResponse(quorate));
        Assert.That(await Wait.ForAsync(_first), Is.EqualTo(quorate));
    }

    private void Answer(bool quorate)
    {
        ReadQuestion();
        _peer.Respond(RawPeer.QuorateResponse(quorate));
    }

    private void ReadQuestion() =>
        Assert.That(RequestHeader.Read(_peer.ReadRequest()).Id, Is.EqualTo(QuorumRequestIds.GetQuorate));
}
