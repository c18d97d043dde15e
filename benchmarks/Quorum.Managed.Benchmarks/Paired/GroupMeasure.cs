using System.Diagnostics;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Messages to a group with one member, which gets them back. "One at a time": each message is sent when the previous
// one has come back. "Many": all messages are sent without waiting, and the time ends when the last one has come back.
// Our library can also send several messages in one call, which libcpg cannot.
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
        foreach ((int size, int share, int atOnce) in Sizes)
        {
            byte[] message = new byte[size];
            ReadOnlyMemory<byte>[] together = [.. Enumerable.Repeat((ReadOnlyMemory<byte>)message, atOnce)];
            int count = Math.Max(atOnce, plan.Calls / share / atOnce * atOnce);
            Series single = context.Add($"message of {size} B and back, {name}, p50", "us", Goal.AsFast);
            Series many = context.Add($"many messages of {size} B and back, {name}, each", "us", Goal.None);
            Series daemon = context.Add($"many messages of {size} B, {name}, daemon CPU each", "us", Goal.None);
            Series calls = context.Add(
                $"messages of {size} B, {atOnce} in a call of ours, {name}, each", "us", Goal.AsFast);

            // The first round is warm-up.
            for (int pair = -1; pair < plan.Pairs; pair++)
            {
                int rounds = Math.Max(1, count / 10);
                double nativeSingle = P50(rounds, () => Native(native, size, 1));
                double managedSingle = P50(rounds, () => Managed(1, 1, () => managed.Send(message)));
                TimeSpan before = ProcessFigures.Cpu(node.Pid);
                double nativeMany = Each(count, () => Native(native, size, count));
                TimeSpan between = ProcessFigures.Cpu(node.Pid);
                double managedMany = Each(count, () => Managed(count, 1, () => managed.Send(message)));
                TimeSpan after = ProcessFigures.Cpu(node.Pid);
                double managedCalls = Each(count, () => Managed(count, atOnce, () => managed.SendAll(together)));
                if (pair >= 0)
                {
                    single.Add(nativeSingle, managedSingle);
                    many.Add(nativeMany, managedMany);
                    daemon.Add(
                        (between - before).TotalMicroseconds / count, (after - between).TotalMicroseconds / count);
                    calls.Add(nativeMany, managedCalls);
                }
            }
        }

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

    private static double Each(int messages, Action run)
    {
        long start = Stopwatch.GetTimestamp();
        run();
        return Stopwatch.GetElapsedTime(start).TotalMicroseconds / messages;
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
}
