using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// Runs functions as another user, each on a thread of its own that ends with the call. The thread's ids are changed by
/// bare system calls, because the C library's functions change the whole process. The function must stay on its thread.
/// Needs root.
/// </summary>
public static class OtherUser
{
    private static readonly Lazy<Assembly[]> AllAssemblies = new(static () =>
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(static path => Assembly.Load(Path.GetFileNameWithoutExtension(path))),
    ]);

    /// <summary>Runs a function with these ids and supplementary groups; what it throws comes out unchanged.</summary>
    /// <remarks>With a real uid or gid of its own, the thread is like a set-uid or set-gid program.</remarks>
    public static T Run<T>(
        uint uid, uint gid, IReadOnlyList<uint> groups, Func<T> function, uint? realUid = null, uint? realGid = null)
    {
        // The other user may be unable to read the clone or the runtime. If that thread were the first to need an
        // assembly, the runtime would remember the failure, and all later tests would fail too.
        _ = AllAssemblies.Value;
        TaskCompletionSource<T> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Thread thread = new(() =>
        {
            try
            {
                Become(realUid ?? uid, uid, realGid ?? gid, gid, [.. groups]);
                result.SetResult(function());
            }
            catch (Exception e)
            {
                result.SetException(e);
            }
        })
        { IsBackground = true };
        thread.Start();
        return result.Task.GetAwaiter().GetResult();
    }

    /// <summary>Sets the process's limit of open files to what is open now, while an action runs.</summary>
    public static void RunWithoutFreeDescriptors(Action action)
    {
        ulong[] before = new ulong[2];
        Check(NativeLibc.Limit(0, NativeLibc.OpenFiles, null, before));
        int highest = Directory.GetFiles("/proc/self/fd")
            .Max(path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture));
        List<FileStream> gaps = [];
        try
        {
            // The kernel gives out the lowest free number, so the gaps below the highest have to be filled.
            FileStream file;
            do
            {
                file = File.OpenRead("/dev/null");
                gaps.Add(file);
            }
            while (file.SafeFileHandle.DangerousGetHandle() <= highest);
            ulong limit = (ulong)file.SafeFileHandle.DangerousGetHandle() + 1;
            Check(NativeLibc.Limit(0, NativeLibc.OpenFiles, [limit, before[1]], null));
            action();
        }
        finally
        {
            Check(NativeLibc.Limit(0, NativeLibc.OpenFiles, before, null));
            gaps.ForEach(gap => gap.Dispose());
        }
    }

    /// <summary>chown(2).</summary>
    public static void ChangeOwner(string path, uint uid, uint gid) => Check(NativeLibc.ChangeOwner(path, uid, gid));

    /// <summary>chmod(2).</summary>
    public static void ChangeMode(string path, uint mode) => Check(NativeLibc.ChangeMode(path, mode));

    private static void Become(uint realUid, uint uid, uint realGid, uint gid, uint[] groups)
    {
        bool x64 = RuntimeInformation.ProcessArchitecture == Architecture.X64;
        Check(NativeLibc.Call(x64 ? 116 : 159, groups.Length, groups, 0));
        Check(NativeLibc.Call(x64 ? 119 : 149, (nint)realGid, (nint)gid, (nint)gid));
        Check(NativeLibc.Call(x64 ? 117 : 147, (nint)realUid, (nint)uid, (nint)uid));
    }

    private static void Check(nint result)
    {
        if (result < 0)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }
}
