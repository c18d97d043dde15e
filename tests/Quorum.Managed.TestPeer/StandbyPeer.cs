using Quorum.Managed.TestSupport;

namespace Quorum.Managed.TestPeer;

/// <summary>A candidate whose thread pool each line of its input blocks or frees in turn. It says which.</summary>
internal static class StandbyPeer
{
    public static int Run(string name)
    {
        using LeaderElection election = new(name);
        _ = election.RunWhileLeaderAsync(static (_, lost) =>
        {
            Console.WriteLine("leads");
            return Task.Delay(Timeout.InfiniteTimeSpan, lost);
        });
        while (Console.ReadLine() is not null)
        {
            using (new BlockedPool())
            {
                Console.WriteLine("blocked");
                _ = Console.ReadLine();
            }

            Console.WriteLine("free");
        }

        return 0;
    }
}
