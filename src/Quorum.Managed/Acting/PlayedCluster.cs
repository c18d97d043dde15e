namespace Quorum.Managed;

// Whether this process plays a cluster itself, with a fake or a simulator. It is a test then, and the library must not
// end it when work hangs: the test may be about just that, and other tests run in the same process.
internal static class PlayedCluster
{
    private static volatile bool _exists;

    public static bool Exists => _exists;

    public static void Note() => _exists = true;
}
