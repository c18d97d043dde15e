using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// The moment at which the library ends a process whose work hangs. The program moves its own clock to that moment and
/// no further, so a process that would be ended later is never ended.
/// </summary>
[Parallelizable(ParallelScope.Children)]
public sealed class ExitDelayTests
{
    public const string Argument = "--exit-delay";

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan DefaultExitDelay = TimeSpan.FromSeconds(1);

    // The library looks at the term this often, and so can be late by this much at the loss and again at the end.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    [Test]
    public async Task Process_is_ended_within_ExitDelay_if_its_work_is_too_late([Values("loss", "stop")] string ending)
    {
        await using NodeProcess program =
            NodeProcess.Start(["dotnet", typeof(HungHost).Assembly.Location, Argument, ending]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain("The library ends this process"));
    }

    [Test]
    public async Task Service_with_overdue_work_stops_its_host_without_an_exception(
        [Values("loss", "stop", "resignation")] string ending)
    {
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", typeof(HungHost).Assembly.Location, Argument, ending, "returns"]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((1, "Main returns\n")), end.Error);
        Assert.That(end.Error, Does.Contain("so the host stops").And.Contain("The work still runs"));
    }

    // The program's side. With "stop", the term is lost while the host already waits for the work.
    internal static async Task PlayAsync(string ending, bool returns)
    {
        SuspendableTimeProvider time = new();
        RealTerm term = new(new FakeTerm(token: 7, end: null));
        await using LeaderElection election = new("billing", null, time, (_, _, _) => term) { Observes = false };
        using HungJob job = new(election);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorumMonitor(static settings => settings.Endpoint = "abstract:quorum-without-daemon");
        builder.Services.AddHostedService(_ => job);
        builder.Logging.AddSimpleConsole().AddConsole(static log => log.LogToStandardErrorThreshold = LogLevel.Trace);
        using IHost host = builder.Build();
        await host.StartAsync();
        await job.Started.Task;
        Task shutdown = host.WaitForShutdownAsync();
        _ = ending switch
        {
            "stop" => Task.Run(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication),
            "resignation" => election.ResignAsync(),
            _ => Task.Run(term.Fake.Lose),
        };

        await Wait.UntilAsync(() => time.IsArmed(Grace, Grace), "the grace");
        time.Advance(Grace);
        await Wait.UntilAsync(() => time.IsArmed(Interval, Interval), "the library's watch over the work");
        if (ending is "stop")
        {
            term.Fake.Lose();
            time.Advance(Interval);
        }

        await job.ExecuteTask!;
        if (returns)
        {
            await shutdown;
            Console.WriteLine("Main returns");
            return;
        }

        time.Advance(DefaultExitDelay + Interval);
        await Task.Delay(Timeout.Infinite, CancellationToken.None);
    }

    private sealed class HungJob(ILeaderElection election) : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
        {
            Started.SetResult();
            return Task.Delay(Timeout.Infinite, CancellationToken.None);
        }
    }

    // A term that does not say that it is simulated, because such a term never ends a process.
    internal sealed class RealTerm(FakeTerm fake) : ILeaderSource, ILeaderTerm
    {
        public FakeTerm Fake => fake;

        public LeaderSource Source => fake.Source;

        public ulong Token => fake.Token;

        public DateTimeOffset Since => fake.Since;

        public TimeSpan? MinRemaining => null;

        public CancellationToken Lost => fake.Lost;

        public bool IsSimulated => false;

        public Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
            Task.FromResult<ILeaderTerm>(this);

        public Moment? RenewOrExpire() => null;

        public ValueTask EndAsync(bool staysCandidate) => fake.EndAsync(staysCandidate);
    }
}
