using System.Text;

namespace Quorum.Managed.Tests;

public sealed class NoticeTests
{
    [Test]
    public void Notice_is_read_as_it_was_written()
    {
        Notice notice = new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch.AddYears(56), "a\n\nb=c");
        Assert.That(Notice.TryRead(Notice.ToBytes(notice)), Is.EqualTo(notice));
    }

    // Other versions read these bytes.
    [Test]
    public void Lifetime_and_revoked_token_are_added_fields()
    {
        Notice notice = new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, "v") { Lifetime = new(0, 0, 8) };
        Assert.That(
            Notice.ToBytes(notice),
            Is.EqualTo("source=Election\ntoken=7\nsince=0\nlifetime=8000\nvalue=yes\n\nv"u8.ToArray()));
        Assert.That(Notice.ToBytes(null, revoked: 7), Is.EqualTo("revoked=7\n\n"u8.ToArray()));
    }

    [TestCase(LeaderSource.Pacemaker, 1u, 7u, false)]
    [TestCase(LeaderSource.Pacemaker, 1u, 8u, true)]
    [TestCase(LeaderSource.Pacemaker, 2u, 7u, true)]
    [TestCase(LeaderSource.Election, 1u, 7u, true)]
    public void Revoked_key_ends_only_what_rested_on_it(LeaderSource source, uint node, uint token, bool stays)
    {
        LeaderInfo? leader = null;
        using HeardNotices heard = new("billing", new(3), TimeProvider.System, news => leader = news);
        heard.Read(new(new(new(node), 10), Notice.ToBytes(new(source, token, DateTimeOffset.UnixEpoch, null))));
        heard.Read(new(new(new(1), 11), Notice.ToBytes(null, revoked: 7)));
        Assert.That(leader is not null, Is.EqualTo(stays));
    }

    // Anybody whom corosync admits can send them.
    [TestCase("")]
    [TestCase("\n")]
    [TestCase("source=Election\ntoken=7\nsince=-1\n\n")]
    [TestCase("source=Election\ntoken=7\nsince=-100000000000000\n\n")]
    [TestCase("source=Election\ntoken=7\nsince=-9223372036854775808\n\n")]
    [TestCase("source=Election\ntoken=7\nsince=9223372036854775807\n\n")]
    [TestCase("source=Election\ntoken=-7\nsince=1\n\n")]
    [TestCase("source=None\ntoken=7\nsince=1\n\n")]
    public void What_is_no_notice_is_skipped(string message) =>
        Assert.That(Notice.TryRead(Encoding.UTF8.GetBytes(message)), Is.Null);

    [Test]
    public void Fields_without_the_empty_line_are_no_notice() =>
        Assert.That(Notice.TryRead("source=Election\ntoken=7\nsince=1\nvalue=yes"u8), Is.Null);
}
