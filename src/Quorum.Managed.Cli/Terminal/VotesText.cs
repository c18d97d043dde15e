using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Votes in texts for people.
internal static class VotesText
{
    // 3 of 3, quorum 2, flags quorate wait_for_all
    public static string Of(ClusterVotes votes)
    {
        string text = string.Create(
            CultureInfo.InvariantCulture, $"{votes.Total} of {votes.Expected}, quorum {votes.Quorum}");
        string device = votes.DeviceName.Length == 0 ? "" : $", device {votes.DeviceName}";
        string flags = string.Join(' ', Names.Of(votes.Flags));
        return PrintableText.Of(text + device + (flags.Length == 0 ? "" : ", flags " + flags));
    }
}

// The two answers in texts for people. JSON has those of Names.
internal static class QuorateText
{
    public static string Of(bool quorate) => quorate ? "quorate" : "not quorate";
}
