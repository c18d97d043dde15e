using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

// Refuses to start a monitor without a lease if the program has asked for one in a way that has no effect. Such a
// monitor would report Quorate on a node that is cut off. The same goes for the key Strict, without which work can
// outlast its lease.
//
// Other unread settings only get a warning, because they can be the program's own. The host cannot see what the program
// reads by hand either, so it judges the outcome: whether there is a lease, or strict work, in the end.
internal sealed class IgnoredLease(IServiceCollection registered, IServiceProvider services)
{
    private const string UseSettings =
        "Set Assurance in the settings of AddQuorumMonitor or AddKeyedQuorumMonitor instead.";

    // For each monitor that has background services: whether one of them is strict.
    private static readonly ConditionalWeakTable<IQuorumMonitor, StrongBox<bool>> HasStrictService = [];

    public static void AddService(IQuorumMonitor monitor, bool isStrict)
    {
        StrongBox<bool> hasStrict = HasStrictService.GetOrCreateValue(monitor);
        if (isStrict)
        {
            hasStrict.Value = true;
        }
    }

    public static void AddTo(IServiceCollection registered) =>
        registered.TryAddSingleton(provider => new IgnoredLease(registered, provider));

    public void Check(QuorumMonitor monitor, string? key)
    {
        if (monitor.Assurance != QuorumAssurance.Leased && Find(key) is var (request, cure))
        {
            throw Refusal(
                $"{request} asks for a lease, but has no effect: the monitor '{monitor.Name}' has the assurance "
                + $"{monitor.Assurance}. {cure}");
        }

        if (SettingsSection.FindStrict(services, key) is { } strict && !MayHaveStrictWork(monitor))
        {
            throw Refusal(
                $"{strict} asks for strict work, but has no effect: no work of the monitor '{monitor.Name}' is strict. "
                + "Set Assurance to Leased, and pass new() { Strict = true } to the constructor of "
                + $"{nameof(QuorateBackgroundService)}. If the work need not be strict, delete the key.");
        }

        OptionsValidationException Refusal(string message) =>
            new(key ?? Options.DefaultName, typeof(QuorumMonitorSettings), [PrintableText.Of(message)]);
    }

    private static bool HasStrict(IQuorumMonitor monitor) =>
        HasStrictService.TryGetValue(monitor, out StrongBox<bool>? hasStrict) && hasStrict.Value;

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

        return FindForAnyMonitor() is { } found && !HasLeasedMonitor() ? found : null;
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

    // The host cannot see direct calls, so without services a lease is enough. A monitor that is not a QuorumMonitor
    // may be the program's wrapper around this one.
    private bool MayHaveStrictWork(QuorumMonitor monitor) =>
        HasStrict(monitor)
        || HasMonitor(static other => other is not QuorumMonitor && HasStrict(other))
        || (!HasStrictService.TryGetValue(monitor, out _) && HasLeasedMonitor());

    private bool HasLeasedMonitor() =>
        HasMonitor(static monitor => monitor is QuorumMonitor { Assurance: QuorumAssurance.Leased });

    // It creates the program's own monitors, so it is asked only when the start might otherwise be refused.
    private bool HasMonitor(Func<IQuorumMonitor, bool> condition) => registered
        .Where(static each => each.ServiceType.IsAssignableTo(typeof(IQuorumMonitor)))
        .Any(each => IsTrue(() =>
            condition((IQuorumMonitor)services.GetRequiredKeyedService(each.ServiceType, each.ServiceKey))));

    // False if the program's code throws. An unused registration may lack a service, and the host must still start.
    private static bool IsTrue(Func<bool> question)
    {
        bool answer = false;
        UserCode.Run(ask => answer = ask(), question);
        return answer;
    }
}
