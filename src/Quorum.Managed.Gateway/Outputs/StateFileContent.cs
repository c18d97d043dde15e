using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Gateway;

// The format of a state file.
internal enum StateFormat
{
    // 0 while quorate, otherwise 1. keepalived's track_file with weight 0 treats every number except 0 as a fault.
    Keepalived = 0,

    // An object with the state, "quorate" and the expiry.
    Json = 1,
}

// One content of the state file. Immutable. The gateway sends it to the keeper as one line. End is the time at which a
// "quorate" expires. WallEnd is the same time on the wall clock, for the file's readers. Other states do not expire.
internal sealed record StateFileContent(Moment? End, DateTime WallEnd, string Content)
{
    // The number of bytes that a processor copies at once. Each field of the JSON has this width, so that a reader sees
    // a field's old or new value, but never a mixture.
    private const int FieldWidth = 64;

    // The format of a file for which the user has chosen none.
    public static StateFormat FormatOf(string file) =>
        file.EndsWith(".json", StringComparison.OrdinalIgnoreCase) ? StateFormat.Json : StateFormat.Keepalived;

    public static StateFileContent Not(
        StateFormat format, QuorumState state = QuorumState.Unknown, string? ringId = null) =>
        new(null, default, Text(format, state, "null", "null", ringId));

    public static StateFileContent Quorate(StateFormat format, Moment end, DateTime wallEnd, string? ringId) => new(
        end,
        wallEnd,
        Text(
            format,
            QuorumState.Quorate,
            $"\"{wallEnd.ToString("O", CultureInfo.InvariantCulture)}\"",
            end.Nanoseconds.ToString(CultureInfo.InvariantCulture),
            ringId));

    // Writes the state into the existing file. The file is never replaced, because a reader may hold it open, or have
    // only this file mounted in a container, and would then see the old file forever. All texts of a format have the
    // same length and are written at once, so that no reader sees half a text. While the file says "quorate", its
    // modification time is the time at which that expires. Returns the problem, or an empty text.
    public string WriteTo(string path)
    {
        try
        {
            Write(path);
            return "";
        }
        catch (Exception e)
        {
            // Catch every exception: if the process ended here, nothing would take back a "quorate" any more.
            return e.Message.ReplaceLineEndings(" ");
        }
    }

    // This works because no content has a line break. If there is no end, the number is 0.
    public string ToLine() =>
        string.Create(CultureInfo.InvariantCulture, $"{End?.Nanoseconds ?? 0} {WallEnd.Ticks} {Content}");

    public static StateFileContent Parse(string line)
    {
        string[] parts = line.Split(' ', 3);
        return parts.Length == 3
            ? new StateFileContent(
                long.Parse(parts[0], CultureInfo.InvariantCulture) is not 0 and var end ? Moment.At(end) : null,
                new DateTime(long.Parse(parts[1], CultureInfo.InvariantCulture), DateTimeKind.Utc),
                parts[2])
            : throw new FormatException("The line is cut.");
    }

    private void Write(string path)
    {
        if (!GivenPath.MayBePlainFile(path))
        {
            throw new IOException($"'{path}' is not a regular file.");
        }

        using SafeFileHandle file = Open(path);
        byte[] text = Encoding.UTF8.GetBytes(Content + "\n");
        byte[] found = new byte[text.Length + 1];
        int length = RandomAccess.Read(file, found, 0);
        if (!text.AsSpan().SequenceEqual(found.AsSpan(0, length)))
        {
            RandomAccess.Write(file, text, 0);
            if (length > text.Length)
            {
                RandomAccess.SetLength(file, text.Length);
            }
        }

        if (End is not null && File.GetLastWriteTimeUtc(file) != WallEnd)
        {
            File.SetLastWriteTimeUtc(file, WallEnd);
        }
    }

    private static string Text(StateFormat format, QuorumState state, string end, string leaseEnd, string? ringId)
    {
        bool isQuorate = state == QuorumState.Quorate;
        if (format == StateFormat.Keepalived)
        {
            return isQuorate ? "0" : "1";
        }

        string[] fields =
        [
            $"{{\"state\":\"{QuorumStateNames.NameOf(state)}\",\"quorate\":{(isQuorate ? "true" : "false")},",
            $"\"validUntil\":{end},",
            $"\"leaseEndBoottimeNanoseconds\":{leaseEnd},",
            $"\"ringId\":{(ringId is null ? "null" : $"\"{ringId}\"")}",
        ];
        return string.Concat(fields.Select(static field => field.PadRight(FieldWidth))) + "}";
    }

    private static SafeFileHandle Open(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        }
        catch (UnauthorizedAccessException)
        {
            // Another user has left this file behind, and it may say "quorate".
            File.Delete(path);
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        }
    }
}
