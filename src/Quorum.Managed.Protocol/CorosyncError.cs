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

    /// <summary>
    /// The operation failed because two versions are not compatible (CS_ERR_VERSION). This library reports this code
    /// only if corosync sends it.
    /// </summary>
    Version = 3,

    /// <summary>
    /// The operation failed during initialisation (CS_ERR_INIT). This library reports this code only if corosync sends
    /// it.
    /// </summary>
    Init = 4,

    /// <summary>The operation did not complete within its time limit (CS_ERR_TIMEOUT).</summary>
    Timeout = 5,

    /// <summary>A resource is temporarily unavailable, so try again later (CS_ERR_TRY_AGAIN).</summary>
    TryAgain = 6,

    /// <summary>An argument of the call, or a value in the request, is not valid (CS_ERR_INVALID_PARAM).</summary>
    InvalidParam = 7,

    /// <summary>There was not enough memory to complete the operation (CS_ERR_NO_MEMORY).</summary>
    NoMemory = 8,

    /// <summary>
    /// A handle is not valid, for example because the connection was already closed or corosync does not know the cmap
    /// iterator (CS_ERR_BAD_HANDLE).
    /// </summary>
    BadHandle = 9,

    /// <summary>The operation is not possible now, because corosync or a resource is busy (CS_ERR_BUSY).</summary>
    Busy = 10,

    /// <summary>The caller is not permitted to connect or to perform this operation (CS_ERR_ACCESS).</summary>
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

    /// <summary>
    /// A name that the operation refers to was not found (CS_ERR_NAME_NOT_FOUND). This library reports this code only
    /// if corosync sends it.
    /// </summary>
    NameNotFound = 17,

    /// <summary>
    /// corosync has run out of a resource that the operation needs (CS_ERR_NO_RESOURCES). This library reports this
    /// code only if corosync sends it.
    /// </summary>
    NoResources = 18,

    /// <summary>The requested protocol or functionality is not supported (CS_ERR_NOT_SUPPORTED).</summary>
    NotSupported = 19,

    /// <summary>
    /// The requested operation is not valid (CS_ERR_BAD_OPERATION). This library reports this code only if corosync
    /// sends it.
    /// </summary>
    BadOperation = 20,

    /// <summary>
    /// The operation could not be completed (CS_ERR_FAILED_OPERATION). For example, corosync can return this code if
    /// you ask for the status of a node that it does not know.
    /// </summary>
    FailedOperation = 21,

    /// <summary>A message was malformed (CS_ERR_MESSAGE_ERROR).</summary>
    MessageError = 22,

    /// <summary>
    /// The operation failed because a queue has no room for more entries (CS_ERR_QUEUE_FULL). This library reports this
    /// code only if corosync sends it.
    /// </summary>
    QueueFull = 23,

    /// <summary>
    /// The operation failed because a queue that it needs cannot be used (CS_ERR_QUEUE_NOT_AVAILABLE). This library
    /// reports this code only if corosync sends it.
    /// </summary>
    QueueNotAvailable = 24,

    /// <summary>
    /// The flags that were passed to the operation are not valid (CS_ERR_BAD_FLAGS). This library reports this code
    /// only if corosync sends it.
    /// </summary>
    BadFlags = 25,

    /// <summary>
    /// A message exceeds a size limit, such as the maximum message size of the connection (CS_ERR_TOO_BIG).
    /// </summary>
    TooBig = 26,

    /// <summary>An iterator over keys or groups has no more entries (CS_ERR_NO_SECTIONS).</summary>
    NoSections = 27,

    /// <summary>
    /// A context that the operation refers to was not found (CS_ERR_CONTEXT_NOT_FOUND). This library reports this code
    /// only if corosync sends it.
    /// </summary>
    ContextNotFound = 28,

    /// <summary>
    /// The operation would exceed a limit on the number of groups (CS_ERR_TOO_MANY_GROUPS). This library reports this
    /// code only if corosync sends it.
    /// </summary>
    TooManyGroups = 30,

    /// <summary>
    /// A security check failed, for example because the process at the other end of the connection is not trusted
    /// (CS_ERR_SECURITY).
    /// </summary>
    Security = 100,
}
