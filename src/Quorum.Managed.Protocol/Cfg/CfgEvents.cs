using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed.Protocol;

/// <summary>
/// An event that asks the client whether the local corosync may shut down. It corresponds to the shutdown callback of
/// corosync's cfg service. Answer it with a <see cref="ReplyToShutdownRequest"/>.
/// </summary>
/// <param name="Flags">
/// The kind of shutdown that was requested, which determines whether a client can prevent it.
/// </param>
/// <remarks>
/// <para>
/// corosync sends this event to all subscribed clients when someone asks it to shut down, and then waits for their
/// replies. It waits for at most <c>cfg.shutdown_timeout</c>, which defaults to 5 s.
/// </para>
/// <para>No event is sent if corosync is stopped with SIGTERM or with <c>corosync-cfgtool -H --force</c>.</para>
/// <para>Source: corosync_cfg_initialize(3), protocol-docs/cfg.md, "TESTSHUTDOWN event".</para>
/// </remarks>
public readonly record struct TestShutdownEvent(CfgShutdownFlags Flags) : IWireEvent<TestShutdownEvent>
{
    /// <inheritdoc/>
    public static int Id => 10;

    /// <summary>The size of the message in bytes.</summary>
    public static int Size => CfgLayout.TestShutdown.Size;

    /// <inheritdoc/>
    public static TestShutdownEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "TESTSHUTDOWN event", Id, Size);
        return new TestShutdownEvent((CfgShutdownFlags)reader.UInt32(CfgLayout.TestShutdown.Flags));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, Size, CorosyncError.Ok);
        writer.UInt32(CfgLayout.TestShutdown.Flags, (uint)Flags);
        return writer.Length;
    }
}

/// <summary>
/// The kind of shutdown that was requested of corosync, which determines whether its clients can prevent it.
/// </summary>
/// <remarks>
/// <para>If corosync sends a value that has no name in this enum, the value is passed on unchanged.</para>
/// <para>
/// Source: corosync_cfg_try_shutdown(3) (<c>corosync_cfg_shutdown_flags_t</c>), protocol-docs/cfg.md,
/// "TESTSHUTDOWN event".
/// </para>
/// </remarks>
public enum CfgShutdownFlags
{
    /// <summary>
    /// corosync shuts down only if all subscribed clients agree (COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST).
    /// </summary>
    Request = 0,

    /// <summary>
    /// corosync asks the subscribed clients, but shuts down regardless of their replies
    /// (COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS).
    /// </summary>
    Regardless = 1,

    /// <summary>
    /// corosync shuts down immediately, without asking its clients (COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE).
    /// </summary>
    Immediate = 2,
}
