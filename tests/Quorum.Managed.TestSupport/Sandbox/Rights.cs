using System.Diagnostics;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// What this process may not do, as a reason for <see cref="Requirement.Check"/>, or null if it may. Each right is
/// tried, because root in a container lacks some of them, and some systems forbid user namespaces.
/// </summary>
public static class Rights
{
    private static readonly Lazy<string?> Namespaces = new(static () => TryAsRoot(
        "to make namespaces", "unshare", "--mount", "--pid", "--fork", "--mount-proc", "true"));

    private static readonly Lazy<string?> Users = new(static () => TryAsRoot(
        "to act as another user", "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "true"));

    private static readonly Lazy<string?> Mounts = new(static () => Environment.IsPrivilegedProcess
        ? Namespaces.Value
        : Try("needs root or a user namespace", "unshare", "--map-root-user", "--mount", "true"));

    // nice would only warn.
    private static readonly Lazy<string?> Priority = new(static () => TryAsRoot(
        "to raise a priority", "sh", "-c", "renice -n -10 -p $$ >/dev/null"));

    /// <summary>Why this process cannot make mount and PID namespaces as root.</summary>
    public static string? WhyNoNamespaces => Namespaces.Value;

    /// <summary>Why this process cannot become another user, or give a file to one.</summary>
    public static string? WhyNoOtherUser => Users.Value;

    /// <summary>Why this process cannot mount, not even as the root of a user namespace.</summary>
    public static string? WhyNoMounts => Mounts.Value;

    /// <summary>Why this process cannot give another one a higher priority.</summary>
    public static string? WhyNoPriority => Priority.Value;

    private static string? TryAsRoot(string purpose, params string[] command) => Environment.IsPrivilegedProcess
        ? Try($"root lacks the right {purpose}", command)
        : $"needs root {purpose}";

    private static string? Try(string reason, params string[] command)
    {
        using Process process = Process.Start(new ProcessStartInfo("env", command) { RedirectStandardError = true })!;
        string error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : $"{reason} ({error.Trim()})";
    }
}
