using System.Runtime.Versioning;

namespace Quorum.Managed.Tests;

[SupportedOSPlatform("linux")]
public sealed class OwnTokenTests : SimulatorFixture
{
    // The store's token is far ahead of the clock, and nobody but this process knows its first term.
    [Test]
    public async Task Second_term_of_a_process_has_a_higher_token_although_the_file_is_ignored()
    {
        string file = "/dev/shm/" + ElectionGroups.Candidates(Name);
        await File.WriteAllTextAsync(file, "");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherWrite);
        LeaderElectionOptions options = OptionsAt(1) with { UnobservedError = static _ => { } };
        ElectionSource source = new(Name, options, ConnectorAt(1), Time);
        Candidacy candidacy = new(1UL << 60, null, new ElectionReports());

        ILeaderTerm first = await PassUntilAsync(source.LeadAsync(candidacy, CancellationToken.None), "a term");
        await first.EndAsync(staysCandidate: false);
        ILeaderTerm second = await PassUntilAsync(source.LeadAsync(candidacy, CancellationToken.None), "a term");
        await second.EndAsync(staysCandidate: false);

        Assert.That(second.Token, Is.GreaterThan(first.Token));
    }
}
