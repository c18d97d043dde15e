using System.Runtime.Versioning;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>A crm_mon that answers, fails, hangs, or never ends its answer.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class CrmMonTests
{
    [Test]
    public async Task Answer_is_read() =>
        Assert.That((await AskAsync($"cat <<'END'\n{PacemakerViewTests.Healthy}\nEND"))?.Nodes, Has.Count.EqualTo(2));

    // More than a pipe holds.
    [Test]
    public async Task Answer_is_read_after_many_warnings() => Assert.That(
        await AskAsync($"cat /dev/null; seq 100000 >&2; cat <<'END'\n{PacemakerViewTests.Healthy}\nEND"), Is.Not.Null);

    [TestCase("echo 'crm_mon: Connection to cluster failed' >&2; exit 102")]
    [TestCase("echo '<pacemaker-result/>'; exit 0")]
    [TestCase("yes '<node/>'")]
    [TestCase("yes >&2")]
    [TestCase("exec sleep infinity")]
    [TestCase("sleep infinity & wait")]
    [Category(Lane.Slow)]
    public async Task No_answer_is_none_and_nothing_is_left(string script) =>
        Assert.That(await AskAsync(script), Is.Null);

    [TestCase("/no/such/program")]
    [TestCase("/etc/passwd")]
    public async Task Program_that_cannot_be_started_is_none(string program) =>
        Assert.That(await RunAsync(program, Wait.Bound), Is.Null);

    [Test]
    public async Task Exception_of_the_reader_is_a_failure_and_is_not_thrown()
    {
        ToolResult<string> result = await PacemakerTool.AskAsync<string>(
            ["echo", "<a/>"], static _ => throw new InvalidOperationException("a bug"), Wait.Bound, default);
        Assert.That(result.Failure?.Text, Does.Contain("a bug"));
    }

    private static async Task<PacemakerView?> RunAsync(string program, TimeSpan patience) =>
        (await PacemakerTool.AskAsync([program], static xml => CrmMonReader.Read(xml), patience, default)).Answer?.View;

    private static async Task<PacemakerView?> AskAsync(string script)
    {
        string folder = Directory.CreateTempSubdirectory("crm-mon-").FullName;
        try
        {
            string program = Path.Combine(folder, "crm_mon");
            await File.WriteAllTextAsync(program, $"#!/bin/sh\n: '{folder}'\n{script}\n");
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            // A crm_mon that hangs must not make this test long. One that answers has all the time it needs.
            bool answers = script.StartsWith("cat", StringComparison.Ordinal);
            TimeSpan patience = answers ? Wait.Bound : TimeSpan.FromSeconds(1);
            PacemakerView? answer = await RunAsync(program, patience);
            await Wait.UntilAsync(() => !IsRunning(program), "the end of crm_mon");
            return answer;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static bool IsRunning(string program) => Directory.EnumerateDirectories("/proc")
        .Where(static path => char.IsAsciiDigit(Path.GetFileName(path)[0]))
        .Any(path =>
        {
            try
            {
                return File.ReadAllText(Path.Combine(path, "cmdline")).Contains(program, StringComparison.Ordinal);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        });
}
