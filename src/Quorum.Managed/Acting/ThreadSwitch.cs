using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Quorum.Managed;

// Awaiting it continues on a new thread, as LossSignal.RunAside has it. Task.Yield would wait for a starved pool.
internal sealed class ThreadSwitch : INotifyCompletion
{
    public bool IsCompleted { get; }

    public ThreadSwitch GetAwaiter() => this;

    public void OnCompleted(Action continuation) => LossSignal.RunAside(continuation);

    [SuppressMessage("Performance", "CA1822", Justification = "await needs it so.")]
    public void GetResult()
    {
    }
}
