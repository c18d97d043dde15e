using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

// Prepares this process, in which commands and simulators run, for a machine on which it gets little time.
[SetUpFixture]
public static class BusyMachine
{
    [OneTimeSetUp]
    public static async Task PrepareAsync()
    {
        // Some tests block threads of the pool, and on a busy machine the pool takes seconds to add one.
        ThreadPool.SetMinThreads(64, 64);

        // status gives its details two seconds whatever --timeout says, and no test must spend them on compiling the
        // code. check --without reads the same details, and gives them half of --timeout.
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        _ = await CommandRun.InvokeAsync("check", "--without", "3", "--endpoint", simulator.Endpoint);
    }
}
