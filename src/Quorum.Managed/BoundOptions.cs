using System.ComponentModel;
using Microsoft.Extensions.Configuration;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// .NET's configuration binder writes zero for a key that is null, and a setter cannot tell that from a zero that the
// user has written. So each option that accepts zero, but has another default, is hidden from the binder. The binder
// gets a nullable property for the same key, through which a null changes nothing. Its getter returns null, because the
// binder writes back what it has read if the key is missing.
public sealed partial record QuorumMonitorOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Assurance"/>.</summary>
    [ConfigurationKeyName(nameof(Assurance)), EditorBrowsable(EditorBrowsableState.Never)]
    public QuorumAssurance? BoundAssurance { get => null; init => Assurance = value ?? Assurance; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="LeaseMargin"/>.</summary>
    [ConfigurationKeyName(nameof(LeaseMargin)), EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan? BoundLeaseMargin { get => null; init => LeaseMargin = value ?? LeaseMargin; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan? BoundExitDelay { get => null; init => GivenExitDelay = value ?? GivenExitDelay; }
}

public sealed partial record QuorumConnectionOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Model"/>.</summary>
    [ConfigurationKeyName(nameof(Model)), EditorBrowsable(EditorBrowsableState.Never)]
    public QuorumModel? BoundModel { get => null; init => Model = value ?? Model; }
}

public sealed partial record RunWhileQuorateOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Grace"/>.</summary>
    [ConfigurationKeyName(nameof(Grace)), EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan? BoundGrace { get => null; init => _grace.Given = value ?? _grace.Given; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="Restart"/>.</summary>
    [ConfigurationKeyName(nameof(Restart)), EditorBrowsable(EditorBrowsableState.Never)]
    public bool? BoundRestart { get => null; init => Restart = value ?? Restart; }
}

public sealed partial record LeaderElectionOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan? BoundExitDelay { get => null; init => GivenExitDelay = value ?? GivenExitDelay; }
}

public sealed partial record RunWhileLeaderOptions
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Restart"/>.</summary>
    [ConfigurationKeyName(nameof(Restart)), EditorBrowsable(EditorBrowsableState.Never)]
    public bool? BoundRestart { get => null; init => Restart = value ?? Restart; }
}
