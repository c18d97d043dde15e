namespace Quorum.Managed.AspNetCore;

/// <summary>How an endpoint that requires quorum answers without it. Immutable.</summary>
public sealed record RequireQuorumOptions
{
    /// <summary>
    /// Defaults to 5 s; from 1 s to a day. The value of the response header Retry-After, in whole seconds: when a
    /// client should try again.
    /// </summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Defaults to <see langword="true"/>: <c>HttpContext.RequestAborted</c> is also cancelled when quorum is lost
    /// while the endpoint runs. The request is then answered with 503 if the endpoint has written nothing, and is
    /// aborted otherwise. A response that has begun, such as a WebSocket, is aborted at once.
    /// </summary>
    public bool CancelOnLoss { get; init; } = true;

    /// <summary>
    /// The key of the monitor, as given to <c>AddKeyedQuorumMonitor</c>; <see langword="null"/> for the monitor without
    /// a key.
    /// </summary>
    public string? ServiceKey { get; init; }

    internal void Validate()
    {
        if (RetryAfter < TimeSpan.FromSeconds(1) || RetryAfter > TimeSpan.FromDays(1))
        {
            throw new ArgumentOutOfRangeException(nameof(RetryAfter), RetryAfter, "Must be between 1 s and a day.");
        }
    }
}
