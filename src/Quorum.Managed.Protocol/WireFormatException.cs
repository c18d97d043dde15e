using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Quorum.Managed.Protocol;

/// <summary>
/// The exception that is thrown when a received message does not follow the protocol. The <c>Read</c> methods of the
/// message types throw no other exception for bad input.
/// </summary>
/// <remarks>After this exception, the connection that delivered the message can no longer be trusted.</remarks>
public sealed class WireFormatException : Exception
{
    /// <summary>Creates the exception with the specified error message.</summary>
    /// <param name="message">A description of what was expected and what was found.</param>
    public WireFormatException(string message)
        : base(message)
    {
    }
}

/// <summary>Methods that throw. They keep the formatting of messages out of the readers' hot paths.</summary>
internal static class Throw
{
    [DoesNotReturn]
    public static void Malformed(string message, string reason) =>
        throw new WireFormatException($"{message}: {reason}");

    [DoesNotReturn]
    public static void Truncated(string message, int needed, int found) =>
        Malformed(message, $"{needed} bytes needed, {found} found.");

    [DoesNotReturn]
    public static void WrongId(string message, int expected, int found) =>
        Malformed(message, $"id {expected} expected, {WireText.Of(found)} found.");

    [DoesNotReturn]
    public static void WrongSize(string message, int expected, int found) =>
        Malformed(message, $"its header must say {expected} bytes and says {WireText.Of(found)}.");

    [DoesNotReturn]
    public static void SizeOutOfRange(string message, int atLeast, int atMost, int found) =>
        Malformed(message, $"its header says {WireText.Of(found)} bytes; {atLeast} to {atMost} are possible here.");

    [DoesNotReturn]
    public static void TooManyNodes(string message, uint found) =>
        Malformed(message, $"a list of {found} nodes; a cluster has at most {WireLimits.MaxNodes}.");

    [DoesNotReturn]
    public static void NotABoolean(string message, uint found) =>
        Malformed(message, $"quorate must be 0 or 1 and is {found}.");

    [DoesNotReturn]
    public static void BadArgument(string parameter, string reason) => throw new ArgumentException(reason, parameter);

    [DoesNotReturn]
    public static void DestinationTooSmall(string parameter, int needed, int found) =>
        BadArgument(parameter, $"{needed} bytes are needed, {found} are there.");

    /// <summary>Refuses a name that does not fit into its field with a NUL at its end.</summary>
    public static void IfNoName(string name, int capacity, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        if (name.Contains('\0', StringComparison.Ordinal))
        {
            BadArgument(parameter, "A name cannot contain a NUL.");
        }

        if (Encoding.UTF8.GetByteCount(name) >= capacity)
        {
            BadArgument(parameter, $"A name can have at most {capacity - 1} bytes.");
        }
    }

    /// <summary>Refuses a list that is longer than any cluster.</summary>
    public static void IfTooLong(int nodes, string parameter, int most = WireLimits.MaxNodes)
    {
        if (nodes > most)
        {
            BadArgument(parameter, $"{nodes} nodes; a cluster has at most {WireLimits.MaxNodes}.");
        }
    }
}
