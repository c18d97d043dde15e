using System.ComponentModel;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// .NET's configuration binder writes zero for a key that is null, and a setter cannot tell that from a zero that the
// user has written. So each option that accepts zero, but has another default, is hidden from the binder. The binder
// gets a nullable property for the same key, through which a null changes nothing. Its getter returns null, because the
// binder writes back what it has read if the key is missing. The binder skips a property without a getter, so each
// record has a PrintMembers that leaves these properties out of ToString.
public sealed partial record QuorumMonitorOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Assurance"/>.</summary>
    [ConfigurationKeyName(nameof(Assurance)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public QuorumAssurance? BoundAssurance { get => null; init => Assurance = value ?? Assurance; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="LeaseMargin"/>.</summary>
    [ConfigurationKeyName(nameof(LeaseMargin)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundLeaseMargin { get => null; init => LeaseMargin = value ?? LeaseMargin; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundExitDelay { get => null; init => GivenExitDelay = value ?? GivenExitDelay; }

    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            Invariant.Numbers,
            $"Name = {Name}, Connection = {Connection}, MaxStaleness = {MaxStaleness}, "
            + $"ProbeInterval = {ProbeInterval}, Assurance = {Assurance}, LeaseMargin = {LeaseMargin}, "
            + $"RecoverySettleTime = {RecoverySettleTime}, IncludeVotes = {IncludeVotes}, "
            + $"IncludeNames = {IncludeNames}, ReconnectDelay = {ReconnectDelay}, "
            + $"ReconnectMaxDelay = {ReconnectMaxDelay}, UnobservedError = {UnobservedError?.GetType()}, "
            + $"ExitDelay = {ExitDelay}");
        return true;
    }
}

public sealed partial record QuorumConnectionOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Model"/>.</summary>
    [ConfigurationKeyName(nameof(Model)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public QuorumModel? BoundModel { get => null; init => Model = value ?? Model; }

    /// <inheritdoc/>
    protected override bool PrintMembers(StringBuilder builder)
    {
        _ = base.PrintMembers(builder);
        _ = builder.Append(
            Invariant.Numbers,
            $", Model = {Model}, AssumeModelV1 = {AssumeModelV1}, FallBackToV0 = {FallBackToV0}, "
            + $"Callbacks = {Callbacks}, CallbacksV0 = {CallbacksV0}, Context = {Context}");
        return true;
    }
}

public sealed partial record RunWhileQuorateOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Grace"/>.</summary>
    [ConfigurationKeyName(nameof(Grace)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundGrace { get => null; init => _grace.Given = value ?? _grace.Given; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="Restart"/>.</summary>
    [ConfigurationKeyName(nameof(Restart)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public bool? BoundRestart { get => null; init => Restart = value ?? Restart; }
}

public sealed partial record LeaderElectionOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundExitDelay { get => null; init => GivenExitDelay = value ?? GivenExitDelay; }

    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            Invariant.Numbers,
            $"Source = {Source}, LeaseDuration = {LeaseDuration}, Value = {Value}, ExitDelay = {ExitDelay}, "
            + $"Connection = {Connection}, UnobservedError = {UnobservedError?.GetType()}");
        return true;
    }
}

public sealed partial record RunWhileLeaderOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Restart"/>.</summary>
    [ConfigurationKeyName(nameof(Restart)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public bool? BoundRestart { get => null; init => Restart = value ?? Restart; }

    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(Invariant.Numbers, $"Grace = {Grace}, Restart = {Restart}");
        return true;
    }
}
