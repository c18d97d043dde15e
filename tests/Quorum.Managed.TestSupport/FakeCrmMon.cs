namespace Quorum.Managed.TestSupport;

/// <summary>A program <c>crm_mon</c> in a folder of the test, which answers what the test wants.</summary>
public sealed class FakeCrmMon
{
    /// <summary>The script of a <c>crm_mon</c> before Pacemaker 2.0.3, which does not know XML.</summary>
    public const string TooOld = "echo \"crm_mon: unrecognized option '--output-as=xml'\" >&2; exit 64";

    private readonly string _answer;
    private readonly string _asked;

    /// <summary>
    /// Writes the program, or another one whose commands are given. With constraints a program <c>cibadmin</c> beside it
    /// answers them.
    /// </summary>
    public FakeCrmMon(string folder, string answer, string? script = null, string? constraints = null)
    {
        _answer = Path.Combine(folder, "answer");
        _asked = Path.Combine(folder, "asked");
        File.WriteAllText(_asked, "");
        Say(answer);
        WriteProgram("crm_mon", script ?? $"cat '{_answer}' && echo >>'{_asked}'");
        if (constraints is not null)
        {
            WriteProgram("cibadmin", $"cat <<'END'\n{constraints}\nEND");
        }

        SearchPath = new("PATH", $"{folder}:{Environment.GetEnvironmentVariable("PATH")}");
    }

    /// <summary>For each result of a question to Pacemaker, a script that gives it, and its words.</summary>
    public static IReadOnlyDictionary<string, (string Script, string? Words)> Outcomes { get; } =
        new Dictionary<string, (string, string?)>
        {
            ["Answered"] = ($"echo '{Answer()}'", null),
            ["NotInstalled"] = ("", "crm_mon is not installed"),
            ["NotRunning"] = (Status(102), "Pacemaker does not run on this node"),
            ["Refused"] = (Status(4), "Pacemaker refuses this process"),
            ["TooOld"] = (TooOld, "Pacemaker 2.0.3 and later can"),
            ["Silent"] = ("echo out of luck >&2; exit 1", "crm_mon failed (out of luck)"),
            ["OtherCluster"] = ($"echo '{Answer()}' | sed 's/name=\"node/name=\"host/'", "nodes are not those that"),
        };

    /// <summary>The start of a command line that runs a program as on a machine without Pacemaker's tools.</summary>
    public static IReadOnlyList<string> WithoutTools { get; } =
    [
        "unshare", "--mount", .. Environment.IsPrivilegedProcess ? [] : (string[])["--map-root-user"],
        "sh", "-c", "mount -t tmpfs none /usr/sbin && exec \"$@\"", "sh",
    ];

    /// <summary>The variable with which a program finds this one first.</summary>
    public KeyValuePair<string, string> SearchPath { get; }

    /// <summary>The variables with which a gateway finds this program, and shows its answers even as root.</summary>
    public KeyValuePair<string, string>[] ForGateway => [SearchPath, new("QUORUM_GATEWAY_SHOW_PACEMAKER", "1")];

    /// <summary>An answer about three nodes. The words are attributes that are true.</summary>
    public static string Answer(
        string node1 = "online", string node2 = "online", string node3 = "online", string cluster = "") => $"""
        <pacemaker-result request="crm_mon --output-as=xml">
          <summary><cluster_options {True(cluster)}/></summary>
          <nodes>
            <node name="node1" id="1" {True(node1)} type="member"/>
            <node name="node2" id="2" {True(node2)} type="member"/>
            <node name="node3" id="3" {True(node3)} type="member"/>
          </nodes>
          <resources/>
          <status code="0" message="OK"/>
        </pacemaker-result>
        """;

    /// <summary>Returns when this answer has been taken: after it, another one was asked for.</summary>
    public async Task SayAsync(string answer)
    {
        Say(answer);
        long asked = new FileInfo(_asked).Length;
        await Wait.UntilAsync(() => new FileInfo(_asked).Length >= asked + 2, "two more questions to Pacemaker");
    }

    private static string Status(int code) =>
        $"echo '<pacemaker-result><status code=\"{code}\"/></pacemaker-result>'; exit {code}";

    private static string True(string words) => string.Join(
        ' ', words.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word + "=\"true\""));

    private void WriteProgram(string name, string script)
    {
        string program = Path.Combine(Path.GetDirectoryName(_answer)!, name);
        File.WriteAllText(program, $"#!/bin/sh\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    private void Say(string answer)
    {
        File.WriteAllText(_answer + ".new", answer);
        File.Move(_answer + ".new", _answer, overwrite: true);
    }
}
