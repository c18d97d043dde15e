using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// A simulator for a program that connects once, with the library's own timeout. .NET compiles the simulator's code
/// while it serves its first client, and on a busy machine that takes longer than this timeout.
/// </summary>
internal static class WarmSimulator
{
    /// <summary>Starts a simulator, after another one has served a patient client.</summary>
    public static async Task<QuorumSimulator> StartAsync()
    {
        await using QuorumSimulator first = QuorumSimulator.Start();
        await using QuorumConnection connection =
            await QuorumConnection.ConnectAsync(PatientOptions.At(first.Endpoint));
        await connection.GetQuorateAsync();
        await connection.TrackStartAsync(TrackFlags.Current | TrackFlags.Changes);
        return QuorumSimulator.Start();
    }
}
