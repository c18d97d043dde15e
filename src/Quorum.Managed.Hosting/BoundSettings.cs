using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Hosting;

// For a program that lets .NET's binder fill the settings. BoundOptions.cs in Quorum.Managed says why.
public sealed partial class QuorumMonitorSettings
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="Assurance"/>.</summary>
    [ConfigurationKeyName(nameof(Assurance)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public QuorumAssurance? BoundAssurance { get => null; set => Assurance = value ?? Assurance; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="LeaseMargin"/>.</summary>
    [ConfigurationKeyName(nameof(LeaseMargin)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundLeaseMargin { get => null; set => LeaseMargin = value ?? LeaseMargin; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundExitDelay { get => null; set => ExitDelay = value ?? ExitDelay; }

    /// <summary>Only for .NET's configuration binder. Use <see cref="Model"/>.</summary>
    [ConfigurationKeyName(nameof(Model)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public QuorumModel? BoundModel { get => null; set => Model = value ?? Model; }
}

public sealed partial class LeaderElectionSettings
{
    /// <summary>Only for .NET's configuration binder. Use <see cref="ExitDelay"/>.</summary>
    [ConfigurationKeyName(nameof(ExitDelay)), EditorBrowsable(EditorBrowsableState.Never), JsonIgnore]
    public TimeSpan? BoundExitDelay { get => null; set => ExitDelay = value ?? ExitDelay; }
}
