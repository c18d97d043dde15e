using System.Runtime.CompilerServices;
using System.Text;

namespace Quorum.Managed.Simulation.Tests;

// The text of a violation. It is only put together if there is one, because the checker runs very often.
[InterpolatedStringHandler]
internal readonly struct Complaint
{
    private readonly StringBuilder? _text;

    public Complaint(int literalLength, int formattedCount, bool holds, out bool isNeeded)
    {
        isNeeded = !holds;
        _text = holds ? null : new StringBuilder(literalLength + formattedCount);
    }

    public void AppendLiteral(string text) => _text!.Append(text);

    public void AppendFormatted<T>(T value) => _text!.Append(value is TimeSpan time ? Story.Of(time) : value);

    public override string ToString() => _text?.ToString() ?? "";
}
