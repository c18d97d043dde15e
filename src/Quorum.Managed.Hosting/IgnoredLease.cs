using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

// Refuses to start a monitor without a lease if the program has asked for one in a way that has no effect. Such a
// monitor would report Quorate on a node that is cut off. The key Strict asks for a lease too.
//
// Other unread settings only get a warning, because they can be the program's own. The host cannot see what the program
// reads by hand either, so it judges the outcome: whether there is a lease in the end.
internal sealed class IgnoredLease(IServiceCollection registered, IServiceProvider services)
{
    private const string UseSettings =
        "Set Assurance in the settings of AddQuorumMonitor or AddKeyedQuorumMonitor instead.";

    public static void AddTo(IServiceCollection registered) =>
        registered.TryAddSingleton(provider => new IgnoredLease(registered, provider));

    public void Check(QuorumMonitor monitor, string? key)
    {
        if (!monitor.IsLeased && Find(key) is var (request, cure))
        {
            string problem = $"{request} asks for a lease, but has no effect: the monitor '{monitor.Name}' has the "
                + $"assurance {monitor.Assurance}. {cure}";
            throw new OptionsValidationException(
                key ?? Options.DefaultName, typeof(QuorumMonitorSettings), [PrintableText.Of(problem)]);
        }
    }

    // A key that is spelled correctly may be one that the program reads for another monitor.
    private static bool IsSpelledCorrectly(string key) =>
        key.EndsWith(":" + nameof(QuorumMonitorSettings.Assurance), StringComparison.OrdinalIgnoreCase);

    private (string Request, string Cure)? Find(string? key)
    {
        if (services.GetStartSettings(key).Assurance == QuorumAssurance.Leased)
        {
            return (
                nameof(QuorumMonitorSettings),
                "The program creates this monitor itself, so set Assurance in the options that it passes.");
        }

        string? unread = SettingsSection.FindMistypedLeases(services, key)
            .FirstOrDefault(each => !IsSpelledCorrectly(each) || !HasLeasedMonitor());
        if (unread is not null)
        {
            return (
                unread,
                "Name the key Assurance, directly in the monitor's section. An environment variable needs two "
                + "underscores after the section.");
        }

        if (FindForAnyMonitor() is { } found && !HasLeasedMonitor())
        {
            return found;
        }

        return SettingsSection.FindStrict(services, key) is { } strict
            ? (strict, "Set Assurance to Leased, which makes work strict. If it need not be strict, delete the key.")
            : null;
    }

    // These requests do not say which monitor they are meant for.
    private (string Request, string Cure)? FindForAnyMonitor()
    {
        if (SettingsSection.FindLeasesInUsualSection(services).FirstOrDefault() is { } key)
        {
            return (
                key,
                "Pass Configuration.GetSection(\"Quorum\") to AddQuorumMonitor, and name the key Quorum:Assurance.");
        }

        UnreadSettings unread = services.GetRequiredService<UnreadSettings>();
        return IsTrue(() => unread.HasUnreadLease<QuorumMonitorOptions>(static each => each.Assurance))
            ? ($"A registration of {nameof(QuorumMonitorOptions)}", UseSettings)
            : IsTrue(() => unread.HasUnreadLease<QuorumMonitorSettings>(static each => each.Assurance))
                ? ($"A registration of {nameof(QuorumMonitorSettings)}", UseSettings)
                : null;
    }

    // It creates the program's own monitors, so it is asked only when the start might otherwise be refused.
    private bool HasLeasedMonitor() => registered
        .Where(static each => each.ServiceType.IsAssignableTo(typeof(IQuorumMonitor)))
        .Any(each => IsTrue(() =>
            services.GetRequiredKeyedService(each.ServiceType, each.ServiceKey) is QuorumMonitor { IsLeased: true }));

    // False if the program's code throws. An unused registration may lack a service, and the host must still start.
    private static bool IsTrue(Func<bool> question)
    {
        bool answer = false;
        UserCode.Run(ask => answer = ask(), question);
        return answer;
    }
}
