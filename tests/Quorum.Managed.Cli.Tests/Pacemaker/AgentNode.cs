using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// A node for the resource agent <c>ocf:quorum:leader</c>: the real script, with stand-ins for the tools of corosync and
/// Pacemaker. They answer as corosync 3.1.7 and Pacemaker 2.1.5 do. The agent finds no other program of the machine but
/// the usual small ones.
/// </summary>
internal sealed class AgentNode : IDisposable
{
    /// <summary>The tools that corosync and Pacemaker install.</summary>
    public static readonly string[] Tools =
        ["corosync-cmapctl", "corosync-cpgtool", "crm_attribute", "crm_resource", "cibadmin"];

    private static readonly string[] Small = ["cat", "grep", "mkdir", "mv", "rm", "sed", "sleep", "tr"];

    private readonly string[] _shell;
    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-agent-").FullName;

    /// <summary>A node on which all tools are installed, and corosync runs.</summary>
    public AgentNode(string shell)
    {
        _shell = Path.GetFileName(shell) == "busybox" ? [shell, "sh"] : [shell];
        Directory.CreateDirectory(InFolder("bin"));
        Directory.CreateDirectory(InFolder("map"));
        Directory.CreateDirectory(InFolder("cib"));
        Directory.CreateDirectory(InFolder("runs"));
        foreach (string name in Small)
        {
            File.CreateSymbolicLink(InFolder("bin/" + name), Find(name)!);
        }

        File.Copy(Path.Combine(Repository.Root, "deploy/pacemaker/leader"), Agent);
        Write("map/runtime.votequorum.this_node_id", "runtime.votequorum.this_node_id (u32) = 1");
        SetClock(1_800_000_000);
        Install("date", "cat clock");
        SetUptime(50);
        // The agent uses cut only to read the boot clock.
        Install("cut", "cat uptime");
        // The stand-ins always answer, but on a busy machine not always within the 2 s that a stop gives them.
        Install("timeout", """shift; exec "$@" """);
        Install(
            "corosync-cmapctl",
            """
            [ -d map ] || { echo 'Failed to initialize the cmap API. Error CS_ERR_LIBRARY' >&2; exit 1; }
            [ "$1" = -s ] || [ -e "map/$2" ] || { echo "Can't get key $2. Error CS_ERR_NOT_EXIST" >&2; exit 1; }
            case $1 in
            -s) echo "$2 ($3) = $4" >"map/$2" ;;
            -g) cat "map/$2" ;;
            -d) mv "map/$2" deleted ;;
            esac
            """);
        Install(
            "corosync-cpgtool",
            """
            echo >>asked
            [ -d map ] || { echo 'Could not initialize corosync cpg API error 2' >&2; exit 1; }
            echo 'GRP_NAME;PID;NODEID'
            printf '%s\n' 'crmd\x00;43;1' 'a\c;44;1'
            cat group 2>/dev/null || :
            """);
        Install(
            "crm_attribute",
            """
            option=$6; shift 6
            case $1 in
            --query) cat "cib/$option" 2>/dev/null || echo "$4" ;;
            --update) echo "$2" >"cib/$option"; echo "$option" >>updates ;;
            esac
            """);
        Install(
            "crm_resource",
            """
            case $* in
            *"--get-parameter requires") cat requires 2>/dev/null || : ;;
            *) cat "runs/$4" 2>/dev/null || : ;;
            esac
            """);
        // It knows the questions of the agent, by a word of each. 105: nothing was found, 108: it exists.
        Install(
            "cibadmin",
            """
            owner=cib/leader-resource-billing
            case $* in
            *lrm_rsc_op*) exit 105 ;;
            *stonith-enabled*) [ -e fencing ] || exit 105 ;;
            *//primitive*) cat namesakes 2>/dev/null || exit 105 ;;
            *--delete*) case $* in *"'$(cat $owner 2>/dev/null)'"*) mv $owner deleted ;; esac ;;
            *--create*) [ ! -e $owner ] || exit 108; echo "$5" | sed "s/.*value='\([^']*\)'.*/\1/" >$owner ;;
            esac
            """);
    }

    /// <summary>The agent's file on this node.</summary>
    public string Agent => InFolder("leader");

    /// <summary>The resource for which actions run.</summary>
    public string Resource { get; set; } = "billing";

    /// <summary>What the agent has written for later actions.</summary>
    public string State => InFolder("run/quorum-leader-billing");

    /// <summary>Key and value as corosync-cmapctl prints them; null if the agent has published nothing.</summary>
    public string? Key =>
        File.Exists(InFolder("map/quorum_managed.leader.billing"))
            ? File.ReadAllText(InFolder("map/quorum_managed.leader.billing"))
            : null;

    /// <summary>How often the agent has asked who acts.</summary>
    public long Asked => File.Exists(InFolder("asked")) ? new FileInfo(InFolder("asked")).Length : 0;

    /// <summary>The entries that the agent has written into the configuration, with a name for each write.</summary>
    public string[] Updates => File.ReadAllLines(InFolder("updates"));

    /// <summary>Where a program of this machine is; null if it is not installed.</summary>
    public static string? Find(string program) =>
        Environment.GetEnvironmentVariable("PATH")!.Split(':').Append("/usr/sbin")
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    /// <summary>Another resource with the name "billing" is configured or not, and runs somewhere or not.</summary>
    public void Pacemaker(string resource, bool isConfigured, bool runs)
    {
        File.Delete(InFolder("namesakes"));
        if (isConfigured)
        {
            Write("namesakes", $"<primitive id=\"{resource}\" class=\"ocf\" provider=\"quorum\"/>\n");
        }

        Write("runs/" + resource, runs ? "node2\n" : "");
    }

    /// <summary>Somebody replaces the configuration: the last token is another one, or there is none.</summary>
    public void ReplaceConfiguration(string? token)
    {
        Directory.Delete(InFolder("cib"), recursive: true);
        Directory.CreateDirectory(InFolder("cib"));
        if (token is not null)
        {
            Write("cib/leader-token-billing", token + "\n");
        }
    }

    /// <summary>Somebody sets the option for fencing. crm_mon then shows these attributes.</summary>
    public void SetFencing(string attributes)
    {
        Write("fencing", $"<cluster_options {attributes} symmetric-cluster=\"true\"/>\n");
        Install("crm_mon", "cat fencing");
    }

    /// <summary>Somebody sets the resource's meta attribute "requires".</summary>
    public void SetRequires(string value) => Write("requires", value + "\n");

    /// <summary>Sets the wall clock, in seconds since 1970. It stands still.</summary>
    public void SetClock(long seconds) => Write("clock", $"{seconds}\n");

    /// <summary>Sets the boot clock, in seconds. It stands still.</summary>
    public void SetUptime(long seconds) => Write("uptime", $"{seconds * 100}\n");

    /// <summary>The agent reads the boot clock of this machine.</summary>
    public void UseRealBootClock()
    {
        Uninstall("cut");
        File.CreateSymbolicLink(InFolder("bin/cut"), Find("cut")!);
    }

    /// <summary>The node loses power. Only the configuration is left, which all nodes share.</summary>
    public void LosePower()
    {
        LoseKey();
        File.Delete(State);
    }

    /// <summary>A tool is there and fails.</summary>
    public void Break(string tool)
    {
        Uninstall(tool);
        Install(tool, "exit 1");
    }

    /// <summary>The next call of a tool takes three seconds, as on a busy node.</summary>
    public void DelayOnce(string tool)
    {
        File.Move(InFolder("bin/" + tool), InFolder(tool));
        Install(tool, $"""sleep 3; mv {tool} bin; exec {tool} "$@" """);
    }

    /// <summary>Removes a tool.</summary>
    public void Uninstall(string tool) => File.Delete(InFolder("bin/" + tool));

    /// <summary>corosync ends, and loses its keys.</summary>
    public void StopCorosync() => Directory.Delete(InFolder("map"), recursive: true);

    /// <summary>corosync restarts, and so loses the agent's key.</summary>
    public void LoseKey() => File.Delete(InFolder("map/quorum_managed.leader.billing"));

    /// <summary>A program of this node and one of another node act by the key.</summary>
    public void StartProgram() =>
        Write("group", "quorum_managed.leader.billing;42;1\nquorum_managed.leader.billing;43;2\n");

    /// <summary>The program of this node has finished.</summary>
    public void EndProgram() => Write("group", "quorum_managed.leader.billing;43;2\n");

    /// <summary>Runs an action as Pacemaker does. A parameter reads NAME=VALUE.</summary>
    public async Task<CommandResult> RunAsync(string action, params string[] parameters)
    {
        await using NodeProcess agent = Start(action, parameters);
        return await agent.WaitAsync(Wait.Bound);
    }

    /// <summary>The same, without waiting for its end.</summary>
    public NodeProcess Start(string action, params string[] parameters)
    {
        NodeProcess agent = NodeProcess.Start(
            [.. _shell, Agent, action],
            [
                new("PATH", InFolder("bin")),
                new("HA_RSCTMP", InFolder("run")),
                new("OCF_RESOURCE_INSTANCE", Resource),
                .. parameters.Select(static parameter => parameter.Split('=', 2))
                    .Select(static words => KeyValuePair.Create("OCF_RESKEY_" + words[0], words[1])),
            ]);
        agent.CloseInput();
        return agent;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string InFolder(string name) => Path.Combine(_folder, name);

    private void Install(string tool, string script)
    {
        Write("bin/" + tool, $"#!/bin/sh\ncd '{_folder}'\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(InFolder("bin/" + tool), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    // In one step, because the agent may be reading.
    private void Write(string name, string text)
    {
        File.WriteAllText(InFolder(name + ".new"), text);
        File.Move(InFolder(name + ".new"), InFolder(name), overwrite: true);
    }
}
