namespace Quorum.Managed.Testing;

// The faults that are in effect on one simulator. Calls changed when a fault begins and when it is lifted. Unless a
// member says that it takes the mutex, its caller holds it.
internal sealed class FaultList(Lock mutex, Action changed)
{
    private readonly List<Injection> _injections = [];

    public bool IsHung => Find(FaultKind.Hang) is not null;

    // The flow control word of the clients: 0 lets requests through, any other value stops them.
    public int FlowControl => Find(FaultKind.FlowControl)?.Fault.Number ?? 0;

    // Takes the mutex. Disposing the result lifts the fault.
    public IDisposable Add(SimulatorFault fault)
    {
        Injection injection = new(this, fault);
        lock (mutex)
        {
            _injections.Add(injection);
            changed();
        }

        return injection;
    }

    // Returns the fault of this kind, or null if none is in effect. A fault can be limited to a number of occasions,
    // and each call counts as one.
    public SimulatorFault? Take(FaultKind kind)
    {
        Injection? injection = Find(kind);
        if (injection is { Remaining: < int.MaxValue } && --injection.Remaining == 0)
        {
            _injections.Remove(injection);
        }

        return injection?.Fault;
    }

    // The same for another service than quorum, which counts its own occasions. Otherwise a monitor's requests to cmap
    // and cpg would use up, at random, the occasions that a test has meant for the quorum service.
    public SimulatorFault? TakeForOtherService(FaultKind kind, Service service)
    {
        Injection? injection = _injections.Find(
            each => each.Fault.Kind == kind && each.Taken.GetValueOrDefault(service) < each.Fault.Count);
        if (injection is not null)
        {
            injection.Taken[service] = injection.Taken.GetValueOrDefault(service) + 1;
        }

        return injection?.Fault;
    }

    // Takes the mutex. Completes when no fault of these kinds is in effect.
    public async ValueTask WaitUntilLiftedAsync(FaultKind[] kinds, CancellationToken cancellationToken)
    {
        while (true)
        {
            Injection? holding;
            lock (mutex)
            {
                holding = _injections.Find(injection => kinds.Contains(injection.Fault.Kind));
            }

            if (holding is null)
            {
                return;
            }

            await holding.Lifted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private Injection? Find(FaultKind kind) => _injections.Find(injection => injection.Fault.Kind == kind);

    private sealed class Injection(FaultList owner, SimulatorFault fault) : IDisposable
    {
        public TaskCompletionSource Lifted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SimulatorFault Fault => fault;

        public int Remaining { get; set; } = fault.Count;

        public Dictionary<Service, int> Taken { get; } = [];

        public void Dispose() => owner.Lift(this);
    }

    private void Lift(Injection injection)
    {
        lock (mutex)
        {
            if (_injections.Remove(injection))
            {
                changed();
            }
        }

        injection.Lifted.TrySetResult();
    }
}
