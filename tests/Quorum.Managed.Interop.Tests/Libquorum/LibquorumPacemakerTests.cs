using System.Text;
using Quorum.Managed.Interop.Tests.Pacemaker;

namespace Quorum.Managed.Interop.Tests.Libquorum;

/// <summary>
/// Pacemaker sees the same quorum with our libquorum.so.5 as with corosync's. QUORUM_TEST_IPC chooses the transport.
/// The long form is tests/pacemaker/faults.py with PACEMAKER_LIBQUORUM.
/// </summary>
[Category("Corosync")]
[Category(Lane.Libquorum), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "Their root directories have no Pacemaker.")]
public sealed class LibquorumPacemakerTests
{
    [Test]
    public async Task Pacemaker_loses_and_regains_quorum_with_either_library()
    {
        PacemakerCluster.Require();
        string[] stories = await Task.WhenAll(TellAsync(""), TellAsync(LibquorumFiles.Library));
        Assert.That(stories[0], Does.Match("^/usr/lib/.*\n1 1 node1 member.*\n0 1 node1 member.* lost.*\n1 .*\n$"));
        Assert.That(stories[1], Does.StartWith("/run/libquorum/libquorum.so.5\n"));
        Assert.That(stories[1].Split('\n')[1..], Is.EqualTo(stories[0].Split('\n')[1..]));
    }

    // The library that the controller has mapped, and then its view of the cluster at each step.
    private static async Task<string> TellAsync(string library)
    {
        await using PacemakerCluster cluster = await PacemakerCluster.StartAsync(
            3,
            new("PACEMAKER_LIBQUORUM", library),
            new("PACEMAKER_IPC", Environment.GetEnvironmentVariable("QUORUM_TEST_IPC") ?? ""),
            new("PACEMAKER_ROOT", ""));
        StringBuilder story = new(await OnFirstAsync(
            "grep -o '/.*libquorum.*' /proc/$(pidof pacemaker-controld)/maps | sort -u"));
        await AddViewAsync(members: 3);
        // A cut without fencing, because Pacemaker can end by itself on a node that comes back within seconds: it takes
        // the old shutdown or fencing for a new one.
        await OnFirstAsync("crm_attribute --name stonith-enabled --update false");
        await cluster.RunAsync("settle", "1");
        await cluster.RunAsync("cut", "1", "2 3");
        await AddViewAsync(members: 1);
        await cluster.RunAsync("heal");
        await AddViewAsync(members: 3);
        return story.ToString();

        Task<string> OnFirstAsync(string script) => cluster.RunAsync("exec", "1", "sh", "-c", script);

        // No event announces what the controller has learned, so its view is polled. The view that is judged is the one
        // that is printed, because a busy machine can lose a node again for a moment.
        async Task AddViewAsync(int members) => story.Append(await OnFirstAsync(
            "until view=$(crm_node -q; crm_node -l | sort); "
            + $"[ $(echo \"$view\" | grep -c member) = {members} ] && echo $view | grep -q '^{members / 2} '; "
            + "do sleep 0.5; done; echo $view"));
    }
}
