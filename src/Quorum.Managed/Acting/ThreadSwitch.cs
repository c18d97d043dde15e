using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Quorum.Managed;

// Awaiting it continues on one of these threads. Task.Yield would wait for a starved pool.
internal sealed class ThreadSwitch(LossThreads threads) : INotifyCompletion
{
    public bool IsCompleted { get; }

    public ThreadSwitch GetAwaiter() => this;

    public void OnCompleted(Action continuation) => threads.Run(continuation);

    [SuppressMessage("Performance", "CA1822", Justification = "await needs it so.")]
    public void GetResult()
    {
    }
}
