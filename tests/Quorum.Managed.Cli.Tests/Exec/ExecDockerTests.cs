using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

public sealed class ExecDockerTests : ExecFixture
{
    private readonly string _name = "test-" + Guid.NewGuid().ToString("N");

    [TearDown]
    public void DeleteMemory() => File.Delete("/dev/shm/quorum_managed.election." + _name);

    [TestCase("--leader NAME", "", 64, "^quorum: the command seems to run Docker's client.*inside the container")]
    [TestCase("--strict", "", 64, "Docker's client.*QUORUM_ALLOW_UNSTOPPABLE=1")]
    [TestCase("--strict", "0", 64, "Docker's client.*QUORUM_ALLOW_UNSTOPPABLE=1")]
    [TestCase("", "", 64, "Docker's client in line 2 of billing")]
    public async Task Script_with_Dockers_client_is_refused_unless_it_is_allowed(
        string options, string allowed, int exitCode, string error)
    {
        await ScriptAsync("docker", "#!/bin/sh\nexit 9\n");
        await ScriptAsync("billing", "#!/bin/sh\nexec $FOLDER/docker run --rm billing\n");
        await using NodeProcess exec = InShell(
            $"QUORUM_ALLOW_UNSTOPPABLE={allowed} PATH=$PATH:$FOLDER exec $QUORUM --restart "
            + $"{options.Replace("NAME", _name, StringComparison.Ordinal)} billing");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(exitCode), end.Error);
        Assert.That(end.Error.Split('\n'), Has.Some.Match(error));
        Assert.That(end.Error.Split('\n'), Has.Exactly(1).Contain("Docker"));
    }

    // cron sends a mail for any output.
    [Test]
    public async Task Script_that_is_allowed_runs_in_silence([Values("", "--strict")] string options)
    {
        SetConsensus(TimeSpan.FromHours(1));
        await ScriptAsync("docker", "#!/bin/sh\nexit 9\n");
        await ScriptAsync("billing", "#!/bin/sh\nexec $FOLDER/docker exec db pg_dump\n");
        await using NodeProcess exec =
            InShell($"QUORUM_ALLOW_UNSTOPPABLE=1 PATH=$PATH:$FOLDER exec $QUORUM {options} billing");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(9), end.Error);
        Assert.That(end.Error, Does.Not.Contain("Docker"));
    }

    [TestCase("nice cat auth.log")]
    [TestCase("xargs --arg-file ./auth.log true")]
    [TestCase("sh -c 'cat $(true) ./auth.log'")]
    public async Task Data_of_the_command_is_not_searched(string command)
    {
        await ScriptAsync("docker", "#!/bin/sh\nexit 9\n");
        await File.WriteAllTextAsync(Path.Combine(Folder, "auth.log"), "docker run -e KEY=secret billing\n");
        await using NodeProcess exec = InShell($"cd $FOLDER && PATH=$PATH:$FOLDER exec $QUORUM -- {command}");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
        Assert.That(end.Error, Does.Not.Contain("Docker"));
    }

    // Some scripts lock themselves, so that only one of them runs.
    [Test]
    public async Task Script_that_another_process_has_locked_is_read()
    {
        await ScriptAsync("docker", "#!/bin/sh\nexit 9\n");
        string script = await ScriptAsync("billing", "#!/bin/sh\nexec $FOLDER/docker run --rm billing\n");
        await using FileStream locked = new(script, FileMode.Open, FileAccess.Read, FileShare.None);
        await using NodeProcess exec = InShell("PATH=$PATH:$FOLDER exec $QUORUM --strict billing");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(64), end.Error);
        Assert.That(end.Error, Does.Contain("Docker's client"));
    }

    // The script could set another PATH. A file that cannot be executed is no client.
    [Test]
    public async Task Script_whose_client_is_not_found_runs_with_a_warning([Values] bool hasPlainFile)
    {
        SetConsensus(TimeSpan.FromHours(1));
        string client = Path.Combine(Folder, "docker");
        await File.WriteAllTextAsync(hasPlainFile ? client : client + ".txt", "");
        string script = await ScriptAsync("billing", $"#!/bin/sh\n: <<END\n\"{client} run\".\nEND\nexit 9\n");
        CommandResult end = await RunAsync(Words(["--strict"], script));
        Assert.That(end.ExitCode, Is.EqualTo(9), end.Error);
        Assert.That(end.Error, Does.Contain("warning: the command seems to run Docker's client"));
    }

    [Test]
    public async Task Script_of_a_shell_is_found_in_the_working_directory()
    {
        await ScriptAsync("docker", "#!/bin/sh\nexit 9\n");
        await File.WriteAllTextAsync(Path.Combine(Folder, "billing.sh"), $"{Folder}/docker run billing\n");
        await using NodeProcess exec = InShell("cd $FOLDER && exec $QUORUM sh billing.sh");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(64), end.Error);
    }

    [Test]
    public async Task Script_that_comes_through_a_pipe_is_left_to_the_command()
    {
        SetConsensus(TimeSpan.FromHours(1));
        await using NodeProcess exec = InShell("echo 'exit 9' | $QUORUM --strict sh /dev/stdin");
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(9), end.Error);
    }
}
