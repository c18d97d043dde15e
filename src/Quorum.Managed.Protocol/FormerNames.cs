namespace Quorum.Managed.Protocol;

// Programs that were written for version 0.1.0 use these names. For everything from 0.1.0 that is missing here,
// docs/upgrading-older.md says what to change.

/// <summary>The former name of <see cref="QuorumRequestIds"/>.</summary>
[Obsolete("Use QuorumRequestIds, which has the same constants.")]
public static class RequestIds
{
    /// <inheritdoc cref="QuorumRequestIds.GetQuorate"/>
    public const int GetQuorate = QuorumRequestIds.GetQuorate;

    /// <inheritdoc cref="QuorumRequestIds.TrackStart"/>
    public const int TrackStart = QuorumRequestIds.TrackStart;

    /// <inheritdoc cref="QuorumRequestIds.TrackStop"/>
    public const int TrackStop = QuorumRequestIds.TrackStop;

    /// <inheritdoc cref="QuorumRequestIds.GetQuorumType"/>
    public const int GetQuorumType = QuorumRequestIds.GetQuorumType;

    /// <inheritdoc cref="QuorumRequestIds.ModelGetType"/>
    public const int ModelGetType = QuorumRequestIds.ModelGetType;
}

/// <summary>The former name of <see cref="QuorumResponseIds"/>.</summary>
[Obsolete("Use QuorumResponseIds, which has the same constants, and StatusResponse.RefusalId for Refusal.")]
public static class ResponseIds
{
    /// <inheritdoc cref="QuorumResponseIds.GetQuorate"/>
    public const int GetQuorate = QuorumResponseIds.GetQuorate;

    /// <inheritdoc cref="StatusResponse.RefusalId"/>
    public const int Refusal = StatusResponse.RefusalId;

    /// <inheritdoc cref="QuorumResponseIds.TrackStart"/>
    public const int TrackStart = QuorumResponseIds.TrackStart;

    /// <inheritdoc cref="QuorumResponseIds.TrackStop"/>
    public const int TrackStop = QuorumResponseIds.TrackStop;

    /// <inheritdoc cref="QuorumResponseIds.GetQuorumType"/>
    public const int GetQuorumType = QuorumResponseIds.GetQuorumType;

    /// <inheritdoc cref="QuorumResponseIds.ModelGetType"/>
    public const int ModelGetType = QuorumResponseIds.ModelGetType;
}

/// <summary>The former name of <see cref="QuorumEventIds"/>.</summary>
[Obsolete("Use QuorumEventIds: QuorumChangedV0, QuorumChanged and NodeListChanged.")]
public static class EventIds
{
    /// <inheritdoc cref="QuorumEventIds.QuorumChangedV0"/>
    public const int NotificationV0 = QuorumEventIds.QuorumChangedV0;

    /// <inheritdoc cref="QuorumEventIds.QuorumChanged"/>
    public const int QuorumV1 = QuorumEventIds.QuorumChanged;

    /// <inheritdoc cref="QuorumEventIds.NodeListChanged"/>
    public const int NodeListV1 = QuorumEventIds.NodeListChanged;
}
