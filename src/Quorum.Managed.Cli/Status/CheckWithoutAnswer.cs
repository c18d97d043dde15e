using System.Text.Json;

namespace Quorum.Managed.Cli;

// The answer to check --without. It cannot be made without saying what is known of the services. Notes: what Pacemaker
// adds to the sentence about quorum. CountsServices: with --services, a service that has nowhere to go is a no.
internal sealed record CheckWithoutAnswer(
    QuorumForecast Quorum, IReadOnlyList<string> Notes, ServiceForecast Services, bool CountsServices)
{
    public string Text => string.Join(' ', [Quorum.Text, .. Notes, .. ServiceNotes()]);

    public int ExitCode =>
        Quorum.StaysQuorate == false || ServicesStay == false || (CountsServices && Stranded > 0) ? ExitCodes.NotQuorate
        : Quorum.StaysQuorate is null || IsInDoubt ? ExitCodes.Unknown
        : ExitCodes.Done;

    // Something that counts is not known, which rules out exit code 0.
    public bool IsInDoubt => Services is ServiceForecast.Made made
        ? made.AnyContinues is null || (CountsServices && made.Uncertain.Count > 0)
        : ((ServiceForecast.Missing)Services).Reason switch
        {
            NoForecast.QuorumDoesNotStay or NoForecast.NoNodeLeft => false,
            NoForecast.PacemakerNotAvailable or NoForecast.NoPlan => CountsServices,
            NoForecast.PacemakerMissed or NoForecast.ClusterChanged => true,
        };

    // Whether a node is left that runs Pacemaker's services; null if that is not known.
    private bool? ServicesStay => Services switch
    {
        ServiceForecast.Made made => made.AnyContinues,
        ServiceForecast.Missing { Reason: NoForecast.NoNodeLeft } => false,
        ServiceForecast.Missing { Reason: NoForecast.NoPlan } => true,
        _ => null,
    };

    private IReadOnlyList<ServiceMove> Moves => (Services as ServiceForecast.Made)?.Moves ?? [];

    private IReadOnlyList<UncertainService> Uncertain => (Services as ServiceForecast.Made)?.Uncertain ?? [];

    private int Stranded => Moves.Count(static move => move.IsStranded);

    public void Write(TextWriter writer)
    {
        writer.WriteLine(PrintableText.Of(Text));
        foreach (UncertainService service in Uncertain)
        {
            writer.WriteLine(PrintableText.Of($"  {service.Service} {service.Text}"));
        }

        foreach (ServiceMove move in Moves)
        {
            writer.WriteLine(PrintableText.Of($"  {move.Service} {move.Text}"));
        }
    }

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject("without");
        json.WriteBoolean("staysQuorate", Quorum.StaysQuorate);
        if (ServicesStay is not null || IsInDoubt)
        {
            json.WriteBoolean("servicesStay", ServicesStay);
        }

        json.WriteString("explanation", Text);

        // Scripts take "services" for the complete list, and would read a part of it as "nothing is stranded".
        if (Uncertain.Count > 0)
        {
            json.WriteObjects("uncertainServices", Uncertain, service =>
            {
                json.WriteString("name", service.Service);
                json.WriteStrings("attributes", service.Attributes);
            });
        }
        else if (Services is ServiceForecast.Made)
        {
            json.WriteObjects("services", Moves, move =>
            {
                json.WriteString("name", move.Service);
                json.WriteStrings("to", move.To);
                json.WriteBoolean("stranded", move.IsStranded);
                json.WriteString("text", move.Text);
            });
        }

        json.WriteEndObject();
    }

    private IEnumerable<string> ServiceNotes()
    {
        if (Services is ServiceForecast.Missing { Text: { } why })
        {
            yield return why;
        }

        if (Stranded > 0)
        {
            yield return ServicesStay == false ? "But Pacemaker would run no service on the other nodes."
                : Stranded == 1 ? "But 1 service does not continue."
                : $"But {Stranded} services do not continue.";
        }

        if (Uncertain.Count > 0)
        {
            string who = Uncertain is [var one] ? one.Service : $"{Uncertain.Count} services";
            string[] attributes = Placement.Sorted(Uncertain.SelectMany(static service => service.Attributes));
            yield return $"Where {who} will run is not known: " + (Uncertain[0].Constraint is { } constraint
                ? $"the constraint {constraint} has a form that this command does not understand."
                : $"an agent can change {UncertainService.Describe(attributes)} during the move.");
            if (((ServiceForecast.Made)Services).Unset.Intersect(attributes, StringComparer.Ordinal).ToArray()
                is [_, ..] unset)
            {
                yield return $"No node has {UncertainService.Describe(unset)}. If no agent sets such an attribute, "
                    + "give one node a permanent value for it that changes no rule's result.";
            }
        }
    }
}
