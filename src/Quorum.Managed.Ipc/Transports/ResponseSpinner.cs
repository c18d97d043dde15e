using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Quorum.Managed.Ipc;

// Spins while waiting for a response, as long as that saves time. The time budget for spinning doubles when the
// response arrives during the spin, and halves when it does not. Only one caller at a time may use this object.
//
// A call that comes more than a millisecond after the previous one does not spin and does not change the budget. By
// then the daemon is asleep, and the kernel often wakes it on the caller's processor, where spinning would delay it.
// The previous call may be on another connection of this process, as when many monitors ask one after the other.
//
// When the budget has become too small to be useful, only every 16th call spins, for the trial time. A shorter trial
// would never succeed: while the client sleeps between two calls the daemon sleeps too, and waking the daemon takes 15
// to 25 microseconds. A spin that outlasts the wake-up brings both sides back to answering within a few microseconds.
//
// A spinning caller never yields the processor. That would shorten the waits of other threads on an idle machine, but
// a busy machine would give the processor to other programs.
internal sealed class ResponseSpinner
{
    private const int CallsPerTrial = 16;
    private static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LargestBudget = TimeSpan.FromMicroseconds(50);
    private static readonly TimeSpan TrialBudget = TimeSpan.FromMicroseconds(30);
    private static readonly TimeSpan SmallestBudget = TimeSpan.FromMicroseconds(2);
    private static readonly StrongBox<long> LastCallOfProcess = new();
    private readonly TimeProvider _time;
    private readonly StrongBox<long> _lastCall;
    private TimeSpan _budget = TrialBudget;
    private int _callsWithoutBudget;

    // ProcessorCount respects the affinity and the container's limit. With only one processor, spinning would keep the
    // daemon from answering.
    public ResponseSpinner(WaitStrategy strategy)
        : this(strategy, Environment.ProcessorCount, TimeProvider.System, LastCallOfProcess)
    {
    }

    internal ResponseSpinner(WaitStrategy strategy, int processors, TimeProvider time, StrongBox<long>? lastCall = null)
    {
        IsEnabled = strategy != WaitStrategy.Blocking && processors > 1;
        _time = time;
        _lastCall = lastCall ?? new();
        _lastCall.Value = time.GetTimestamp();
    }

    // If not, Spin does nothing, and its caller need not keep the responses mapped for it.
    public bool IsEnabled { get; }

    // Returns whether a response was seen. False does not mean that there is none, because not every call looks.
    public bool Spin(IResponseSource responses)
    {
        // Do not look for a response here: the caller does so anyway before it sleeps.
        if (!IsEnabled)
        {
            return false;
        }

        long start = _time.GetTimestamp();
        TimeSpan budget = _time.GetElapsedTime(_lastCall.Value, start) > LongestGap ? TimeSpan.Zero : TakeBudget();
        _lastCall.Value = start;
        if (budget == TimeSpan.Zero)
        {
            return false;
        }

        if (responses.HasResponse)
        {
            return true;
        }

        do
        {
            Pause();
            if (responses.HasResponse)
            {
                _budget = Shorter(budget * 2, LargestBudget);
                return true;
            }
        }
        while (_time.GetElapsedTime(start) < budget);

        _budget = Shorter(budget / 2, _budget);
        return false;
    }

    // Thread.SpinWait is avoided on x86, because its first call measures for 0.1 ms how long a pause takes. That is
    // long for a process that makes only one request.
    private static void Pause()
    {
        if (X86Base.IsSupported)
        {
            X86Base.Pause();
        }
        else
        {
            Thread.SpinWait(8);
        }
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private TimeSpan TakeBudget() =>
        _budget >= SmallestBudget ? _budget
        : ++_callsWithoutBudget % CallsPerTrial == 0 ? TrialBudget
        : TimeSpan.Zero;
}

// The place that a spinning caller watches for a response.
internal interface IResponseSource
{
    bool HasResponse { get; }
}
