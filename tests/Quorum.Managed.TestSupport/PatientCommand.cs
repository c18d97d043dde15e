namespace Quorum.Managed.TestSupport;

/// <summary>Arguments of the <c>quorum</c> command for a busy machine.</summary>
public static class PatientCommand
{
    /// <summary>
    /// Lets a command wait a minute for the daemon's answer, where a test names no limit. By itself it waits five
    /// seconds, which can be too short.
    /// </summary>
    public static string[] Arguments(string[] arguments) =>
        arguments is ["check" or "leaders" or "links" or "map" or "nodes" or "status" or "watch", ..]
            && !arguments.Any(static each => each == "--help" || each.StartsWith("--timeout", StringComparison.Ordinal))
            ? [arguments[0], "--timeout", "1m", .. arguments[1..]]
            : arguments;
}
