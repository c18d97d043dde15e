namespace Quorum.Managed.TestSupport;

/// <summary>
/// For a program with a time limit that its test cannot widen: it has to keep a lease or a term, or it is a sample that
/// connects once with the library's own timeout.
/// </summary>
public static class Urgent
{
    /// <summary>
    /// Returns a command that gets the processor before the compilers and the other tests, as corosync does. Without
    /// the right to raise a priority, it returns the command as it is.
    /// </summary>
    public static string[] Command(params string[] command) =>
        Rights.WhyNoPriority is null ? ["nice", "-n", "-10", .. command] : command;
}
