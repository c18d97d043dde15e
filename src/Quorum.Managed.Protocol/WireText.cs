using System.Globalization;

namespace Quorum.Managed.Protocol;

/// <summary>
/// Writes and reads numbers that may have a sign or a fraction. The number format of any culture, even the invariant
/// one, would load ICU, and .NET ends the process if an image has no ICU.
/// </summary>
internal static class WireText
{
    public static NumberFormatInfo Numbers { get; } = NumberFormatInfo.ReadOnly(new());

    public static string Of(int number) => number.ToString(Numbers);
}
