namespace Quorum.Managed.Protocol;

/// <summary>
/// corosync's error codes. The numeric values are those of <c>cs_error_t</c> in corosync/corotypes.h.
/// </summary>
public enum CorosyncError
{
    /// <summary>
    /// No error code is set. corosync does not use this value, and reports success as <see cref="Ok"/>.
    /// </summary>
    None = 0,

    /// <summary>The operation succeeded (CS_OK). The library never throws an exception for this code.</summary>
    Ok = 1,

    /// <summary>The connection failed, or corosync has exited (CS_ERR_LIBRARY).</summary>
    Library = 2,

    /// <summary>The versions are not compatible (CS_ERR_VERSION).</summary>
    Version = 3,

    /// <summary>Initialisation failed (CS_ERR_INIT).</summary>
    Init = 4,

    /// <summary>The operation timed out (CS_ERR_TIMEOUT).</summary>
    Timeout = 5,

    /// <summary>A resource is temporarily unavailable, so try again later (CS_ERR_TRY_AGAIN).</summary>
    TryAgain = 6,

    /// <summary>Invalid argument (CS_ERR_INVALID_PARAM).</summary>
    InvalidParam = 7,

    /// <summary>Not enough memory (CS_ERR_NO_MEMORY).</summary>
    NoMemory = 8,

    /// <summary>
    /// A handle is not valid, for example because the connection was already closed or corosync does not know the cmap
    /// iterator (CS_ERR_BAD_HANDLE).
    /// </summary>
    BadHandle = 9,

    /// <summary>The resource is busy (CS_ERR_BUSY).</summary>
    Busy = 10,

    /// <summary>Permission denied (CS_ERR_ACCESS).</summary>
    Access = 11,

    /// <summary>The requested item, such as a key or a node, does not exist (CS_ERR_NOT_EXIST).</summary>
    NotExist = 12,

    /// <summary>A name or value is too long (CS_ERR_NAME_TOO_LONG).</summary>
    NameTooLong = 13,

    /// <summary>
    /// The item already exists (CS_ERR_EXIST). For example, corosync returns this code if a client subscribes to quorum
    /// events twice.
    /// </summary>
    Exist = 14,

    /// <summary>There is no space left, for example in /dev/shm (CS_ERR_NO_SPACE).</summary>
    NoSpace = 15,

    /// <summary>
    /// The operation was interrupted (CS_ERR_INTERRUPT). The cause is a signal, or a change of a group's members while
    /// a long message was being sent to it.
    /// </summary>
    Interrupt = 16,

    /// <summary>Name not found (CS_ERR_NAME_NOT_FOUND).</summary>
    NameNotFound = 17,

    /// <summary>Out of resources (CS_ERR_NO_RESOURCES).</summary>
    NoResources = 18,

    /// <summary>The requested protocol or functionality is not supported (CS_ERR_NOT_SUPPORTED).</summary>
    NotSupported = 19,

    /// <summary>Bad operation (CS_ERR_BAD_OPERATION).</summary>
    BadOperation = 20,

    /// <summary>The operation failed (CS_ERR_FAILED_OPERATION).</summary>
    FailedOperation = 21,

    /// <summary>A message was malformed (CS_ERR_MESSAGE_ERROR).</summary>
    MessageError = 22,

    /// <summary>Queue full (CS_ERR_QUEUE_FULL).</summary>
    QueueFull = 23,

    /// <summary>Queue not available (CS_ERR_QUEUE_NOT_AVAILABLE).</summary>
    QueueNotAvailable = 24,

    /// <summary>Bad flags (CS_ERR_BAD_FLAGS).</summary>
    BadFlags = 25,

    /// <summary>A message is too big (CS_ERR_TOO_BIG).</summary>
    TooBig = 26,

    /// <summary>An iterator over keys or groups has no more entries (CS_ERR_NO_SECTIONS).</summary>
    NoSections = 27,

    /// <summary>Context not found (CS_ERR_CONTEXT_NOT_FOUND).</summary>
    ContextNotFound = 28,

    /// <summary>Too many groups (CS_ERR_TOO_MANY_GROUPS).</summary>
    TooManyGroups = 30,

    /// <summary>
    /// A security check failed, for example because the process at the other end of the connection is not trusted
    /// (CS_ERR_SECURITY).
    /// </summary>
    Security = 100,
}
