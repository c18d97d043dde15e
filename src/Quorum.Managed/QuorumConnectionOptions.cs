using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The options of a <see cref="QuorumConnection"/>, which specify how it connects to corosync and which notifications
/// it receives. The options are immutable, and are validated when you connect.
/// </summary>
public sealed record QuorumConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// The version of the quorum service's interface to use, which corosync calls the model. It determines which
    /// notifications the connection receives. Defaults to <see cref="QuorumModel.V1"/>, which requires corosync 3.1.0
    /// or newer.
    /// </summary>
    public QuorumModel Model { get; init; } = QuorumModel.V1;

    /// <summary>
    /// Whether to skip the check that corosync is version 3 or newer before requesting model V1, the newer interface of
    /// the quorum service. That request can crash corosync 2.x, so set this to <see langword="true"/> only if you know
    /// that corosync is version 3 or newer. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The check reads the version from cmap, corosync's configuration service. If cmap cannot be reached, V1 is not
    /// requested and connecting fails with <see cref="CorosyncError.NotSupported"/>. The same happens if corosync is
    /// version 2.x, unless <see cref="FallBackToV0"/> allows the older interface.
    /// </para>
    /// <para>
    /// Skip the check if cmap cannot be reached, or to save time. The check takes about as long as making one
    /// connection, and your process runs it once for each corosync process. If your process cannot see corosync's
    /// process, as in most containers, the check runs for every connection.
    /// </para>
    /// <para>
    /// The socket of corosync's quorum service is always named <c>quorum</c>. A server that listens under another name
    /// is not corosync, so it is never checked.
    /// </para>
    /// </remarks>
    public bool AssumeModelV1 { get; init; }

    /// <summary>
    /// Whether to use model V0, the older interface of the quorum service, if corosync does not support model V1.
    /// corosync 2.x and 3.0.x support only V0. Defaults to <see langword="null"/>, which means <see langword="true"/>
    /// for a <see cref="QuorumMonitor"/> and <see langword="false"/> for <see cref="QuorumConnection.Connect"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// This option has an effect only if <see cref="Model"/> is V1. To find out which model a connection uses, read
    /// <see cref="QuorumConnection.Model"/>.
    /// </para>
    /// <para>
    /// After a fallback, <see cref="QuorumCallbacks.QuorumChanged"/> is still called, unless <see cref="CallbacksV0"/>
    /// is set. The ring id that it receives has the correct sequence number, but its node id is 0.
    /// <see cref="QuorumCallbacks.NodeListChanged"/> is never called.
    /// <see cref="QuorumConnection.ReadNotificationsAsync"/> returns only <see cref="QuorumChangedV0"/> notifications,
    /// so your code must handle that type too.
    /// </para>
    /// <para>
    /// The version is read from cmap, corosync's configuration service. If cmap cannot be reached, corosync 2.x cannot
    /// be distinguished from newer versions. Connecting then fails regardless of this option, unless
    /// <see cref="AssumeModelV1"/> is set.
    /// </para>
    /// </remarks>
    public bool? FallBackToV0 { get; init; }

    /// <summary>
    /// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls if the connection uses model V1, the default
    /// interface of the quorum service. <see cref="QuorumConnection.ReadNotificationsAsync"/> does not need them, and a
    /// <see cref="QuorumMonitor"/> never calls them. Defaults to <see langword="null"/>.
    /// </summary>
    /// <remarks>
    /// If the connection has fallen back to model V0 (see <see cref="FallBackToV0"/>),
    /// <see cref="QuorumCallbacks.QuorumChanged"/> is still called, unless <see cref="CallbacksV0"/> is set.
    /// </remarks>
    public QuorumCallbacks? Callbacks { get; init; }

    /// <summary>
    /// The callbacks that <see cref="CorosyncConnection.Dispatch"/> calls if the connection uses model V0, the older
    /// interface of the quorum service. <see cref="QuorumConnection.ReadNotificationsAsync"/> does not need them.
    /// Defaults to <see langword="null"/>.
    /// </summary>
    public QuorumCallbacksV0? CallbacksV0 { get; init; }

    /// <summary>
    /// The initial value of <see cref="QuorumConnection.Context"/>, which is any object that you want to attach to the
    /// connection. Defaults to <see langword="null"/>.
    /// </summary>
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
