namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, with a point for each turn.
internal struct SpinWait
{
    private int _count;

    public void SpinOnce(int sleep1Threshold = 0)
    {
        _ = sleep1Threshold;
        _count++;
        Schedule.Point();
    }
}
