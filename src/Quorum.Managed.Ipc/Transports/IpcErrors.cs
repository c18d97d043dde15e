namespace Quorum.Managed.Ipc;

// The errors that can occur on an established connection. A message says what happened; its remedy says what to do.
internal static class IpcErrors
{
    public const string RaiseFileLimit = "Raise the limit (ulimit -n, LimitNOFILE=) or close connections.";

    // Begins the sentence of a timeout that says what became of the request. It ends at the next full stop.
    public const string RequestWas = " The request was ";

    // ENFILE is the limit of the whole machine, where that of the process cannot help.
    public static string RaiseFileLimitFor(int errno) =>
        errno == Errno.ENFILE ? "Raise the machine's limit (sysctl fs.file-max) or close files." : RaiseFileLimit;

    public static IpcClosedException Gone(IpcStage stage) => new(
        stage, Errno.ENOTCONN, "The daemon closed the connection, or died.", IpcOptionNames.Reconnect);

    public static IpcClosedException Corrupt(IpcStage stage, Exception cause) => new(
        stage,
        Errno.EBADMSG,
        "The daemon's side of the connection does not follow the protocol: " + cause.Message,
        IpcOptionNames.Reconnect,
        cause);

    public static IpcClosedException Again(IpcStage stage, IpcClosedException first) => new(
        stage, first.Errno, "The connection was closed earlier: " + first.Message, null, first);

    // time is the whole time limit that the caller gave, not the part that was left for this request.
    public static IpcException RequestTimedOut(TimeSpan time, IpcAddress daemon, bool isSent, int callsAhead) => new(
        IpcStage.Request,
        Errno.ETIMEDOUT,
        Invariant.Text($"The daemon at {daemon} did not answer within {time.TotalSeconds:0.#######} s.")
        + (isSent ? "" : $"{RequestWas}not sent; {Waiting(callsAhead)}."),
        "It may be stopped, overloaded, or changing membership.");

    // The daemon works, and the request has spent its time behind other calls.
    public static IpcException QueueTimedOut(
        TimeSpan time, IpcAddress daemon, bool isSent, int callsAhead, TimeSpan silence) => new(
        IpcStage.Request,
        Errno.ETIMEDOUT,
        string.Create(
            Invariant.Numbers,
            $"A call timed out after {time.TotalSeconds:0.#######} s, while the daemon at {daemon} was answering other "
            + $"calls.{RequestWas}{(isSent ? "sent late" : "not sent")}; {Waiting(callsAhead)}, and the last call was "
            + $"served {silence.TotalMilliseconds:0} ms ago."),
        "Unless the daemon has just paused or the thread pool is starved, make fewer calls at once.");

    // The time limit passed when only a part of a batch had been sent. The error must not mean "try again", because the
    // caller would then send the first part twice.
    public static IpcException PartlySent(int sent, int all, TimeSpan time) => new(
        IpcStage.Request,
        Errno.EBADE,
        Invariant.Text(
            $"The daemon took {sent} of {all} messages within {time.TotalSeconds:0.#######} s."),
        "The rest was not sent.");

    // The daemon has taken the request, so it is neither suspended nor busy forming a ring: the answer is lost.
    public static IpcClosedException Unanswered(TimeSpan time) => new(
        IpcStage.Request,
        Errno.EBADMSG,
        Invariant.Text(
            $"The daemon took a request and did not answer it within {time.TotalSeconds:0.###} s."),
        IpcOptionNames.Reconnect);

    public static IpcException RequestTooLarge(int length, int limit) => new(
        IpcStage.Request,
        Errno.EMSGSIZE,
        string.Create(
            Invariant.Numbers,
            $"A request of {length} bytes is larger than the {limit} that the daemon granted."),
        $"Ask for more with {IpcOptionNames.MaxMessageSize}.");

    public static IpcClosedException TooLong(IpcStage stage, int length, int bufferSize) => new(
        stage,
        Errno.EBADMSG,
        string.Create(
            Invariant.Numbers,
            $"The daemon sent a message of {length} bytes; the caller's buffer has room for {bufferSize}."),
        IpcOptionNames.Reconnect);

    public static IpcException CannotPoll(int errno) => new(
        IpcStage.Event,
        errno,
        Invariant.Text($"The descriptor to poll could not be made (errno {errno})."),
        errno == Errno.EMFILE ? RaiseFileLimit : null);

    private static string Waiting(int calls) => string.Create(
        Invariant.Numbers,
        $"{calls} other {(calls == 1 ? "call was" : "calls were")} waiting on this connection before it");
}
