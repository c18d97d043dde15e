using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

// The settings of monitors or elections as they were when the host started. With IOptionsMonitor, each edit of the
// configuration file would be read at once, and an invalid one would throw.
internal sealed class StartSettings<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    IOptionsFactory<T> factory, IEnumerable<IValidateOptions<T>> validators, IOptionsMonitorCache<T> programsCache)
    where T : class
{
    private readonly OptionsCache<T> _settings = new();

    // The factory cannot run an asynchronous validator, so ValidateOnStart runs it, and leaves the settings in the
    // program's cache. Without such a validator that cache is left alone, because it could keep what we put into it
    // although the configuration changes.
    public T Get(string name) => _settings.GetOrAdd(name, () => validators.OfType<IAsyncValidateOptions<T>>().Any()
        ? programsCache.GetOrAdd(name, () => factory.Create(name))
        : factory.Create(name));
}

internal static class MonitorStartSettings
{
    public static void AddStartSettings(this IServiceCollection services) =>
        services.TryAddSingleton<StartSettings<QuorumMonitorSettings>>();

    public static QuorumMonitorSettings GetStartSettings(this IServiceProvider provider, string? key) =>
        provider.GetRequiredService<StartSettings<QuorumMonitorSettings>>().Get(key ?? Options.DefaultName);
}
