namespace Quorum.Managed.Ipc;

// Formats a list for the ToString of a record. The text that the compiler generates has only the name of its type.
internal static class ListText
{
    // Null is empty text, as in the generated text.
    public static string Of<T>(IEnumerable<T>? items) => items is null ? "" : $"[{string.Join(", ", items)}]";
}
