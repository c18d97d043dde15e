using System.Text;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli.Tests;

/// <summary>What links --all makes of an answer from node 2. LinksOfAllTests asks real gateways.</summary>
public sealed class LinksReportTests
{
    private const string Answer = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + """
        {"clusterName":"shop","localNode":2,"nodes":[
        {"id":1,"name":"\u001b[2J","state":"member","links":[
        {"number":0,"up":true,"tested":true},{"number":1,"up":true,"tested":true}]},
        {"id":2,"state":"member","links":[]},{"id":7,"state":"member","links":[{"number":0,"up":false,"tested":true}]}],
        "parts":[{"name":"quorum","ageSeconds":2},{"name":"links","ageSeconds":1.5}]}
        """;

    private static readonly ClusterView View = new()
    {
        ClusterName = "shop",
        Nodes = [new() { Id = new NodeId(1), Name = "db1", IsLocal = true }, new() { Id = new NodeId(2) }],
    };

    [TestCase("", "", "2|up|-|db1 2", 0)]
    [TestCase("1,\"up\":true", "1,\"up\":false", "2|link 1 down|-|db1 2", 1)]
    [TestCase("\"up\":true", "\"up\":false", "2|down|-|db1 2", 1)]
    [TestCase("\"tested\":true", "\"tested\":false", "2|not tested|-|db1 2", 2)]
    [TestCase("\"id\":1", "\"id\":9", "2|?|-|2", 2)]
    [TestCase("\"ageSeconds\":2", "\"ageSeconds\":null", "2|up|-|?", 0)]
    public void Row_has_only_known_nodes_with_their_local_names(string old, string text, string row, int exitCode)
    {
        ClusterTable table = LinksOfAll.Table(View, new([], [], null, IsWhole: true), [Read(old, text)], 9764);
        Assert.That(string.Join('|', table.Rows[0].Cells), Is.EqualTo(row));
        Assert.That(table.ExitCode, Is.EqualTo(exitCode));
        Assert.That(table.Rows[0].Json, Does.Not.Contain("[2J").And.Not.Contain(":7"));
    }

    [TestCase("200 OK", "302 Found", nameof(LinksProblem.NotUnderstood))]
    [TestCase("\"number\":1", "\"number\":8", nameof(LinksProblem.NotUnderstood))]
    [TestCase("\"number\":1", "\"number\":0", nameof(LinksProblem.NotUnderstood))]
    [TestCase("\"up\":true", "\"up\":\"true\"", nameof(LinksProblem.NotUnderstood))]
    [TestCase("\"localNode\":2", "\"localNode\":-1e99", nameof(LinksProblem.NotUnderstood))]
    [TestCase("shop", "\\ud800", nameof(LinksProblem.NotUnderstood))]
    [TestCase("\"localNode\":2", "\"localNode\":1", nameof(LinksProblem.OtherNode))]
    [TestCase("shop", "other", nameof(LinksProblem.OtherNode))]
    [TestCase("\"localNode\":2", "\"localNode\":null", nameof(LinksProblem.NoLinks))]
    [TestCase("1.5", "null", nameof(LinksProblem.NoLinks))]
    [TestCase("1.5", "61", nameof(LinksProblem.Outdated))]
    [TestCase("1.5", "1e999", nameof(LinksProblem.Outdated))]
    public void Wrong_answer_gives_no_links(string old, string text, string problem)
    {
        LinksReport report = Read(old, text);
        Assert.That((report.Problem.ToString(), report.Links.Count), Is.EqualTo((problem, 0)));
    }

    [Test]
    public void Answer_that_is_cut_is_not_understood_and_no_changed_byte_throws()
    {
        byte[] answer = Encoding.UTF8.GetBytes(Answer);
        for (int i = 0; i < answer.Length; i++)
        {
            Assert.That(
                LinksReport.Read(answer.AsMemory(0, i), View, View.Nodes[1]).Problem,
                Is.EqualTo(LinksProblem.NotUnderstood));
            foreach (byte other in (byte[])[0, 0xff, .. "9-\"\\[{"u8])
            {
                byte[] changed = [.. answer];
                changed[i] = other;
                LinksReport.Read(changed, View, View.Nodes[1]);
            }
        }
    }

    private static LinksReport Read(string old, string text) => LinksReport.Read(
        Encoding.UTF8.GetBytes(old.Length == 0 ? Answer : Answer.Replace(old, text, StringComparison.Ordinal)),
        View,
        View.Nodes[1]);
}
