using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// How a <see cref="QuorumConnection"/> reaches the daemon and what it asks for. Immutable; checked when a connection
/// is made.
/// </summary>
public sealed record QuorumConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// Which notifications the connection gets. Defaults to <see cref="QuorumModel.V1"/>, which needs corosync 3.1.0 or
    /// newer.
    /// </summary>
    public QuorumModel Model { get; init; } = QuorumModel.V1;

    /// <summary>
    /// Whether the daemon is known to be corosync 3 or newer. Defaults to <see langword="false"/>: before this process
    /// first asks a daemon for model V1, it finds out the daemon's version from the cmap service, because corosync 2.x
    /// could crash. If the daemon is a 2.x, or if cmap cannot be reached, connecting fails with
    /// <see cref="CorosyncError.NotSupported"/>, and the daemon is not asked for V1. Set this to <see langword="true"/>
    /// if cmap cannot be reached, or to save the check, which takes about as long as one connect for each daemon
    /// process. A listener that is not bound to the service's name, <c>quorum</c>, is not corosync and is never
    /// checked.
    /// </summary>
    public bool AssumeModelV1 { get; init; }

    /// <summary>
    /// Whether to use model V0 if the daemon does not have V1, which is the case with corosync 2.x and 3.0.x. Has an
    /// effect only if <see cref="Model"/> is V1. <see cref="QuorumConnection.Model"/> returns the model that the
    /// connection uses. Defaults to <see langword="null"/>: a <see cref="QuorumMonitor"/> does so, and
    /// <see cref="QuorumConnection.Connect"/> does not. If cmap cannot be reached, connecting fails in both cases,
    /// because a 2.x cannot be distinguished from a newer daemon.
    /// </summary>
    /// <remarks>
    /// After a fallback, <see cref="QuorumCallbacks.QuorumChanged"/> is still called, unless <see cref="CallbacksV0"/>
    /// is set. Its ring id has the sequence number, and node 0. <see cref="QuorumCallbacks.NodeListChanged"/> is never
    /// called. <see cref="QuorumConnection.ReadNotificationsAsync"/> gives only <see cref="QuorumChangedV0"/>, so a
    /// reader must handle that type too.
    /// </remarks>
    public bool? FallBackToV0 { get; init; }

    /// <summary>
    /// What <see cref="CorosyncConnection.Dispatch"/> calls with model V1, and after <see cref="FallBackToV0"/>.
    /// Defaults to <see langword="null"/>. Not needed to read notifications otherwise. A <see cref="QuorumMonitor"/>
    /// calls no callbacks.
    /// </summary>
    public QuorumCallbacks? Callbacks { get; init; }

    /// <summary>
    /// What <see cref="CorosyncConnection.Dispatch"/> calls with model V0. Defaults to <see langword="null"/>. Not
    /// needed to read notifications otherwise.
    /// </summary>
    public QuorumCallbacksV0? CallbacksV0 { get; init; }

    /// <summary>What <see cref="QuorumConnection.Context"/> is at first. Defaults to <see langword="null"/>.</summary>
    public object? Context { get; init; }

    // A new object each time, because .NET's configuration binder writes into the object that a property has.
    internal static QuorumConnectionOptions Default => new();

    internal override void Validate()
    {
        if (Model is not (QuorumModel.V0 or QuorumModel.V1))
        {
            throw new ArgumentOutOfRangeException(nameof(Model), Model, "The model must be V0 or V1.");
        }

        bool wrongCallbacks = Model == QuorumModel.V0
            ? Callbacks is not null && CallbacksV0 is null
            : CallbacksV0 is not null && Callbacks is null;
        if (wrongCallbacks)
        {
            throw new ArgumentException(
                $"The callbacks do not belong to model {Model}, so they would never be called.",
                nameof(Callbacks));
        }

        base.Validate();
    }
}
