using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Quorum.Managed.Hosting;

// Finds the fakes of Quorum.Managed.Testing that a test has registered in place of the host's monitors and elections.
// The real ones must not connect then, because the test may run on a node of a real cluster.
//
// Any other registration of the interface can be the program's wrapper, which needs the real one.
internal sealed class RegisteredFakes(IServiceCollection registered, IServiceProvider services)
{
    // For a replaced monitor or election, which code can still take by its class and start. Nothing listens there.
    public static readonly QuorumEndpoint Nowhere = QuorumEndpoint.Parse("abstract:replaced-by-a-fake");

    private readonly ConcurrentDictionary<ServiceDescriptor, Type> _typesOfFactories = [];

    public bool ReplacesMonitor(string? key) => Find<IQuorumMonitor>(key) is not null;

    // A fake without a key stands for the host's only election, or for the one that has its name.
    public ILeaderElection? FindElection(string name) => Find<ILeaderElection>(name)
        ?? (Find<ILeaderElection>(null) is { } fake
            && (MissingKeys.KeysOf<LeaderElection>(registered) is [_]
                || string.Equals(fake.Name, name, StringComparison.Ordinal))
            ? fake
            : null);

    // Learns what the program's factories return. Call it before the hosted services are created, and never from a
    // factory of ours: the program's factory may be the caller of that one.
    public void AskFactories()
    {
        AskFactories<IQuorumMonitor, QuorumMonitor>();
        AskFactories<ILeaderElection, LeaderElection>();
    }

    private void AskFactories<T, TReal>()
    {
        if (!registered.Any(static each => each.ServiceType == typeof(TReal)))
        {
            return;
        }

        foreach (string? key in (string?[])[null, .. MissingKeys.KeysOf<TReal>(registered)])
        {
            if (LastOf<T>(key) is { Lifetime: ServiceLifetime.Singleton } last and not Own && TypeOf(last) is null)
            {
                // An unused registration may lack a service, and the host must still start.
                UserCode.Run(
                    each => _typesOfFactories[each] = services.GetRequiredKeyedService(typeof(T), key).GetType(), last);
            }
        }
    }

    private T? Find<T>(string? key)
        where T : class =>
        LastOf<T>(key) is { } last && TypeOf(last)?.Namespace is "Quorum.Managed.Testing"
            ? services.GetRequiredKeyedService<T>(key)
            : null;

    private ServiceDescriptor? LastOf<T>(string? key) =>
        registered.LastOrDefault(each => each.ServiceType == typeof(T) && Equals(each.ServiceKey, key));

    private Type? TypeOf(ServiceDescriptor service) => (service.IsKeyedService
        ? service.KeyedImplementationInstance?.GetType() ?? service.KeyedImplementationType
        : service.ImplementationInstance?.GetType() ?? service.ImplementationType)
        ?? _typesOfFactories.GetValueOrDefault(service);

    // A registration of IQuorumMonitor or ILeaderElection that this library has made.
    public class Own(Type service, string? key, Func<IServiceProvider, object> create)
        : ServiceDescriptor(service, key, (provider, _) => create(provider), ServiceLifetime.Singleton);
}
