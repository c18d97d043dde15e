using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>A host loads the library as a part of a plugin, which uses it and disposes what it has made.</summary>
[Category(Lane.Slow)]
public sealed class UnloadTests
{
    [TestCase(nameof(Plugin.AwaitEventAsync), IpcConnectionType.SharedMemory)]
    [TestCase(nameof(Plugin.AwaitEventAsync), IpcConnectionType.Socket)]
    [TestCase(nameof(Plugin.RunWhileQuorateAsync), IpcConnectionType.SharedMemory)]
    [TestCase(nameof(Plugin.WatchRarelyAsync), IpcConnectionType.SharedMemory)]
    [TestCase(nameof(Plugin.FindNoDaemonAsync), IpcConnectionType.SharedMemory)]
    [TestCase(nameof(Plugin.LeadAsync), IpcConnectionType.SharedMemory)]
    public async Task A_plugin_can_be_unloaded_after_its_last_disposal(string use, IpcConnectionType transport)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Transport = transport });

        WeakReference plugin = await OwnThread.Run(() => RunAndUnload(use, simulator.Endpoint));

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                return !plugin.IsAlive;
            },
            "the end of the plugin");
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference RunAndUnload(string use, string endpoint)
    {
        PluginContext context = new();
        Type plugin = context.LoadFromAssemblyPath(typeof(Plugin).Assembly.Location).GetType(typeof(Plugin).FullName!)!;
        Wait.ForAsync((Task)plugin.GetMethod(use)!.Invoke(null, [endpoint])!).GetAwaiter().GetResult();
        context.Unload();
        return new WeakReference(context, trackResurrection: true);
    }

    private sealed class PluginContext() : AssemblyLoadContext(isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            assemblyName.Name!.StartsWith("Quorum.", StringComparison.Ordinal)
                ? LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, assemblyName.Name + ".dll"))
                : null;
    }

    // Runs with its own copy of the library.
    private static class Plugin
    {
        public static async Task AwaitEventAsync(string endpoint)
        {
            await using QuorumConnection connection = await QuorumConnection.ConnectAsync(PatientOptions.At(endpoint));
            await using IAsyncEnumerator<QuorumNotification> events =
                connection.ReadNotificationsAsync().GetAsyncEnumerator();
            ValueTask<bool> next = events.MoveNextAsync();
            await connection.TrackStartAsync(TrackFlags.Current);
            _ = await next;
        }

        public static async Task RunWhileQuorateAsync(string endpoint)
        {
            await using QuorumMonitor monitor = new(new() { Connection = PatientOptions.At(endpoint) });
            monitor.Start();
            await monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask);
        }

        // The timer for the next question would outlast the test.
        public static async Task WatchRarelyAsync(string endpoint)
        {
            await using QuorumMonitor monitor = new(new()
            {
                Connection = PatientOptions.At(endpoint),
                Assurance = QuorumAssurance.None,
                ProbeInterval = TimeSpan.FromMinutes(10),
                MaxStaleness = TimeSpan.FromMinutes(50),
            });
            monitor.Start();
            await monitor.RunWhileQuorateAsync(static _ => Task.CompletedTask);
        }

        public static async Task FindNoDaemonAsync(string endpoint)
        {
            await using QuorumMonitor monitor = new(new() { Connection = PatientOptions.At(endpoint + "-absent") });
            monitor.Start();
            await Wait.UntilAsync(() => monitor.Current.Error is not null, "the error");
        }

        public static async Task LeadAsync(string endpoint)
        {
            string name = "test-" + Guid.NewGuid().ToString("N");
            try
            {
                await using LeaderElection election =
                    new(name, new() { Source = LeaderSource.Election, Connection = PatientOptions.At(endpoint) });
                _ = await election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask);
            }
            finally
            {
                File.Delete("/dev/shm/quorum_managed.election." + name);
            }
        }
    }
}
