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
