namespace Quorum.Managed.Tests;

// Other versions of a program, and the resource agent, read and write these formats too.
public sealed class ElectionFormatTests
{
    private const string Claim = "514D656C 01020000 0700000000000000 0201000000000000 0403000000000000";

    [Test]
    public void Message_has_the_bytes_that_other_versions_expect()
    {
        const string Added = "80D1F00800000000 0D00000000000000";
        ElectionMessage claim = new(ElectionMessageKind.Claim, 7, 0x102, 0x304, TimeSpan.FromSeconds(15), 13);

        Assert.That(claim.ToBytes(), Is.EqualTo(Bytes(Claim + Added)));
        Assert.That(ElectionMessage.Read(Bytes(Claim + Added + "FFFF")), Is.EqualTo(claim));
    }

    [TestCase("", 0)]
    [TestCase("FFFFFFFFFFFFFFFF", 0)]
    [TestCase("FFFFFFFFFFFFFF7F", 10)]
    public void Lease_duration_of_a_stranger_stays_within_the_range(string hex, int minutes) => Assert.That(
        ElectionMessage.Read(Bytes(Claim + hex + hex))?.Duration, Is.EqualTo(TimeSpan.FromMinutes(minutes)));

    [TestCase("514D656C")]
    [TestCase("514D656C 01020000 0700000000000000 0201000000000000 04030000000000")]
    [TestCase("514D656C 02020000 0700000000000000 0201000000000000 0403000000000000")]
    [TestCase("514D656C 01000000 0700000000000000 0201000000000000 0403000000000000")]
    [TestCase("514D656C 01040000 0700000000000000 0201000000000000 0403000000000000")]
    public void Message_that_cannot_be_read_says_only_that_its_sender_may_lead(string hex) =>
        Assert.That(
            ElectionMessage.Read(Bytes(hex)), Is.EqualTo(new ElectionMessage(ElectionMessageKind.Unknown, 0, 0, 0)));

    [TestCase("")]
    [TestCase("514D656D 01020000 0700000000000000 0201000000000000 0403000000000000")]
    public void Message_of_another_program_is_skipped(string hex) =>
        Assert.That(ElectionMessage.Read(Bytes(hex)), Is.Null);

    [TestCase("version=1 token=7 since=9", true)]
    [TestCase("new since=9 hung=fence token=7 version=1 other=a=b", true)]
    [TestCase("version=1 token=7 since=9 hung=ignore", false)]
    public void Key_of_Pacemaker_is_read_in_any_order(string text, bool waits) => Assert.That(
        LeaderKey.TryParse(text), Is.EqualTo(new LeaderKey(7, DateTimeOffset.FromUnixTimeSeconds(9), waits)));

    [TestCase("token=7 uptime=500", 5.09, 7UL)]
    [TestCase("token=7 uptime=500", 5.11, 8UL)]
    [TestCase("token=7 uptime=500", 65.01, 607UL)]
    [TestCase("token=7 uptime=500", 1, 7UL)]
    [TestCase("token=7", 65, 7UL)]
    [TestCase("token=7 uptime=x", 65, 7UL)]
    [TestCase("token=7 uptime=9223372036854775807", 65, 7UL)]
    [TestCase("token=9223372036854775807 uptime=500", 65, 9223372036854775807UL)]
    public void Token_of_a_term_counts_the_tenths_of_a_second_since_the_start(string fields, double now, ulong token) =>
        Assert.That(
            LeaderKey.TryParse("version=1 since=9 " + fields)!.TokenAt(new Moment(TimeSpan.FromSeconds(now).Ticks)),
            Is.EqualTo(token));

    [TestCase("")]
    [TestCase("token=7 since=9")]
    [TestCase("version=2 token=7 since=9")]
    [TestCase("version=1 since=9")]
    [TestCase("version=1 token=-7 since=9")]
    [TestCase("version=1 token=7")]
    [TestCase("version=1 token=7 since=999999999999999")]
    public void Key_of_Pacemaker_that_is_not_whole_does_not_count(string text) =>
        Assert.That(LeaderKey.TryParse(text), Is.Null);

    [TestCase("quorum_managed.election.billing", "billing")]
    [TestCase("quorum_managed.leader.billing", "billing")]
    [TestCase("quorum_managed.leaders.billing", "billing")]
    [TestCase("quorum_managed.leader.no name", null)]
    [TestCase("quorum_managed.lease.0123", null)]
    public void Group_belongs_to_the_election_in_its_name(string group, string? election) =>
        Assert.That(ElectionGroups.ElectionOf(group), Is.EqualTo(election));

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
}
