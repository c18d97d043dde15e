using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// Clusters for tests that leave them as they were, one for each set of options. To start and remove a cluster for each
/// such test took a tenth of the time of all tests. A test that stops, holds up, cuts or configures a node starts its
/// own.
/// </summary>
[SetUpFixture]
public static class SharedClusters
{
    private static readonly ConcurrentDictionary<CorosyncClusterOptions, Lazy<Task<CorosyncCluster>>> Clusters = new();

    /// <summary>The cluster with these options, which nobody else changes.</summary>
    /// <remarks>
    /// It has corosync's own timing, with which an idle daemon takes a third of the processor time. No test waits until
    /// a lost node is noticed here.
    /// </remarks>
    public static Task<CorosyncCluster> GetAsync(CorosyncClusterOptions? options = null) => Clusters.GetOrAdd(
        (options ?? new()) with { DefaultTiming = true },
        static options => new(() => CorosyncCluster.StartAsync(options))).Value;

    [OneTimeTearDown]
    public static async Task EndAsync()
    {
        foreach (Lazy<Task<CorosyncCluster>> each in Clusters.Values)
        {
            // One that did not start has removed itself, and has failed its tests.
            if (each.Value.IsCompletedSuccessfully)
            {
                await (await each.Value).DisposeAsync();
            }
        }
    }
}
