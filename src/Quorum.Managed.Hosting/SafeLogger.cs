using System.Collections.ObjectModel;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// A logger can throw, for example if its disk is full. Many lines of this library are logged inside the user's work or
// calls, where that error would count as the user's. So a line that cannot be logged is dropped.
//
// Any text in a line can come from another process or node, so its control characters are replaced here.
//
// getLogger returns null while there is no logger.
internal sealed class SafeLogger(Func<ILogger?> getLogger) : ILogger
{
    public SafeLogger(ILogger logger)
        : this(() => logger)
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel)
    {
        bool isEnabled = false;
        UserCode.Run(level => isEnabled = getLogger()?.IsEnabled(level) is true, logLevel);
        return isEnabled;
    }

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        UserCode.Run(
            level =>
            {
                PrintableLine line =
                    new(formatter(state, exception), state as IEnumerable<KeyValuePair<string, object?>>);
                getLogger()?.Log(level, eventId, line, exception, static (each, _) => each.ToString());
            },
            logLevel);

    // Structured loggers do not use the text, but build their own from the fields.
    private sealed class PrintableLine(string text, IEnumerable<KeyValuePair<string, object?>>? fields)
        : ReadOnlyCollection<KeyValuePair<string, object?>>([.. (fields ?? []).Select(Printable)])
    {
        public override string ToString() => PrintableText.Of(text);

        private static KeyValuePair<string, object?> Printable(KeyValuePair<string, object?> field) =>
            field.Value is string value ? new(field.Key, PrintableText.Of(value)) : field;
    }
}
