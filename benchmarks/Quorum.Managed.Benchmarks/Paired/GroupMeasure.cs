using System.Diagnostics;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Messages to a group with one member, which gets them back. "One at a time": each message is sent when the previous
// one has come back. "Many": all messages are sent without waiting, and the time ends when the last one has come back.
// Our library can also send several messages in one call, which libcpg cannot.
//
// Over shared memory our client has one request in flight, so the daemon cannot pack the messages of "many". Its own
// processor time for each is then the floor, and the goal is to stay near that floor.
internal static class GroupMeasure
{
    // The size in bytes, the number by which the messages of a run are divided, and how many messages are sent in one
    // call.
    private static readonly (int Size, int Share, int AtOnce)[] Sizes =
        [(100, 2, 100), (10_000, 20, 20), (500_000, 1000, 2)];

    public static async Task RunAsync(PairedContext context, ClusterIpc transport)
    {
        string name = PairedContext.Name(transport);
        Plan plan = context.Plan;
        CorosyncNode node = await BenchCluster.GetAsync(transport);
        if (!NativeCpg.IsAvailable)
        {
            context.Skip("libcpg is missing");
            return;
        }

        int received = 0;
        using NativeGroup native = node.Network.Run(static () => new NativeGroup("native"));
        using CpgConnection managed = node.Network.Run(() => CpgConnection.Connect(new()
        {
            RequestTimeout = TimeSpan.FromMinutes(1),
            Callbacks = new() { MessageReceived = (_, _) => received++ },
        }));
        managed.Join("managed");
        using CmapConnection statistics =
            node.Network.Run(static () => CmapConnection.Connect(map: CmapMap.Statistics));
        foreach ((int size, int share, int atOnce) in Sizes)
        {
            byte[] message = new byte[size];
            ReadOnlyMemory<byte>[] together = [.. Enumerable.Repeat((ReadOnlyMemory<byte>)message, atOnce)];
            int count = Math.Max(atOnce, plan.Calls / share / atOnce * atOnce);

            // Our library copies a message into a buffer before it goes into the ring, and long messages show that.
            Goal fast = size > 1000 ? Goal.RatioAtMost(1.25) : Goal.AsFast;
            Series single = context.Add($"message of {size} B and back, {name}, p50", "us", fast);
            Series many = context.Add($"many messages of {size} B and back, {name}, each", "us", Goal.None);
            Series daemon = context.Add($"many messages of {size} B, {name}, daemon CPU each", "us", Goal.None);
            Series tokens = context.Add($"many messages of {size} B, {name}, totem tokens each", "", Goal.None);
            Series pace = context.Add(
                $"many messages of {size} B, {name}, their time divided by the daemon's CPU",
                "",
                size == 100 && transport == ClusterIpc.SharedMemory ? Goal.ManagedAtMost(1.2, "<= 1.2") : Goal.None);
            Series calls = context.Add($"messages of {size} B, {atOnce} in a call of ours, {name}, each", "us", fast);

            foreach (int pair in WarmUp.ThenPairs(plan.WarmUpTime, plan.Pairs))
            {
                int rounds = Math.Max(1, count / 10);
                double nativeSingle = P50(rounds, () => Native(native, size, 1));
                double managedSingle = P50(rounds, () => Managed(1, 1, () => managed.Send(message)));
                Cost nativeMany = Each(count, () => Native(native, size, count));
                Cost managedMany = Each(count, () => Managed(count, 1, () => managed.Send(message)));
                Cost managedCalls = Each(count, () => Managed(count, atOnce, () => managed.SendAll(together)));
                if (pair >= 0)
                {
                    single.Add(nativeSingle, managedSingle);
                    many.Add(nativeMany.Time, managedMany.Time);
                    daemon.Add(nativeMany.Daemon, managedMany.Daemon);
                    tokens.Add(nativeMany.Tokens, managedMany.Tokens);
                    pace.Add(nativeMany.Time / nativeMany.Daemon, managedMany.Time / managedMany.Daemon);
                    calls.Add(nativeMany.Time, managedCalls.Time);
                }
            }
        }

        Cost Each(int messages, Action run)
        {
            double tokens = Tokens();
            TimeSpan cpu = ProcessFigures.Cpu(node.Pid);
            long start = Stopwatch.GetTimestamp();
            run();
            return new(
                Stopwatch.GetElapsedTime(start).TotalMicroseconds / messages,
                (ProcessFigures.Cpu(node.Pid) - cpu).TotalMicroseconds / messages,
                (Tokens() - tokens) / messages);
        }

        double Tokens() => statistics.GetUInt64("stats.srp.orf_token_rx") ?? double.NaN;

        void Managed(int messages, int step, Action send)
        {
            received = 0;
            for (int i = 0; i < messages; i += step)
            {
                send();
                if (messages > 1)
                {
                    managed.Dispatch(DispatchFlags.All);
                }
            }

            while (received < messages)
            {
                managed.Dispatch(DispatchFlags.One);
            }
        }
    }

    private static void Native(NativeGroup native, int size, int messages)
    {
        native.Received = 0;
        for (int i = 0; i < messages; i++)
        {
            native.Send(size);
        }

        while (native.Received < messages)
        {
            native.Dispatch();
        }
    }

    private static double P50(int times, Action run)
    {
        long[] ticks = new long[times];
        for (int i = 0; i < times; i++)
        {
            long start = Stopwatch.GetTimestamp();
            run();
            ticks[i] = Stopwatch.GetTimestamp() - start;
        }

        return Statistics.Percentile(ticks, 50);
    }

    // For each message: the time and the daemon's processor time in microseconds, and the rounds of the totem token.
    private readonly record struct Cost(double Time, double Daemon, double Tokens);
}
