using System.Runtime.CompilerServices;
using static Quorum.Managed.Cli.Tests.Usual;

namespace Quorum.Managed.Cli.Tests;

/// <summary>When <c>exec --pacemaker</c> lets a command run without quorum, and when it does not.</summary>
public sealed class PacemakerPermissionTests : MonitorFixture
{
    private static readonly PacemakerDirective InService = new() { IsAnswered = true, MayStart = true };
    private static readonly PacemakerDirective InMaintenance = new() { IsAnswered = true, IsInMaintenance = true };
    private static readonly PacemakerDirective InStandby = new() { IsAnswered = true, IsStandby = true };
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(30);

    private readonly PacemakerWatch _pacemaker = new(new CorosyncConnectionOptions());

    private PacemakerPermission Permission { get; set; } = null!;

    [SetUp]
    public void CreatePermission() =>
        Permission = new(Start(isStrict: false), _pacemaker, Options.MaxStaleness, static _ => { });

    [TearDown]
    public void DisposePermission() => Permission.Dispose();

    [Test]
    public void Command_starts_only_with_both_quorum_and_the_word_of_Pacemaker()
    {
        Read(InMaintenance);
        Assert.That(Permission.IsHeld, Is.False);
        Read(InService);
        Assert.That(Permission.IsHeld);
        SetQuorate(false);
        Read(InService);
        Assert.That((Permission.IsHeld, Permission.MayContinue), Is.EqualTo((false, false)));
    }

    [Test]
    public void Standby_stops_the_command_on_a_quorate_node()
    {
        Read(InStandby);
        Assert.That(Permission.MayContinue, Is.False);
    }

    [Test]
    public void End_of_maintenance_stops_the_command_at_once_on_a_node_that_is_not_quorate()
    {
        SetQuorate(false);
        Read(InMaintenance);
        Assert.That(Permission.MayContinue);
        Read(InService);
        Assert.That(Permission.MayContinue, Is.False);
    }

    [Test]
    public void After_maintenance_the_command_waits_only_30_s_for_corosync()
    {
        HangFor(2 * Options.MaxStaleness);
        Read(InMaintenance);
        HangFor(ReturnTime - Instant);
        Read(InService);
        Assert.That(Permission.MayContinue);
        Assert.That(Permission.Deadlines.TermAt, Is.EqualTo(Time.Now() + Options.MaxStaleness), "if exec hangs");
        HangFor(Instant);
        Read(InService);
        Assert.That(Permission.MayContinue, Is.False);
    }

    [Test]
    public void Command_needs_quorum_again_as_soon_as_corosync_has_answered_after_maintenance()
    {
        Moment askedAt = Time.Now();
        Read(InMaintenance);
        HangFor(Options.MaxStaleness / 2);
        Read(InService);
        Assert.That(Permission.Deadlines.TermAt, Is.EqualTo(askedAt + Options.MaxStaleness));
        HangFor(Options.MaxStaleness);
        Read(InService);
        Assert.That(Permission.MayContinue, Is.False);
    }

    // The watch is never started, so it keeps the answer that the test gives it.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_latest")]
    private static extern ref PacemakerDirective LatestOf(PacemakerWatch watch);

    private void Read(PacemakerDirective order)
    {
        LatestOf(_pacemaker) = order;
        Permission.Read(Time.Now());
    }
}
