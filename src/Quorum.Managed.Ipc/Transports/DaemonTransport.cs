using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Ipc;

// The common part of both transports: the connection ends when its setup socket does, whichever transport carries the
// messages.
internal abstract class DaemonTransport(ConnectionResources resources) : IpcTransport
{
    public sealed override SafeHandle PollHandle
    {
        get
        {
            using HandleScope scope = new(Resources);
            return Resources.PollHandle(CreatePollHandle);
        }
    }

    protected ConnectionResources Resources { get; } = resources;

    protected SetupSocket Setup { get; } = resources.Setup;

    public sealed override void ThrowIfGone(IpcStage stage)
    {
        using HandleScope scope = new(Resources);
        if (!Setup.IsPeerConnected())
        {
            throw IpcErrors.Gone(stage);
        }
    }

    public sealed override void Break()
    {
        if (!Resources.IsClosed)
        {
            try
            {
                using HandleScope scope = new(Resources);
                Setup.Handle.Shutdown();
            }
            catch (ObjectDisposedException)
            {
                // Close was called first, so there is nothing left to do.
            }
        }
    }

    public sealed override void Close()
    {
        Break();
        Resources.Dispose();
    }

    protected abstract SafeFileHandle CreatePollHandle();
}
