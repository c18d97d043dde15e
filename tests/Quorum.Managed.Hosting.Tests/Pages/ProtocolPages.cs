using Quorum.Managed.Protocol;

namespace Pages;

/// <summary>How messages are written and read.</summary>
internal static class ProtocolPages
{
    public static byte[] WriteARequest()
    {
        byte[] message = new byte[TrackStartRequest.Size];
        new TrackStartRequest(TrackFlags.Changes).WriteTo(message);
        return message;
    }

    public static byte[] WriteARing()
    {
        RingId ring = new(new NodeId(1), Sequence: 13);
        NodeId[] members = [new(1), new(2), new(3)];
        byte[] message = new byte[NodeListChangedEvent.SizeOf(members.Length, joinedCount: 0, leftCount: 0)];
        new NodeListChangedEvent(ring, members, joined: [], left: []).WriteTo(message);
        return message;
    }

    public static string ReadARing(ReadOnlySpan<byte> message)
    {
        NodeListChangedEvent changed = NodeListChangedEvent.Read(message);
        RingId ring = changed.RingId;
        NodeId[] members = changed.Members.ToArray();  // Members points into the message, so this makes a copy.
        return $"ring {ring}, members {string.Join(' ', members)}";
    }
}
