using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed.Protocol;

/// <summary>
/// Somebody has asked this node's corosync to stop. This is the message behind cfg's shutdown callback. The daemon
/// waits for the replies of all tracking clients.
/// </summary>
/// <param name="Flags">How corosync is to stop.</param>
/// <remarks>Source: corosync_cfg_initialize(3), protocol-docs/cfg.md, "TESTSHUTDOWN event".</remarks>
public readonly record struct TestShutdownEvent(CfgShutdownFlags Flags) : IWireEvent<TestShutdownEvent>
{
    /// <inheritdoc/>
    public static int Id => 10;

    /// <summary>Bytes of the message.</summary>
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

/// <summary>How corosync was asked to stop. A daemon can send other numbers; they are kept.</summary>
/// <remarks>
/// Source: corosync_cfg_try_shutdown(3) (<c>corosync_cfg_shutdown_flags_t</c>), protocol-docs/cfg.md, "TESTSHUTDOWN
/// event".
/// </remarks>
public enum CfgShutdownFlags
{
    /// <summary>It stops only if all agree (COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST).</summary>
    Request = 0,

    /// <summary>It stops whatever the replies are (COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS).</summary>
    Regardless = 1,

    /// <summary>It stops at once; nobody is asked (COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE).</summary>
    Immediate = 2,
}
