namespace Quorum.Managed.Cli;

// Reads files of /proc and /sys, which a sandbox may hide, and which vanish with their process or control group.
internal static class KernelFile
{
    // Empty if the file cannot be read.
    public static string[] ReadLines(string path)
    {
        try
        {
            // Most control groups lack some files, and the first exception of a process takes milliseconds.
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
