using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;

namespace Quorum.Managed.AspNetCore;

/// <summary>
/// Options for <c>RequireQuorum</c>, which control how an endpoint responds while this node is not quorate. They are
/// immutable.
/// </summary>
public sealed record RequireQuorumOptions
{
    /// <summary>
    /// How long a client should wait before it tries again after a 503 response. The value is sent in the Retry-After
    /// header, rounded up to whole seconds. Defaults to 5 s. Must be between 1 s and one day.
    /// </summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether running requests are cancelled when quorum is lost. If <see langword="true"/>, a loss of quorum cancels
    /// <c>HttpContext.RequestAborted</c>. If <see langword="false"/>, running requests continue without quorum.
    /// Defaults to <see langword="true"/>.
    /// </summary>
    /// <remarks>
    /// A cancelled request gets status 503 if the endpoint has not written anything to the response. Otherwise the
    /// request is aborted. A response that has already started, such as a WebSocket, is aborted immediately. A
    /// SignalR connection over long polling is closed.
    /// </remarks>
    [ConfigurationIgnore]
    public bool CancelOnLoss { get; init; } = true;

    /// <summary>
    /// The key of the monitor to use, as passed to <c>AddKeyedQuorumMonitor</c>. Defaults to <see langword="null"/>,
    /// which uses the monitor that was registered without a key.
    /// </summary>
    public string? ServiceKey { get; init; }

    // A null in the configuration must not turn the option off: BoundOptions.cs in Quorum.Managed.
    /// <summary>Only for .NET's configuration binder. Use <see cref="CancelOnLoss"/>.</summary>
    [ConfigurationKeyName(nameof(CancelOnLoss)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public bool? BoundCancelOnLoss { get => null; init => CancelOnLoss = value ?? CancelOnLoss; }

    internal void Validate()
    {
        if (RetryAfter < TimeSpan.FromSeconds(1) || RetryAfter > TimeSpan.FromDays(1))
        {
            throw new ArgumentOutOfRangeException(nameof(RetryAfter), RetryAfter, "Must be between 1 s and a day.");
        }
    }

    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            CultureInfo.InvariantCulture,
            $"RetryAfter = {RetryAfter}, CancelOnLoss = {CancelOnLoss}, ServiceKey = {ServiceKey}");
        return true;
    }
}
