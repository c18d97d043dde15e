namespace Quorum.Managed.Cli.Tests;

public sealed class ProcessTreeTests : ChildrenFixture
{
    [Test]
    public void Rehearsal_reads_only_one_process_and_a_later_signal_finds_all()
    {
        int[] children = [SpawnSleeper(), SpawnSleeper()];
        Tree.Rehearse(static () => Tree.SignalAll(SignalNumber.None, group: 0, repeat: true));
        Assert.That(Tree.Living.ToArray(), Is.Empty);

        Tree.SignalAll(SignalNumber.None, group: 0, repeat: false);
        Assert.That(Tree.Living.ToArray(), Is.EquivalentTo(children));
    }
}
