namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, with a point before each call.
internal static class Interlocked
{
    public static T CompareExchange<T>(ref T location, T value, T comparand)
    {
        Schedule.Point();
        T seen = location;
        location = EqualityComparer<T>.Default.Equals(seen, comparand) ? value : seen;
        return seen;
    }

    public static T Exchange<T>(ref T location, T value)
    {
        Schedule.Point();
        T seen = location;
        location = value;
        return seen;
    }

    public static int Decrement(ref int location)
    {
        Schedule.Point();
        return --location;
    }

    public static int Increment(ref int location)
    {
        Schedule.Point();
        return ++location;
    }

    public static int Or(ref int location, int value)
    {
        Schedule.Point();
        int seen = location;
        location = seen | value;
        return seen;
    }

    public static int And(ref int location, int value)
    {
        Schedule.Point();
        int seen = location;
        location = seen & value;
        return seen;
    }
}
