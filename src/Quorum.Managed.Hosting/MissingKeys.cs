using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// Finds code that takes an election or a monitor without a key in a host that has several. For an election that is
// refused, because the order of the registrations would decide which jobs exclude each other. For a monitor it is only
// a warning, because the usual monitor has no key.
//
// The container does not say for whom it resolves a service. So this class reads the constructors that the container
// calls. Of a factory, an endpoint or a controller it learns only that somebody has asked.
internal sealed class MissingKeys(IServiceCollection registered, IServiceProvider services)
{
    // For each monitor, the classes of the background services that were constructed with it.
    private static readonly ConditionalWeakTable<IQuorumMonitor, ConcurrentDictionary<Type, bool>> Users = [];

    private readonly string[] _elections = KeysOf<LeaderElection>(registered);
    private readonly string[] _monitors = KeysOf<QuorumMonitor>(registered);
    private int _hasStarted;

    // A program that registers ILeaderElection itself has made its choice.
    private bool ElectionNeedsKey => _elections.Length > 1 && FindWithoutKey<ILeaderElection>() is FirstElection;

    public static void AddTo(IServiceCollection registered) =>
        registered.TryAddSingleton(provider => new MissingKeys(registered, provider));

    public static void AddUser(IQuorumMonitor monitor, Type service) =>
        Users.GetValue(monitor, static _ => [])[service] = true;

    // The parameters of the constructors that the container calls. It prefers the longest constructor.
    public static IEnumerable<ParameterInfo> ParametersOf(IServiceCollection registered) => registered
        .Select(static each => (each.IsKeyedService ? each.KeyedImplementationType : each.ImplementationType)
            ?.GetConstructors().MaxBy(static constructor => constructor.GetParameters().Length))
        .OfType<ConstructorInfo>()
        .Where(static constructor => constructor.DeclaringType != typeof(QuorumMonitorService))
        .Distinct()
        .SelectMany(static constructor => constructor.GetParameters());

    // Call it when the hosted services have been created.
    public void CheckOnce()
    {
        if (Interlocked.Exchange(ref _hasStarted, 1) != 0)
        {
            return;
        }

        // A scoped service would fail only at its first use, and another container may never ask FirstElection.
        if (ElectionNeedsKey && FindServicesWithoutKey().Length > 0)
        {
            throw ElectionWithoutKey();
        }

        if (_monitors.Length > 0 && services.GetService<QuorumMonitor>() is { } monitor)
        {
            WarnOfMonitors(monitor, new SafeLogger(services.GetRequiredService<ILogger<QuorumMonitor>>()));
        }
    }

    public static string[] KeysOf<T>(IServiceCollection registered) =>
    [
        .. registered.Where(static each => each.ServiceType == typeof(T))
            .Select(static each => each.ServiceKey).OfType<string>().Distinct(StringComparer.Ordinal),
    ];

    private static FromKeyedServicesAttribute? KeyOf(ParameterInfo parameter) =>
        parameter.GetCustomAttribute<FromKeyedServicesAttribute>();

    private static string LinesFor(ParameterInfo parameter, string[] keys) => string.Join(
        " or ", keys.Select(key => $"[FromKeyedServices(\"{key}\")] {parameter.ParameterType.Name} {parameter.Name}"));

    private static string CallsFor<T>(string[] keys) =>
        string.Join(" or ", keys.Select(static key => $"GetRequiredKeyedService<{typeof(T).Name}>(\"{key}\")"));

    // The background services that have this monitor, but not through one of these parameters.
    private static string[] FindOtherUsers(IQuorumMonitor monitor, ParameterInfo[] parameters) =>
    [
        .. Users.GetValue(monitor, static _ => []).Keys
            .Where(service => !parameters.Any(each => each.Member.DeclaringType == service))
            .Select(static service => service.Name)
            .Order(StringComparer.Ordinal),
    ];

    private ILeaderElection TakeFirstElection(string name) => ElectionNeedsKey
        ? throw ElectionWithoutKey()
        : LeaderServiceCollectionExtensions.FakeOrRealElection(services, name);

    private string[] FindServicesWithoutKey() =>
    [
        .. ParametersOf(registered)
            .Where(static each => each.ParameterType == typeof(ILeaderElection) && KeyOf(each) is null)
            .Select(static each => each.Member.DeclaringType!.Name)
            .Distinct(StringComparer.Ordinal),
    ];

    // A service that gets another election than its running processes have would run twice during the deployment.
    private InvalidOperationException ElectionWithoutKey()
    {
        string who = string.Join(" and ", FindServicesWithoutKey().DefaultIfEmpty("A factory or other code"));
        string first = _elections[0];
        return new InvalidOperationException(
            $"{who} must name its election, because the host has several: '{string.Join("', '", _elections)}'. Without "
            + $"a key it has had '{first}' so far, which is added first, unless you have just added or moved that "
            + "election or use the container Lamar. Keep the election that it has had, as with "
            + $"[FromKeyedServices(\"{first}\")] on the parameter or {CallsFor<ILeaderElection>([first])}. To give it "
            + "another one, stop all of its running processes first, or its work runs twice.");
    }

    // The monitor of AddQuorumMonitor has no key, so it is normal to take it without one. A forgotten key shows in
    // another monitor that no service takes.
    private void WarnOfMonitors(QuorumMonitor monitor, ILogger logger)
    {
        ParameterInfo[] parameters = FindParameters<IQuorumMonitor>();
        string[] unused = Array.FindAll(
            _monitors,
            key => !parameters.Any(each => Equals(KeyOf(each)?.Key, key))
                && FindOtherUsers(services.GetRequiredKeyedService<QuorumMonitor>(key), []).Length == 0);
        if (unused.Length == 0)
        {
            return;
        }

        foreach (ParameterInfo parameter in parameters.Where(static each => KeyOf(each) is null))
        {
            logger.MonitorWithoutKey(parameter.Member.DeclaringType!.Name, LinesFor(parameter, unused));
        }

        foreach (string service in FindOtherUsers(monitor, parameters))
        {
            logger.MonitorWithoutKey(service, CallsFor<IQuorumMonitor>(unused));
        }
    }

    private ServiceDescriptor? FindWithoutKey<T>() =>
        registered.LastOrDefault(static each => each.ServiceType == typeof(T) && !each.IsKeyedService);

    private ParameterInfo[] FindParameters<T>() =>
        [.. ParametersOf(registered).Where(static parameter => parameter.ParameterType.IsAssignableTo(typeof(T)))];

    // The registration of the election without a key.
    public sealed class FirstElection(string name) : RegisteredFakes.Own(
        typeof(ILeaderElection), null, provider => provider.GetRequiredService<MissingKeys>().TakeFirstElection(name));
}
