namespace Quorum.Managed.Ipc;

/// <summary>
/// Sends the same request on a connection each time you call it. This class exists only for programs that were written
/// for version 0.1. In new code, call <see cref="IpcConnection.Request"/> or <see cref="IpcConnection.RequestAsync"/>.
/// </summary>
/// <remarks>
/// Each call sends its own request to the server. In version 0.1, concurrent callers shared one request and its
/// response.
/// </remarks>
[Obsolete("Call Request or RequestAsync of the IpcConnection.")]
public sealed class IpcSharedRequest
{
    private readonly IpcConnection _connection;
    private readonly ReadOnlyMemory<byte> _request;
    private readonly int _responseBytes;

    /// <summary>Creates an object that sends the specified request on a connection.</summary>
    /// <param name="connection">The connection on which the request is sent.</param>
    /// <param name="request">The complete request, including its header.</param>
    /// <param name="responseBytes">
    /// The maximum size of the response in bytes. A longer response counts as a protocol violation, and closes the
    /// connection.
    /// </param>
    /// <param name="runContinuationsAsynchronously">This parameter has no effect.</param>
    public IpcSharedRequest(
        IpcConnection connection,
        ReadOnlyMemory<byte> request,
        int responseBytes,
        bool runContinuationsAsynchronously = true)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(responseBytes);
        _ = runContinuationsAsynchronously;
        _connection = connection;
        _request = request;
        _responseBytes = responseBytes;
    }

    /// <summary>
    /// Sends the request that was passed to the constructor, and blocks the calling thread until the response arrives.
    /// </summary>
    /// <param name="response">
    /// The buffer that receives the response. It must have at least the maximum response size that was passed to the
    /// constructor. A longer response counts as a protocol violation, and closes the connection.
    /// </param>
    /// <param name="timeout">
    /// The timeout for the whole call, including the time spent waiting for other callers' requests.
    /// </param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// The response did not arrive in time (ETIMEDOUT), or the request is larger than
    /// <see cref="IpcConnection.MaxMessageSize"/> (EMSGSIZE). The connection stays usable, and discards a response that
    /// arrives late.
    /// </exception>
    /// <exception cref="IpcClosedException">
    /// The server closed the connection, died or violated the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    public int Request(Span<byte> response, TimeSpan timeout) =>
        _connection.Request(_request.Span, response[.._responseBytes], timeout);

    /// <summary>
    /// Sends the request that was passed to the constructor, and waits asynchronously for the response.
    /// </summary>
    /// <param name="response">
    /// The buffer that receives the response. It must have at least the maximum response size that was passed to the
    /// constructor. A longer response counts as a protocol violation, and closes the connection.
    /// </param>
    /// <param name="timeout">
    /// The timeout for the whole call, including the time spent waiting for other callers' requests.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait. If the response arrives later, the connection discards it.
    /// </param>
    /// <returns>The length of the response in bytes.</returns>
    /// <exception cref="IpcException">
    /// The response did not arrive in time (ETIMEDOUT), or the request is larger than
    /// <see cref="IpcConnection.MaxMessageSize"/> (EMSGSIZE). The connection stays usable, and discards a response that
    /// arrives late.
    /// </exception>
    /// <exception cref="IpcClosedException">
    /// The server closed the connection, died or violated the protocol.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The connection was disposed.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public ValueTask<int> RequestAsync(
        Memory<byte> response, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        _connection.RequestAsync(_request, response[.._responseBytes], timeout, cancellationToken);
}
