using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Quorum.Managed;

/// <summary>
/// Gives the tests, and the programs that they start, the same environment whoever runs them. Each test project
/// compiles this file. It runs before all other code, because static fields of fixtures read the environment.
/// </summary>
internal static class UsualEnvironment
{
    private const int MayWriteAndExecute = 3;

    [ModuleInitializer]
    internal static void Set()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        // Other users must be able to read what a test writes for them.
        _ = SetMask(0b_000_010_010);

        // Tests read the messages of other programs. "dotnet test" may name another runtime for one architecture.
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (name == "LANGUAGE" || name.Split('_') is ["LC", _] or ["DOTNET", "ROOT", _])
            {
                Environment.SetEnvironmentVariable(name, null);
            }
        }

        Environment.SetEnvironmentVariable("LANG", "C.UTF-8");
        string? direct = Read("no_proxy") ?? Read("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", direct is "*" ? direct : $"localhost,127.0.0.1,::1,{direct}");

        // Programs run on the runtime of the tests. After "su", root's PATH lacks the folders of the daemons.
        string dotnet = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        Environment.SetEnvironmentVariable("DOTNET_ROOT", dotnet);
        Environment.SetEnvironmentVariable("PATH", $"{dotnet}:{Read("PATH")}:/usr/sbin:/sbin");

        if (Array.Find([Path.GetTempPath(), "/tmp/", "/var/tmp/"], CanHoldTemporaryFiles) is { } temporary)
        {
            Environment.SetEnvironmentVariable("TMPDIR", temporary.TrimEnd('/'));
        }
    }

    private static string? Read(string name) => Environment.GetEnvironmentVariable(name);

    // The folder gets sockets, whose paths are limited to 107 bytes, programs, and files for other users. Its path
    // stands in shell scripts without quotes.
    [SupportedOSPlatform("linux")]
    private static bool CanHoldTemporaryFiles(string folder)
    {
        if (folder is not ['/', ..] or { Length: > 20 }
            || !folder.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '/' or '-' or '_' or '.'))
        {
            return false;
        }

        string program = Path.Combine(folder, "quorum-" + Guid.NewGuid().ToString("N"));
        try
        {
            for (DirectoryInfo? each = new(folder); each is not null; each = each.Parent)
            {
                if (each.LinkTarget is not null || !each.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                {
                    return false;
                }
            }

            using FileStream file = File.Create(program, 0, FileOptions.DeleteOnClose);
            File.SetUnixFileMode(program, UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            return Access(Encoding.ASCII.GetBytes(program + '\0'), MayWriteAndExecute) == 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "umask")]
    private static extern uint SetMask(uint mask);

    [DllImport("libc", EntryPoint = "access")]
    private static extern int Access(byte[] path, int rights);
}
