using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// A logger can throw, for example if its disk is full. Many lines of this library are logged inside the user's work or
// calls, where that error would count as the user's. So a line that cannot be logged is dropped.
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
        UserCode.Run(level => getLogger()?.Log(level, eventId, state, exception, formatter), logLevel);
}
