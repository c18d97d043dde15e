namespace Quorum.Managed.TestSupport;

/// <summary>How the nodes of a cluster talk to each other.</summary>
public enum ClusterTransport
{
    /// <summary>
    /// UDP unicast, which does not test its links. corosync 3.2.0 leaves it out by default.
    /// </summary>
    Udpu,

    /// <summary>Kronosnet, corosync 3's default, with aes256 and sha256.</summary>
    Knet,
}
