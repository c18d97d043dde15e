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
    public static Result Close(ulong handle)
    {
        return Call(handle, handle, &Work);

        static Result Work(Client client, ulong handle)
        {
            bool isFirst = Handles.TryRemove(handle);
            client.Connection.Dispose();
            return isFirst ? Result.Ok : BadHandle;
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_getquorate")]
    public static Result GetQuorate(ulong handle, int* quorate)
    {
        return Read(handle, quorate, &Value);

        static int Value(Client client) => client.Connection.GetQuorate() ? 1 : 0;
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_fd_get")]
    public static Result GetDescriptor(ulong handle, int* descriptor)
    {
        return Read(handle, descriptor, &Value);

        static int Value(Client client) => (int)client.Connection.PollHandle.DangerousGetHandle();
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_context_get")]
    public static Result GetContext(ulong handle, nint* context)
    {
        return Read(handle, context, &Value);

        static nint Value(Client client) => client.Context;
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_context_set")]
    public static Result SetContext(ulong handle, nint context)
    {
        return Call(handle, context, &Work);

        static Result Work(Client client, nint context)
        {
            client.Context = context;
            return Result.Ok;
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_trackstart")]
    public static Result TrackStart(ulong handle, uint flags)
    {
        return Call(handle, flags, &Work);

        static Result Work(Client client, uint flags)
        {
            client.Connection.TrackStart((TrackFlags)flags);
            return Result.Ok;
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "managed_trackstop")]
    public static Result TrackStop(ulong handle)
    {
        return Call(handle, 0, &Work);

        static Result Work(Client client, int _)
        {
            client.Connection.TrackStop();
            return Result.Ok;
        }
    }

    // One step of quorum_dispatch. Returns TryAgain if there is no event.
    [UnmanagedCallersOnly(EntryPoint = "managed_take")]
    public static Result Take(ulong handle, Notification* next)
    {
        return Call(handle, (nint)next, &Work);

        static Result Work(Client client, nint next) =>
            client.TryTake((Notification*)next) ? Result.Ok : new(CorosyncError.TryAgain);
    }

    // Writes a value to the program's variable. After a failure the variable stays as it was.
    private static Result Read<T>(ulong handle, T* variable, delegate*<Client, T> read)
        where T : unmanaged
    {
        return Call(handle, ((nint)variable, (nint)read), &Work);

        static Result Work(Client client, (nint Variable, nint Read) state)
        {
            if (state.Variable == 0)
            {
                return new Result(CorosyncError.InvalidParam);
            }

            *(T*)state.Variable = ((delegate*<Client, T>)state.Read)(client);
            return Result.Ok;
        }
    }

    // Takes a pointer, because the first use of a lambda allocates its delegate, and would do so outside this try.
    private static Result Call<T>(ulong handle, T argument, delegate*<Client, T, Result> work)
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
