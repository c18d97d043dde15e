using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// Warns of code that takes an election or a monitor without a key in a host that has several. Such code is not refused,
// because it may mean the one that it gets.
//
// The container does not say for whom it resolves a service. So this class reads the constructors that the container
// calls. Of a factory, an endpoint or a controller it learns only that somebody has asked. The warnings do not say what
// the code gets, because that depends on the container.
internal sealed class MissingKeys(IServiceCollection registered, IServiceProvider services)
{
    // For each monitor and election, the classes of the background services that were constructed with it.
    private static readonly ConditionalWeakTable<object, ConcurrentDictionary<Type, bool>> Users = [];

    private readonly Lock _lock = new();
    private readonly string[] _elections = KeysOf<LeaderElection>(registered);
    private readonly string[] _monitors = KeysOf<QuorumMonitor>(registered);
    private int _hasStarted;
    private bool _isFirstTaken;
    private Action? _warnIfTaken;

    public static void AddTo(IServiceCollection registered) =>
        registered.TryAddSingleton(provider => new MissingKeys(registered, provider));

    public static void AddUser(object condition, Type service) =>
        Users.GetValue(condition, static _ => [])[service] = true;

    // The parameters of the constructors that the container calls. It prefers the longest constructor.
    public static IEnumerable<ParameterInfo> ParametersOf(IServiceCollection registered) => registered
        .Select(static each => (each.IsKeyedService ? each.KeyedImplementationType : each.ImplementationType)
            ?.GetConstructors().MaxBy(static constructor => constructor.GetParameters().Length))
        .OfType<ConstructorInfo>()
        .Where(static constructor => constructor.DeclaringType != typeof(QuorumMonitorService))
        .Distinct()
        .SelectMany(static constructor => constructor.GetParameters());

    // Call it when the hosted services have been created.
    public void WarnOnce()
    {
        if (Interlocked.Exchange(ref _hasStarted, 1) != 0)
        {
            return;
        }

        // A program that registers ILeaderElection itself has made its choice.
        if (_elections.Length > 1 && FindWithoutKey<ILeaderElection>() is FirstElection first)
        {
            WarnOfElections(first.Name, new SafeLogger(services.GetRequiredService<ILogger<LeaderElection>>()));
        }

        if (_monitors.Length > 0 && services.GetService<QuorumMonitor>() is { } monitor)
        {
            WarnOfMonitors(monitor, new SafeLogger(services.GetRequiredService<ILogger<QuorumMonitor>>()));
        }
    }

    private static string[] KeysOf<T>(IServiceCollection registered) =>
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

    // The background services that have this monitor or election, but not through one of these parameters.
    private static string[] FindOtherUsers(object condition, ParameterInfo[] parameters) =>
    [
        .. Users.GetValue(condition, static _ => []).Keys
            .Where(service => !parameters.Any(each => each.Member.DeclaringType == service))
            .Select(static service => service.Name)
            .Order(StringComparer.Ordinal),
    ];

    private LeaderElection TakeFirstElection(string name)
    {
        Action? warn;
        lock (_lock)
        {
            _isFirstTaken = true;
            warn = _warnIfTaken;
        }

        warn?.Invoke();
        return services.GetRequiredKeyedService<LeaderElection>(name);
    }

    private void WarnOfElections(string first, ILogger logger)
    {
        ParameterInfo[] parameters = FindParameters<ILeaderElection>();
        ParameterInfo[] withoutKey = Array.FindAll(parameters, static each => KeyOf(each) is null);
        foreach (ParameterInfo parameter in withoutKey)
        {
            logger.ElectionWithoutKey(parameter.Member.DeclaringType!.Name, LinesFor(parameter, _elections));
        }

        // The container asks only once, so these constructors hide whoever else asks.
        if (withoutKey.Length > 0)
        {
            return;
        }

        lock (_lock)
        {
            if (!_isFirstTaken)
            {
                _warnIfTaken = () => Warn("An endpoint, a controller or other code");
                return;
            }
        }

        string[] suspects = FindOtherUsers(services.GetRequiredKeyedService<LeaderElection>(first), parameters);
        Warn(string.Join(" or ", suspects.DefaultIfEmpty("A factory").Append("other code")));

        void Warn(string who) => logger.ElectionWithoutKey(
            who, $"{CallsFor<ILeaderElection>(_elections)}, or [FromKeyedServices(\"NAME\")] on a parameter");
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
    public sealed class FirstElection : ServiceDescriptor
    {
        public FirstElection(string name)
            : base(
                typeof(ILeaderElection),
                provider => provider.GetRequiredService<MissingKeys>().TakeFirstElection(name),
                ServiceLifetime.Singleton) => Name = name;

        public string Name { get; }
    }
}
