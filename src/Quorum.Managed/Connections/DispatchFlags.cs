using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

/// <summary>
/// Specifies how many notifications <see cref="CorosyncConnection.Dispatch"/> handles, and whether it waits for them.
/// The values cannot be combined.
/// </summary>
/// <remarks>The values are the same as those of <c>cs_dispatch_flags_t</c>. See quorum_dispatch(3).</remarks>
[SuppressMessage("Design", "CA1027:Mark enums with FlagsAttribute", Justification = "They are alternatives.")]
[SuppressMessage("Naming", "CA1726:Use preferred terms", Justification = "corosync's term.")]
public enum DispatchFlags
{
    /// <summary>No mode is selected. <see cref="CorosyncConnection.Dispatch"/> rejects this value.</summary>
    None = 0,

    /// <summary>Waits for one notification and handles it (CS_DISPATCH_ONE).</summary>
    One = 1,

    /// <summary>Handles all pending notifications, and never waits for more (CS_DISPATCH_ALL).</summary>
    All = 2,

    /// <summary>
    /// Keeps handling notifications and waiting for more, until the connection ends or the call is cancelled
    /// (CS_DISPATCH_BLOCKING).
    /// </summary>
    Blocking = 3,

    /// <summary>Handles one notification if one is pending, and never waits (CS_DISPATCH_ONE_NONBLOCKING).</summary>
    OneNonBlocking = 4,
}
