using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed;

// The library's hooks. They show the checker every monitor, including those of elections, whether or not a program
// reads it. They run under the monitor's lock.
internal sealed partial class MonitorCore
{
    partial void OnPublishing(QuorumMonitorOptions options, QuorumSnapshot now, QuorumSnapshot last)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process)
        {
            process.World.Checker.Published(this, ClientOf(process, options), options, now, last);
        }
    }

    partial void OnNotified(QuorumNotification notification, QuorumSnapshot now)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process)
        {
            process.World.Checker.Notified(this, process, notification, now);
        }
    }

    // The model cannot see whether a reading of many keys has ended in time.
    partial void OnConfigurationRead(QuorumMonitorOptions options, DaemonConfiguration read)
    {
        if (Scheduler.Current is UserProcess { IsDead: false } process)
        {
            Client client = ClientOf(process, options);
            if (read.Lost is not null)
            {
                process.World.Checker.LosesVotes(client);
            }

            client.Readings.HasVotes = read.OnlyTiming ? client.Readings.HasVotes : read.Votes is not null;
            client.KnowsVotes = read.OnlyTiming ? client.KnowsVotes : read.Votes is not null;
            client.Readings.HadNoVotes |= !read.OnlyTiming && read.Votes is null;
            client.Readings.VotesAt = read.OnlyTiming ? client.Readings.VotesAt : Scheduler.Now;
            if (!read.OnlyTiming && process.Node.Daemon is { HasRefused: false })
            {
                client.Readings.WholeListAt = Scheduler.Now;
            }

            client.Readings.KnowsTiming |= read.Timing is not null;
            Checker.Require(
                !options.AsksOnce || read.Votes is null
                    || (process.Node.Configuration.Option == VoteOption.TwoNode
                        && process.Node.Daemon?.Votes.Barrier != 2),
                $"{process} reads all votes for one question");
            if (read.Timing is { } timing && options.Assurance == QuorumAssurance.Leased)
            {
                client.NoteTiming(this, process.World.Checker.TimingWith(timing.Consensus));
            }
        }
    }

    private static Client ClientOf(UserProcess process, QuorumMonitorOptions options) =>
        options.AsksOnce ? process.QuestionClient : process.ClientAt(options.Connection.SharedMemoryDirectory);
}

// Each simulated process has its own gauges: Metrics.cs.
internal static partial class LeaderMetrics
{
    static partial void OnObserving(ref IEnumerable<LeaderElection> elections) =>
        elections = elections.Where(Metrics.IsOwn);
}
