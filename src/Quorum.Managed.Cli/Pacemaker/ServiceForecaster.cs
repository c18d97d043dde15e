using System.Xml.Linq;

namespace Quorum.Managed.Cli;

// Forecasts where Pacemaker's services run after these nodes have stopped.
//
// The scheduler plans with today's node attributes, but agents change attributes while they start, stop and promote.
// So if constraints use such attributes, the scheduler is asked again about the state after the move, with the
// attributes at their extremes. If a service's place differs between these answers, it is not known.
internal sealed class ServiceForecaster(PacemakerView pacemaker, string[] leaving)
{
    private readonly ServicePlan _plan = new(leaving);

    // evenIfSlow: the user has asked for the forecast. Throws OperationCanceledException only.
    public async Task<ServiceForecast> ForecastAsync(
        bool evenIfSlow, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!pacemaker.ListsServices)
        {
            return NoPlan("The services are not known: crm_mon did not list them.");
        }

        int running = _plan.ServicesOf(pacemaker).Count(static service => service.Nodes.Any());
        int count = _plan.ServicesOf(pacemaker).Count(_plan.Affects);
        string affected = count == 1 ? "1 service is affected" : $"{count} services are affected";
        if (count == 0)
        {
            return new ServiceForecast.Made([], [], running);
        }

        if (!evenIfSlow && CrmSimulate.IsSlow)
        {
            return NoPlan($"{affected}: --services shows where each will run.");
        }

        await using CrmSimulate scheduler = new(timeout, cancellationToken);
        if (await scheduler.ReadCibAsync(leaving) is not { } cib
            || !await scheduler.RunAsync(cib, _plan.Read)
            || _plan.ChangesOf(pacemaker) is not { } changes)
        {
            return NoPlan($"{affected}, and where each will run is not known: {WhyNot(scheduler)}.");
        }

        if (new PlainConstraints(cib).Rewrite() is { } constraint)
        {
            IEnumerable<UncertainService> changing =
                from change in changes
                where change.IsNoticeable
                select new UncertainService(change.Service.Name, [], change.Before.Nodes.Length > 0, change.IsStranded)
                {
                    Constraint = constraint,
                };
            return new ServiceForecast.Made([], [.. changing], running);
        }

        ChangingAttributes attributes = ChangingAttributes.Find(cib, pacemaker, changes, leaving);
        if (await FindUncertainAsync(scheduler, cib, attributes, changes) is not { } uncertain)
        {
            return NoPlan($"{affected}, and crm_simulate did not say whether their places depend on "
                + $"{UncertainService.Describe(attributes.Names)}: {WhyNot(scheduler)}.");
        }

        IEnumerable<ServiceMove> moves = ServicePlan.MovesOf(changes)
            .ExceptBy(uncertain.Select(static one => one.Service), static move => move.Service, StringComparer.Ordinal);
        return new ServiceForecast.Made([.. moves], uncertain, running) { Unset = attributes.Unset };
    }

    private static ServiceForecast.Missing NoPlan(string text) => new(NoForecast.NoPlan, text);

    private static string WhyNot(CrmSimulate scheduler) =>
        scheduler.Failure?.Note ?? "crm_simulate's answer lacks a part, or has one that this command does not know";

    // Null if one of the scheduler's answers is missing.
    private async Task<List<UncertainService>?> FindUncertainAsync(
        CrmSimulate scheduler, XElement cib, ChangingAttributes attributes, IReadOnlyList<ServiceChange> changes)
    {
        if (attributes.Names.Count == 0)
        {
            return [];
        }

        if (await scheduler.SimulateAsync(cib) is not { } afterMove)
        {
            return null;
        }

        List<ServicePlan> plans = [];
        foreach (XElement variant in AttributeVariants.Of(afterMove, attributes))
        {
            ServicePlan plan = new(leaving);
            if (!await scheduler.RunAsync(variant, plan.Read) || !plan.IsComplete)
            {
                return null;
            }

            plans.Add(plan);
        }

        List<UncertainService> uncertain = [];
        foreach (ServiceChange change in changes)
        {
            // A service that is stopped, and that the forecast leaves stopped, cannot be lost.
            bool runsNow = change.Before.Nodes.Length > 0;
            Placement[] places = [.. plans.Select(plan => change.After.After(plan.StepsOf(change.Service), leaving))];
            if ((runsNow || change.IsNoticeable) && !places.All(places[0].IsSameAs))
            {
                uncertain.Add(new UncertainService(
                    change.Service.Name,
                    attributes.NamesFor(change.Service),
                    runsNow,
                    MayStop: places.Any(static place => place.Nodes.Length == 0)));
            }
        }

        return uncertain;
    }
}
