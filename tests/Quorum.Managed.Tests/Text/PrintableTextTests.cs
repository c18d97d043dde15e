namespace Quorum.Managed.Tests;

public sealed class PrintableTextTests
{
    [TestCase("a\u001b[2J\r\n\u009b", "a?[2J???", TestName = "Control_characters_are_replaced")]
    [TestCase("a\u202eb\u2066c\u2028", "a?b?c?", TestName = "Marks_that_turn_or_break_a_line_are_replaced")]
    [TestCase("узел \U0001F469\u200d\U0001F4BB", "узел \U0001F469\u200d\U0001F4BB", TestName = "Letters_stay")]
    public void Printable(string name, string expected) => Assert.That(PrintableText.Of(name), Is.EqualTo(expected));
}
