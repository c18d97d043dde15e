using System.Text;

namespace Quorum.Managed.Simulation.Tests;

// Other processes that send to the library's groups. The number of the process says what kind each one is.
internal static class Strangers
{
    // Sends what is no message of the group. That must change nothing.
    public const uint Noise = 9_000_001;

    // A candidate whose messages this version cannot read. It may lead.
    public const uint NewerVersion = 9_000_002;

    // A candidate that names a clock and a token above which there are hardly any.
    public const uint Liar = 9_000_003;

    // A candidate that knows a higher token than the leader's.
    public const uint Elder = 9_000_004;

    // No store and no clock of the simulation comes near it.
    public const long MadeUpToken = 1L << 61;

    private static readonly string[] BrokenNotices =
    [
        "", "\n\n", "=\n\n", "source=Election\ntoken=9000000000000000000\nsince=1",
        "source=Nobody\ntoken=9000000000000000000\nsince=1\n\n", "source=Election\ntoken=-1\nsince=1\n\n",
        "source=Election\ntoken=9000000000000000000\nsince=-1\n\n", "source=Election\ntoken=9000000000000000000\n\n",
        "source=Election\ntoken=9000000000000000000\nsince=9000000000000000000\n\n",
    ];

    // Returns what has happened.
    public static string Speak(Daemon daemon, string group, TimeSpan leaseDuration)
    {
        (uint process, byte[] message) = group == UserProcess.Candidates ? ToCandidates()
            : (Noise, Encoding.UTF8.GetBytes(Chance.Of(BrokenNotices)));
        Action? whenRead = null;
        if (process == NewerVersion)
        {
            // It makes the candidates wait for 5 s, or for their lease duration. A ring can hold its message up, and a
            // process can read it late.
            TimeSpan wait = TimeSpan.FromSeconds(Math.Max(leaseDuration.TotalSeconds, 5) + 0.2);
            whenRead = () => daemon.Node.Cluster.Disturb(wait);
            daemon.Totem.Send(_ => whenRead());
        }

        long token = process == Elder ? ElectionMessage.Read(message)!.Value.HighestToken : 0;
        GroupMember sender = new(group, daemon.Node.Id, process);
        daemon.Node.Cluster.AreTokensOfClock &= token == 0;
        daemon.Totem.Send(receiver => receiver.Each<CpgSession>(session => session.TellMessage(
            sender, message, token == 0 ? whenRead : () => NoteToken(session, token))));
        return $"the stranger {process} on {daemon.Node} sends to {group}";
    }

    private static void NoteToken(CpgSession session, long token)
    {
        session.Client.Outbid = ((ulong)token, session, Scheduler.Now);
        Cluster cluster = session.Daemon.Node.Cluster;
        cluster.HighestToken = Math.Max(cluster.HighestToken, (ulong)token);
        cluster.Disturb();
    }

    private static (uint Process, byte[] Message) ToCandidates()
    {
        long later = Machine.TrueWallClock.ToUnixTimeMilliseconds() + 5000;
        byte[] idle = new ElectionMessage(ElectionMessageKind.Idle, 1, 1, 0).ToBytes();
        return Chance.Of<(uint, byte[])>(
            (Noise, []),
            (Elder, new ElectionMessage(ElectionMessageKind.Idle, 1, later + 1, later).ToBytes()),
            (Elder, new ElectionMessage(ElectionMessageKind.Idle, 1, 1, later).ToBytes()),
            (Noise, [.. idle.Reverse()]),
            (NewerVersion, idle[..Chance.Of(4, 6, 31)]),
            (NewerVersion, [.. idle[..4], 2, .. idle[5..]]),
            (NewerVersion, [.. idle[..5], Chance.Of<byte>(0, 4, 255), .. idle[6..]]),
            (Liar, new ElectionMessage(ElectionMessageKind.Idle, 1, long.MaxValue - 1, long.MaxValue - 1).ToBytes()),
            (Liar, new ElectionMessage(ElectionMessageKind.Idle, 1, -1, -1).ToBytes()));
    }
}
