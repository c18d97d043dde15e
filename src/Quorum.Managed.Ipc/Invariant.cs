using System.Globalization;

namespace Quorum.Managed.Ipc;

// Writes and reads numbers in the same way on every machine. CultureInfo.InvariantCulture would do that too, but its
// number format loads ICU, and .NET ends the process if an image has no ICU.
internal static class Invariant
{
    // Only for numbers: a date that is formatted with it gets the current culture.
    public static NumberFormatInfo Numbers { get; } = NumberFormatInfo.ReadOnly(new());

    public static string Text(FormattableString text) => text.ToString(Numbers);
}
