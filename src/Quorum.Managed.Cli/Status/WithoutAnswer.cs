using System.Text.Json;

namespace Quorum.Managed.Cli;

// The answer to check --without. Quorum: what becomes of it.
internal sealed record WithoutAnswer(QuorumForecast Quorum)
{
    // What Pacemaker adds to the sentence about quorum.
    public IReadOnlyList<string> Notes { get; init; } = [];

    // Whether a node is left that runs Pacemaker's services; null if that was not found out.
    public bool? ServicesStay { get; init; }

    // What becomes of each service; null if that was not found out.
    public IReadOnlyList<ServiceMove>? Moves { get; init; }

    // --services: a service that has nowhere to go makes the answer a no.
    public bool CountsServices { get; init; }

    // Something that counts is not known, so there is no yes.
    public bool IsInDoubt { get; init; }

    public string Text => string.Join(' ', [Quorum.Text, .. Notes]);

    public int ExitCode =>
        Quorum.StaysQuorate == false || ServicesStay == false
            || (CountsServices && Moves?.Any(static move => move.IsStranded) == true) ? ExitCodes.NotQuorate
        : Quorum.StaysQuorate is null || IsInDoubt ? ExitCodes.Unknown
        : ExitCodes.Done;

    public WithoutAnswer Add(string note) => this with { Notes = [.. Notes, note] };

    public void Write(TextWriter writer)
    {
        writer.WriteLine(TextTable.Printable(Text));
        foreach (ServiceMove move in Moves ?? [])
        {
            writer.WriteLine(TextTable.Printable($"  {move.Service} {move.Text}"));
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
        if (Moves is not null)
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
}
