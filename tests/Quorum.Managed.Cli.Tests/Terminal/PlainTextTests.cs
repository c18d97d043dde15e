using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

public sealed class PlainTextTests
{
    private static readonly string[] Names =
    [
        "db2;echo run", "it's \"so\"", "$(echo run) `echo run` $HOME", "*", "~", "#a", "a\\b", "a  b\t", "{a,b}!",
        "\u001b]0;x\u00071", "a\u202eb", "узел\U0001F600", "a\nb",
    ];

    [Test]
    public async Task Shell_passes_an_advised_name_on_as_one_unchanged_word()
    {
        string words = string.Join(' ', Names.Select(static name => PlainText.ShellOption("--node", name)));
        CommandResult result = await CommandProcess.EndAsync(NodeProcess.Start(
            ["bash", "-c", $"printf '%s<%s>' {PrintableText.Of(words)}"]));
        Assert.That(result.Output.TrimEnd(), Is.EqualTo(string.Concat(Names.Select(static name => $"--node<{name}>"))));
    }

    [Test]
    public void Name_with_a_leading_hyphen_cannot_be_taken_for_an_option() =>
        Assert.That(PlainText.ShellOption("--node", "-rf"), Is.EqualTo("--node=-rf"));
}
