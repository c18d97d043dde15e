using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Native;

// The work of libquorum's functions, which Boundary/functions.c exports. An exception that left one of these methods
// would abort the program, so each becomes a Result.
[SuppressMessage("Design", "CA1031", Justification = "No exception may reach C.")]
internal static unsafe class Libquorum
{
    private static Result BadHandle => new(CorosyncError.BadHandle);

    [UnmanagedCallersOnly(EntryPoint = "managed_initialize")]
    public static Result Initialize(
        ulong* handle, QuorumModel model, nint quorumCallback, nint nodeListCallback, uint* type, nint context)
    {
        try
        {
            FailureClasses.Initialize();
            Finalizers.RunIfDue();
            Client client = new(model, quorumCallback, nodeListCallback) { Context = context };
            *type = (uint)client.Connection.QuorumType;
            *handle = Handles.Add(client);
            return Result.Ok;
        }
        catch (Exception e)
        {
            return Result.Of(e);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_finalize")]
    public static Result Close(ulong handle) => Call(handle, handle, static (client, handle) =>
    {
        bool isFirst = Handles.TryRemove(handle);
        client.Connection.Dispose();
        return isFirst ? Result.Ok : BadHandle;
    });

    [UnmanagedCallersOnly(EntryPoint = "managed_getquorate")]
    public static Result GetQuorate(ulong handle, int* quorate) =>
        Read(handle, quorate, static client => client.Connection.GetQuorate() ? 1 : 0);

    [UnmanagedCallersOnly(EntryPoint = "managed_fd_get")]
    public static Result GetDescriptor(ulong handle, int* descriptor) =>
        Read(handle, descriptor, static client => (int)client.Connection.PollHandle.DangerousGetHandle());

    [UnmanagedCallersOnly(EntryPoint = "managed_context_get")]
    public static Result GetContext(ulong handle, nint* context) =>
        Read(handle, context, static client => client.Context);

    [UnmanagedCallersOnly(EntryPoint = "managed_context_set")]
    public static Result SetContext(ulong handle, nint context) => Call(handle, context, static (client, context) =>
    {
        client.Context = context;
        return Result.Ok;
    });

    [UnmanagedCallersOnly(EntryPoint = "managed_trackstart")]
    public static Result TrackStart(ulong handle, uint flags) => Call(handle, flags, static (client, flags) =>
    {
        client.Connection.TrackStart((TrackFlags)flags);
        return Result.Ok;
    });

    [UnmanagedCallersOnly(EntryPoint = "managed_trackstop")]
    public static Result TrackStop(ulong handle) => Call(handle, 0, static (client, _) =>
    {
        client.Connection.TrackStop();
        return Result.Ok;
    });

    // One step of quorum_dispatch. Returns TryAgain if there is no event.
    [UnmanagedCallersOnly(EntryPoint = "managed_take")]
    public static Result Take(ulong handle, Notification* next) => Call(
        handle,
        (nint)next,
        static (client, next) => client.TryTake((Notification*)next) ? Result.Ok : new(CorosyncError.TryAgain));

    // Writes a value to the program's variable. After a failure the variable stays as it was.
    private static Result Read<T>(ulong handle, T* variable, Func<Client, T> read)
        where T : unmanaged => Call(handle, (Variable: (nint)variable, Read: read), static (client, state) =>
        {
            if (state.Variable == 0)
            {
                return new Result(CorosyncError.InvalidParam);
            }

            *(T*)state.Variable = state.Read(client);
            return Result.Ok;
        });

    private static Result Call<T>(ulong handle, T argument, Func<Client, T, Result> work)
    {
        try
        {
            Finalizers.RunIfDue();
            return Handles.Find(handle) is { } client ? work(client, argument) : BadHandle;
        }
        catch (Exception e)
        {
            return Result.Of(e);
        }
    }
}
