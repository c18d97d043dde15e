namespace Quorum.Managed.Ipc.Interleavings.Requests.Real;

// Many callers of one connection: whose turn it is, and what the others cost a caller.
internal sealed class CrowdScenarios
{
    private static readonly TimeSpan Long = Timeout.InfiniteTimeSpan;

    private readonly PlayedTransport _transport = new();
    private readonly ConnectionLifetime _lifetime;
    private readonly RequestChannel _channel;
    private int _callers;

    private CrowdScenarios()
    {
        _lifetime = new(_transport);
        _channel = new(_transport, _lifetime, 64);
    }

    // Callers pile up while the daemon pauses for longer than any may be overtaken. The seed says which of them await.
    // Afterwards no caller that blocks is served before one that came earlier, or a second time before all others.
    public static void Turns(int seed)
    {
        CrowdScenarios crowd = new();
        byte[] ids = [0, 1, 2, 3, 4];
        crowd.Run(seed, pause: 300, [.. ids.Select(id => (Action)(() => Call(id)))]);
        List<byte> sent = crowd._transport.Sent;
        foreach (byte id in ids.Where(Blocks))
        {
            Expect.That(ids[..(id + 1)].Max(sent.IndexOf) == sent.IndexOf(id), $"seed {seed}: a caller was overtaken");
            Expect.That(ids.Max(sent.IndexOf) < sent.LastIndexOf(id), $"seed {seed}: a caller was served twice");
        }

        bool Blocks(byte id) => (seed >> id & 1) == 0;

        void Call(byte id)
        {
            Schedule.Pause(5 * id);
            crowd.Call(id, Blocks(id));
            crowd.Call(id, Blocks(id));
        }
    }

    // Two callers never pause between their calls. They overtake a third one only a limited number of times.
    public static void Loops(int seed)
    {
        CrowdScenarios crowd = new();
        bool isServed = false;
        crowd.Run(seed, pause: 0, () => Loop(1, blocks: true), () => Loop(2, blocks: seed % 2 == 0), () =>
        {
            Schedule.Pause(3);
            crowd.Call(3, blocks: seed % 4 < 2);
            isServed = true;
        });

        void Loop(byte id, bool blocks)
        {
            for (int calls = 0; !isServed; calls++)
            {
                Expect.That(calls < 50, "a caller was starved");
                crowd.Call(id, blocks);
            }
        }
    }

    // A thread is interrupted at any moment of its calls. The others get their answers, and the interrupt is not lost.
    public static void Interrupted(int seed)
    {
        CrowdScenarios crowd = new();
        Interrupts? victim = null;
        bool wasSent = false;
        crowd.Run(seed, pause: 0, Suffer, Interrupt, () => Call(2, true), () => Call(3, true), () => Call(4, false));

        void Call(byte id, bool blocks)
        {
            crowd.Call(id, blocks);
            crowd.Call(id, blocks);
        }

        void Suffer()
        {
            Schedule.Current.HoldsThreadsUp = seed % 3 == 0;
            victim = Interrupts.OfThisStrand;
            try
            {
                Call(1, blocks: seed % 4 != 0);
                Expect.That(victim.IsPending == wasSent, "the interrupt was lost");
            }
            catch (ThreadInterruptedException)
            {
                Expect.That(!victim.IsPending, "the interrupt was doubled");
            }
        }

        void Interrupt()
        {
            int answers = Schedule.Next(6);
            _ = Schedule.Until(() => victim is not null && crowd._transport.Answered >= answers);
            for (int steps = Schedule.Next(20); steps > 0; steps--)
            {
                Schedule.Point();
            }

            victim!.Interrupt();
            wasSent = true;
        }
    }

    // Calls are cancelled or time out just when they move up or are answered. The pool gives their objects to the next
    // calls, which have no limits and must succeed.
    public static void Reused(int seed)
    {
        CrowdScenarios crowd = new();
        CancellationTokenSource source = new();
        crowd.Run(seed, pause: 0, () => Call(1), () => Call(2), () => Call(3), () => Call(4), () =>
        {
            Schedule.Pause(Schedule.Next(4));
            source.Cancel();
        });

        void Call(byte id)
        {
            Schedule.Current.HoldsThreadsUp = seed % 2 == 0;
            _ = Failure(crowd.Start(id, TimeSpan.FromMilliseconds(2 + Schedule.Next(8)), source.Token));
            crowd.Call(id, blocks: false);
        }
    }

    // While the daemon hangs, a call ends by its own limit, whatever limits those before it have.
    public static void Limits(int seed)
    {
        CrowdScenarios crowd = new();
        CancellationTokenSource source = new();
        CancellationTokenSource unused = new();
        Schedule.Run(seed, source.Cancel, () =>
        {
            ValueTask<int> first = crowd.Start(1, Long, unused.Token);
            ValueTask<int> second = crowd.Start(2, TimeSpan.FromHours(1), unused.Token);
            ValueTask<int> hasty = crowd.Start(3, TimeSpan.FromMilliseconds(30), unused.Token);
            for (int i = 0; i < 4; i++)
            {
                Expect.That(Failure(crowd.Start(4, Long, source.Token)) is OperationCanceledException, "not cancelled");
            }

            Expect.That(Failure(hasty) is IpcException { Errno: Errno.ETIMEDOUT }, "no timeout");
            crowd._lifetime.Dispose();
            Expect.That(Failure(first) is ObjectDisposedException, "the first call has ended early");
            Expect.That(Failure(second) is ObjectDisposedException, "the second call has ended early");
            Expect.That(unused.Callbacks.Count == 0, "a token keeps a call that has ended");
        });
    }

    // The pool gets to the calls of a disposed connection only after their time. They must not blame the daemon.
    public static void Disposed(int seed)
    {
        CrowdScenarios crowd = new();
        Schedule.Run(seed, () =>
        {
            Schedule.Current.IsPoolBusy = true;
            ValueTask<int>[] open =
                [.. Enumerable.Range(0, 4).Select(_ => crowd.Start(1, TimeSpan.FromSeconds(1), default))];
            crowd._lifetime.Dispose();
            Schedule.Pause(2000);
            Schedule.Current.IsPoolBusy = false;
            Expect.That(open.All(static call => Failure(call) is ObjectDisposedException), "a call has another end");
        });
    }

    // The steps and the readings of the clock for each call of a backlog, from its beginning to its end.
    public static int CostOfEach(int calls, string end)
    {
        CrowdScenarios crowd = new();
        CancellationTokenSource source = new();
        TimeSpan timeout = end is "timeout" ? TimeSpan.FromMilliseconds(100) : TimeSpan.FromHours(1);
        int cost = 0;
        Schedule.Run(seed: 1, () =>
        {
            ValueTask<int>[] open = [.. Enumerable.Range(0, calls).Select(_ => crowd.Start(1, timeout, source.Token))];
            switch (end)
            {
                case "answer":
                    Schedule.Start(() => crowd._transport.Answer(() => cost == 0));
                    break;
                case "cancellation":
                    source.Cancel();
                    break;
                case "disposal":
                    crowd._lifetime.Dispose();
                    break;
            }

            Expect.That(open.All(call => (Failure(call) is null) == (end is "answer")), "a call has another end");
            cost = Schedule.Current.Cost;
        });
        return cost / calls;
    }

    // Fails with the timeout of a call that waits for 1 s. The daemon gives an answer each 0.3 s, and then hangs.
    public static void CallBehind(int callsAhead, int answers, bool blocks)
    {
        CrowdScenarios crowd = new();
        Schedule.Run(seed: 1, Call, () =>
        {
            foreach (int answer in Enumerable.Range(0, answers))
            {
                Schedule.Pause(300);
                crowd._transport.Answer(() => crowd._transport.Answered == answer);
            }
        });

        void Call()
        {
            for (int i = 0; i < callsAhead; i++)
            {
                _ = crowd.Start(1, Long, default);
            }

            TimeSpan limit = TimeSpan.FromSeconds(1);
            _ = blocks
                ? RequestScenarios.Run(crowd._channel, [2], new byte[1], limit)
                : throw Failure(crowd.Start(2, limit, default))!;
        }
    }

    private static Exception? Failure(ValueTask<int> call)
    {
        _ = Schedule.Until(() => call.IsCompleted);
        try
        {
            _ = call.Result;
            return null;
        }
        catch (Exception e) when (e is OperationCanceledException or IpcException or ObjectDisposedException)
        {
            return e;
        }
    }

    // pause: for how many milliseconds the daemon does nothing at first.
    private void Run(int seed, int pause, params Action[] callers)
    {
        _callers = callers.Length;
        Schedule.Run(seed, [.. callers.Select(caller => caller + (() => _callers--)), Answer]);

        void Answer()
        {
            Schedule.Pause(pause);
            _transport.Answer(() => _callers > 0);
        }
    }

    private ValueTask<int> Start(byte id, TimeSpan timeout, CancellationToken cancellationToken) =>
        RequestScenarios.Start(_channel, [id], new byte[1], RequestScenarios.Terms(timeout, cancellationToken));

    private void Call(byte id, bool blocks)
    {
        byte[] response = [byte.MaxValue];
        if (blocks)
        {
            _ = RequestScenarios.Run(_channel, [id], response);
        }
        else
        {
            ValueTask<int> call = RequestScenarios.Start(_channel, [id], response, RequestScenarios.Terms(Long));
            Expect.That(Failure(call) is null, "a call without limits has failed");
        }

        Expect.That(response[0] == id, "the response is another request's");
    }
}
