namespace Quorum.Managed.Simulation.Tests;

// The build puts these calls into the library: Planted/seams.txt. They show the checker every monitor, including those
// of elections, whether or not a program reads it. They run under the monitor's lock.
internal static class Probes
{
    // monitor: tells the monitors of a process apart.
    public static void Published(object monitor, QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process && !ReferenceEquals(now, last))
        {
            process.World.Checker.Published(monitor, ClientOf(process, options), options, now, last);
        }
    }

    public static void Notified(object monitor, QuorumNotification news, QuorumSnapshot now)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process)
        {
            process.World.Checker.Notified(monitor, process, news, now);
        }
    }

    // The model cannot see whether a reading of many keys has ended in time.
    public static void ConfigurationRead(object monitor, QuorumMonitorOptions options, DaemonConfiguration read)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process)
        {
            Client client = ClientOf(process, options);
            client.KnowsVotes = read.OnlyTiming ? client.KnowsVotes : read.Votes is not null;
            client.Readings.HadNoVotes |= !read.OnlyTiming && read.Votes is null;
            client.Readings.VotesAt = read.OnlyTiming ? client.Readings.VotesAt : Scheduler.Now;
            client.Readings.KnowsTiming |= read.Timing is not null;
            Checker.Require(!options.AsksOnce || read.Votes is null, $"{process} reads all votes for one question");
            if (read.Timing is { } timing && options.Assurance == QuorumAssurance.Leased)
            {
                client.NoteTiming(monitor, process.World.Checker.TimingWith(timing.Consensus));
            }
        }
    }

    private static Client ClientOf(UserProcess process, QuorumMonitorOptions options) =>
        options.AsksOnce ? process.QuestionClient : process.ClientAt(options.Connection.SharedMemoryDirectory);
}
