using System.Threading.Tasks.Sources;

namespace Quorum.Managed.Ipc.Interleavings.Requests.Real;

// Awaited calls that share answers. Each call sends a byte of its own, which the daemon repeats. So no two answers are
// equal, and an answer names its request.
internal sealed class SharingScenarios
{
    private static readonly TimeSpan Long = Timeout.InfiniteTimeSpan;

    private readonly PlayedTransport _transport = new();
    private readonly RequestChannel _channel;
    private byte _lastId;
    private int _callers;
    private int _sharedAnswers;

    private SharingScenarios() => _channel = new(_transport, new ConnectionLifetime(_transport), 64);

    // Calls begin at any moment of the others' requests. Returns how many have taken another call's answer.
    public static int Fresh(int seed)
    {
        SharingScenarios calls = new();
        calls.Run(seed, Call, Call, Call, Call, () => RequestScenarios.Run(calls._channel, [0], new byte[1]));
        return calls._sharedAnswers;

        void Call()
        {
            Schedule.Current.HoldsThreadsUp = seed % 2 == 0;
            for (int i = 0; i < 3; i++)
            {
                _ = calls.Finish(calls.Begin(Long));
            }
        }
    }

    // A thread's call takes no answer from before the thread's previous request, even if that one still waits.
    public static void Order(int seed)
    {
        SharingScenarios calls = new();
        calls.Run(seed, Call, Call, Call);

        void Call()
        {
            Begun before = calls.Begin(Long);
            byte id = ++calls._lastId;
            ValueTask<int> other =
                RequestScenarios.Start(calls._channel, [id], new byte[1], RequestScenarios.Terms(Long));
            int answerAfter = calls.Finish(calls.Begin(Long));
            Expect.That(other.IsCompleted && other.Result == 1, "a call has ended before an earlier one");
            int place = calls._transport.Sent.IndexOf(id);
            Expect.That(calls.Finish(before) < place && place < answerAfter, "a thread's requests have changed order");
        }
    }

    // Some calls time out or are cancelled, before or after their request was sent. The others get an answer.
    public static void Failures(int seed)
    {
        SharingScenarios calls = new();
        CancellationTokenSource source = new();
        calls.Run(seed, GiveUp, GiveUp, Call, Call, () =>
        {
            Schedule.Pause(Schedule.Next(12));
            source.Cancel();
        });

        void Call()
        {
            _ = calls.Finish(calls.Begin(Long));
            _ = calls.Finish(calls.Begin(Long));
        }

        void GiveUp()
        {
            for (int i = 0; i < 2; i++)
            {
                Begun call = calls.Begin(TimeSpan.FromMilliseconds(1 + Schedule.Next(8)), source.Token);
                try
                {
                    _ = calls.Finish(call);
                }
                catch (OperationCanceledException)
                {
                    Expect.That(source.IsCancelled, "nobody has cancelled");
                }
                catch (IpcException e) when (e.Errno == Errno.ETIMEDOUT)
                {
                    Expect.That(call.Deadline.IsPast, "a call has timed out early");
                }
            }
        }
    }

    // The shared request is answered after the timeout of one of its calls. That call times out, even if the busy pool
    // sees the answer first, and the calls before and behind it succeed.
    public static void OwnTimeout(int seed)
    {
        SharingScenarios calls = new();
        Schedule.Run(seed, () =>
        {
            Begun first = calls.Begin(Long);
            Begun sent = calls.Begin(Long);
            Begun hasty = calls.Begin(TimeSpan.FromSeconds(1));
            Begun last = calls.Begin(Long);
            calls._transport.Answer(() => calls._transport.Answered == 0);
            _ = Schedule.Until(() => calls._transport.Sent.Count == 2);
            Schedule.Pause(100);
            Schedule.Current.IsPoolBusy = seed % 2 == 0;
            Schedule.Pause(2000);
            calls._transport.Answer(() => calls._transport.Answered == 1);
            Schedule.Current.IsPoolBusy = false;
            calls._transport.Answer(() => !last.Result.IsCompleted);
            Expect.That(hasty.Result.IsFaulted, "a call has taken an answer that came after its timeout");
            _ = (calls.Finish(first), calls.Finish(sent), calls.Finish(last));
        });
    }

    private void Run(int seed, params Action[] callers)
    {
        _callers = callers.Length;
        Schedule.Run(seed, [.. callers.Select(caller => caller + (() => _callers--)), Answer]);

        void Answer() => _transport.Answer(() => _callers > 0);
    }

    private Begun Begin(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        (byte id, int sentBefore) = (++_lastId, _transport.Sent.Count);
        RequestLimits limits = RequestScenarios.Terms(timeout, cancellationToken);
        Question question = RequestPool<Question>.Get();
        question.Prepare(1, 1)[0] = id;
        question.SetRequest(1, limits);
        _channel.Start(question);
        return new(id, sentBefore, limits.Deadline, new ValueTask<byte>(question, question.Version));
    }

    // Checks the rule of sharing. Returns the place of the answered request among all that were sent.
    private int Finish(Begun call)
    {
        _ = Schedule.Until(() => call.Result.IsCompleted);
        byte answer = call.Result.Result;
        int place = _transport.Sent.IndexOf(answer);
        Expect.That(place >= call.SentBefore, "a call has taken the answer to a request from before it began");
        _sharedAnswers += answer == call.Id ? 0 : 1;
        return place;
    }

    private sealed record Begun(byte Id, int SentBefore, Deadline Deadline, ValueTask<byte> Result);

    private sealed class Question : SharedExchange, IValueTaskSource<byte>
    {
        protected override bool IsAnswerOk => true;

        byte IValueTaskSource<byte>.GetResult(short token)
        {
            try
            {
                GetResult(token);
                return Answer.Span[0];
            }
            finally
            {
                RequestPool<Question>.Return(this);
            }
        }
    }
}
