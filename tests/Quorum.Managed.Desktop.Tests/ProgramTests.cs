using System.Reflection;

namespace Quorum.Managed.Desktop.Tests;

/// <summary>The programs end with one line. They run in this process, so that <see cref="LibcCalls"/> watches them.</summary>
public sealed class ProgramTests : OffLinuxFixture
{
    [TestCase("quorum", "", 2)]
    [TestCase("quorum", "--help", 2)]
    [TestCase("quorum", "check", 2)]
    [TestCase("quorum", "demo", 2)]
    [TestCase("quorum", "exec -- worker", 2)]
    [TestCase("quorum-gateway", "", 2)]
    [TestCase("quorum-gateway", "--state-file state", 2)]
    [TestCase("Partition", "", 1)]
    public void Program_says_in_one_line_that_it_needs_Linux(string program, string arguments, int exitCode)
    {
        MethodInfo main = Assembly.Load(program).EntryPoint!;
        (TextWriter output, TextWriter error) = (Console.Out, Console.Error);
        using StringWriter said = new();
        Console.SetOut(said);
        Console.SetError(said);
        try
        {
            string[] words = arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            Assert.That(main.Invoke(null, [words]), Is.EqualTo(exitCode));
        }
        finally
        {
            Console.SetOut(output);
            Console.SetError(error);
        }

        Assert.That(said.ToString().TrimEnd(), NamesTheWayOut.And.Not.Contains("\n"));
    }
}
