using Microsoft.Extensions.Configuration;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// The options of a <see cref="QuorumConnection"/>, which specify how it connects to corosync and which notifications
/// it receives. The options are immutable, and are validated when you connect.
/// </summary>
public sealed partial record QuorumConnectionOptions : CorosyncConnectionOptions
{
    /// <summary>
    /// Which version of the quorum service's interface to use. corosync calls this version the model. It determines
    /// which notifications the connection receives. Defaults to <see cref="QuorumModel.V1"/>, which requires corosync
    /// 3.1.0 or newer.
    /// </summary>
    [ConfigurationIgnore]
    public QuorumModel Model { get; init; } = QuorumModel.V1;

    /// <summary>
    /// Whether to skip the check that corosync is version 3 or newer before requesting model V1, the newer interface of
    /// the quorum service. That request can crash corosync 2.x, so set this to <see langword="true"/> only if you know
    /// that corosync is version 3 or newer. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Skip the check if corosync's configuration service (cmap) cannot be reached, or to save time. The check reads
    /// the version from cmap, and takes about as long as making one connection.
    /// </para>
    /// <para>
    /// With the check, connecting fails with <see cref="CorosyncError.NotSupported"/> before V1 is requested in two
    /// cases:
    /// </para>
    /// <list type="bullet">
    /// <item><description>cmap cannot be reached.</description></item>
    /// <item><description>
    /// corosync is version 2.x, and <see cref="FallBackToV0"/> does not allow the older interface.
    /// </description></item>
    /// </list>
    /// <para>
    /// Normally, your process remembers corosync's version until corosync restarts. In most containers, the library
    /// cannot see corosync's process, so it repeats the check for every connection.
    /// </para>
    /// <para>
    /// The check is made only if the server's socket is named "quorum", as corosync's always is. A test server whose
    /// socket has another name is not checked.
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
    /// <para>After a fallback to V0, notifications differ as follows:</para>
    /// <list type="bullet">
    /// <item><description>
    /// <see cref="QuorumConnection.ReadNotificationsAsync"/> returns only <see cref="QuorumChangedV0"/> notifications,
    /// so your code must handle that type too.
    /// </description></item>
    /// <item><description>
    /// <see cref="QuorumCallbacks.QuorumChanged"/> is still called, unless <see cref="CallbacksV0"/> is set. The ring
    /// id that it receives has the correct sequence number, but its node id is 0.
    /// </description></item>
    /// <item><description><see cref="QuorumCallbacks.NodeListChanged"/> is never called.</description></item>
    /// </list>
    /// <para>
    /// If corosync's configuration service (cmap) cannot be reached, the library cannot tell corosync 2.x from newer
    /// versions. Connecting then fails even with this option. <see cref="AssumeModelV1"/> skips that version check. Set
    /// it only if you know that corosync is version 3 or newer, because it can crash corosync 2.x.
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
