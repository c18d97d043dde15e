using Quorum.Managed.Protocol;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>The codec's README, "Ring ids and member lists".</summary>
public sealed class CodecTests
{
    [Test]
    public void Ring_id_and_members_are_read_as_they_were_written()
    {
        NodeId[] members = [new(1), new(2), new(3)];
        byte[] message = new byte[NodeListChangedEvent.SizeOf(members.Length, joinedCount: 0, leftCount: 0)];
        new NodeListChangedEvent(new RingId(new NodeId(1), 13), members, joined: [], left: []).WriteTo(message);

        NodeListChangedEvent changed = NodeListChangedEvent.Read(message);
        Assert.That(changed.RingId.ToString(), Is.EqualTo("1.d"));
        Assert.That(changed.Members.ToArray(), Is.EqualTo(members));
    }
}
