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

    /// <inheritdoc cref="IpcConnection.Request"/>
    public int Request(Span<byte> response, TimeSpan timeout) =>
        _connection.Request(_request.Span, response[.._responseBytes], timeout);

    /// <inheritdoc cref="IpcConnection.RequestAsync"/>
    public ValueTask<int> RequestAsync(
        Memory<byte> response, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        _connection.RequestAsync(_request, response[.._responseBytes], timeout, cancellationToken);
}
