using System.Text.Json.Serialization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// What the daemon reports to a connection that tracks: <see cref="QuorumChanged"/> or <see cref="NodeListChanged"/>,
/// and <see cref="QuorumChangedV0"/> with model V0.
/// </summary>
/// <remarks>Immutable; safe to keep and to share between threads.</remarks>
[JsonDerivedType(typeof(QuorumChanged))]
[JsonDerivedType(typeof(NodeListChanged))]
[JsonDerivedType(typeof(QuorumChangedV0))]
public abstract record QuorumNotification
{
    private protected QuorumNotification()
    {
    }
}

/// <summary>
/// The quorum state, at the start of tracking, when the membership changes, and when this node gains or loses quorum
/// (model V1). It does not come if only the votes change.
/// </summary>
/// <param name="Quorate">Whether this node is in a quorate partition.</param>
/// <param name="RingId">The membership that this holds for.</param>
/// <param name="Members">The nodes in it, as the daemon lists them.</param>
/// <remarks>
/// It usually follows the <see cref="NodeListChanged"/> of the same ring, but not always. A node can gain or lose
/// quorum without a change of membership, and a new membership can begin before the quorum of the previous one is
/// known. So compare the ring ids. Source: quorum_model_initialize(3), protocol-docs/quorum-messages.md.
/// </remarks>
public sealed record QuorumChanged(bool Quorate, RingId RingId, NodeList Members) : QuorumNotification;

/// <summary>The membership, at the start of tracking and whenever it changes (model V1).</summary>
/// <param name="RingId">The membership.</param>
/// <param name="Members">The nodes in it.</param>
/// <param name="Joined">The nodes that were not in the membership before. Empty in the first notification.</param>
/// <param name="Left">
/// The nodes that were in the membership before and left it. Empty in the first notification.
/// </param>
/// <remarks>
/// A node that leaves and returns within the token timeout is in both lists. Source: quorum_model_initialize(3).
/// </remarks>
public sealed record NodeListChanged(RingId RingId, NodeList Members, NodeList Joined, NodeList Left)
    : QuorumNotification;

/// <summary>The quorum state, as model V0 reports it: the ring's sequence number without its node.</summary>
/// <param name="Quorate">Whether this node is in a quorate partition.</param>
/// <param name="RingSequence">The sequence number of the ring. Both halves of a partition can have the same.</param>
/// <param name="Members">The nodes in the ring, as the daemon lists them.</param>
/// <remarks>Source: quorum_initialize(3).</remarks>
public sealed record QuorumChangedV0(bool Quorate, ulong RingSequence, NodeList Members) : QuorumNotification;
