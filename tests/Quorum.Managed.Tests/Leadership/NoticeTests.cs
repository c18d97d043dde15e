using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class NoticeTests
{
    private static readonly CpgMember Self = new(new(3), 30);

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
        using HeardNotices heard = new("billing", Self, TimeProvider.System, news => leader = news, Assert.Fail);
        heard.Read(new(new(new(node), 10), Notice.ToBytes(new(source, token, DateTimeOffset.UnixEpoch, null))));
        heard.Read(new(new(new(1), 11), Notice.ToBytes(null, revoked: 7)));
        Assert.That(leader is not null, Is.EqualTo(stays));
    }

    [TestCase("hangs", 7, 10, 3)]
    [TestCase("hangs, and a new ring loses the probe", 7, 12, 4)]
    [TestCase("waits for a ring", 599, 600, 1)]
    [TestCase("waits for ring after ring", 599, 600, 60)]
    [TestCase("speaks", 1000, 1000, 0)]
    public void Leader_with_a_long_lease_is_named_until_messages_pass_without_it(
        string story, int leastSeconds, int mostSeconds, int mostProbes)
    {
        SuspendableTimeProvider time = new();
        LeaderInfo? leader = null;
        (int sent, int answered, int seconds) = (0, 0, 0);
        using HeardNotices heard = new("billing", Self, time, news => leader = news, () => sent++);
        Notice notice = new(LeaderSource.Election, 7, DateTimeOffset.UnixEpoch, null) { Lifetime = new(0, 10, 0) };
        CpgMessage message = new(new(new(1), 10), Notice.ToBytes(notice));
        for (heard.Read(message); leader is not null && seconds < 1000; seconds++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            switch (story)
            {
                case "speaks" when seconds % 3 == 0:
                    heard.Read(message);
                    break;
                case "hangs, and a new ring loses the probe" when (sent, answered) == (1, 0):
                    answered++;
                    heard.RingChanged();
                    break;
                case "waits for ring after ring" when seconds % 10 == 9:
                    heard.Read(new(Self, Notice.ToBytes(null)));
                    heard.RingChanged();
                    break;
                case "hangs" or "hangs, and a new ring loses the probe" when answered < sent:
                    answered++;
                    heard.Read(new(Self, Notice.ToBytes(null)));
                    break;
                default:
                    break;
            }
        }

        Assert.That(seconds, Is.InRange(leastSeconds, mostSeconds));
        Assert.That(sent, Is.AtMost(mostProbes));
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
