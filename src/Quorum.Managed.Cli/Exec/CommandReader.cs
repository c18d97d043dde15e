using System.Collections.Frozen;

namespace Quorum.Managed.Cli;

// Finds the programs that a command line or a shell script starts. This is a guess from words, and no parser of the
// shell: it ignores quotes, and expands nothing.
internal static class CommandReader
{
    // How many times a text may stand in another one, as in sh -c "su -c ...".
    private const int MostNesting = 8;

    private static readonly Wrapper Shell = new("-o -O --rcfile", Texts: "-c");

    // The user is the operand, with or without the -u of runuser.
    private static readonly Wrapper Su =
        new("-g --group -G --supp-group -s --shell -w", Operands: 1, Texts: "-c --command --session-command");

    // The programs that only prepare the start of another one.
    private static readonly FrozenDictionary<string, Wrapper> Wrappers =
        new Dictionary<string, Wrapper>(StringComparer.Ordinal)
        {
            ["sh"] = Shell,
            ["ash"] = Shell,
            ["bash"] = Shell,
            ["dash"] = Shell,
            ["ksh"] = Shell,
            ["zsh"] = Shell,
            ["exec"] = new("-a"),
            ["command"] = new("-v -V"),
            ["env"] = new("-u --unset -C --chdir -a --argv0", Texts: "-S --split-string"),
            ["nice"] = new("-n --adjustment"),
            ["ionice"] = new("-c --class -n --classdata"),
            ["chrt"] = new("-T --sched-runtime -P --sched-period -D --sched-deadline", Operands: 1),
            ["taskset"] = new(Operands: 1),
            ["nohup"] = new(),
            ["setsid"] = new(),
            ["chronic"] = new(),
            ["stdbuf"] = new("-i --input -o --output -e --error"),
            ["time"] = new("-f --format -o --output"),
            ["timeout"] = new("-s --signal -k --kill-after", Operands: 1),
            ["flock"] = new("-w --wait --timeout -E --conflict-exit-code", Operands: 1, Texts: "-c --command"),
            ["xargs"] = new("-a -d -E -I -L -n -P -s"),
            ["sudo"] = new("-u --user -g --group -C -D --chdir -p --prompt -R -r -T -t"),
            ["doas"] = new("-u -C"),
            ["pkexec"] = new("-u --user"),
            ["su"] = Su,
            ["runuser"] = Su,
            ["gosu"] = new(Operands: 1),
            ["su-exec"] = new(Operands: 1),
            ["setpriv"] = new("--reuid --regid --groups --inh-caps --ambient-caps --bounding-set --pdeathsig"),
        }.ToFrozenDictionary(StringComparer.Ordinal);

    public static IEnumerable<ProgramCall> CallsInScript(string script, int depth = 0)
    {
        // No script has a zero, so that can mark where a line is continued.
        int number = 1;
        foreach (string line in script.Replace("\\\n", "\0", StringComparison.Ordinal).Split('\n'))
        {
            foreach (ProgramCall call in CallsInLine(line.Replace('\0', ' ').Replace('\t', ' '), depth))
            {
                yield return call with { Line = number };
            }

            number += 1 + line.Count('\0');
        }
    }

    public static bool IsShell(string program) =>
        ReferenceEquals(Wrappers.GetValueOrDefault(Path.GetFileName(program)), Shell);

    // A line is also read without the quoted values of its assignments. Otherwise, in TAG="$1" docker run, the value
    // would count as the program.
    private static IEnumerable<ProgramCall> CallsInLine(string line, int depth) =>
        from reading in new[] { line, WithoutValues(WithoutValues(line, '"'), '\'') }.Distinct(StringComparer.Ordinal)
        from command in (" " + reading).Split(" #")[0].Split([';', '&', '|', '(', ')', '`'])
        let words = command.Split([' ', '"', '\''], StringSplitOptions.RemoveEmptyEntries)
        from call in CallsOf([.. words.SkipWhile(PrecedesCommand)], depth)
        select call;

    // Every second part is quoted.
    private static string WithoutValues(string line, char quote)
    {
        string[] parts = line.Split(quote);
        return string.Join(quote, parts.Select((part, i) => i % 2 == 1 && parts[i - 1].EndsWith('=') ? "" : part));
    }

    private static bool PrecedesCommand(string word) =>
        word is "if" or "then" or "elif" or "else" or "while" or "until" or "do" or "{" or "!";

    public static IEnumerable<ProgramCall> CallsOf(string[] words, int depth = 0)
    {
        List<string> wrappers = [];
        Wrapper? wrapper = null;
        int operands = 0;
        for (int i = 0; i < words.Length; i++)
        {
            string word = words[i];
            if (wrapper is not null && word.StartsWith('-'))
            {
                (string option, string value) = wrapper.Split(word);
                if (wrapper.TakesText(option) && depth < MostNesting)
                {
                    // A shell's -c can stand before other options, as in -ce.
                    string text = string.Join(' ', [IsShell(wrappers[^1]) ? "" : value, .. words[(i + 1)..]]);
                    return [new(words[..i], [.. wrappers], []), .. CallsInScript(text, depth + 1)];
                }

                i += wrapper.TakesValue(option) && value is "" ? 1 : 0;
            }
            else if (operands > 0)
            {
                operands--;
            }
            else if (Wrappers.TryGetValue(Path.GetFileName(word), out Wrapper? next) && !IsAssignment(word))
            {
                wrappers.Add(Path.GetFileName(word));
                (wrapper, operands) = (next, next.Operands);
            }
            else if (!IsAssignment(word))
            {
                return [new(words, [.. wrappers], words[i..])];
            }
        }

        return [new(words, [.. wrappers], [])];
    }

    private static bool IsAssignment(string word) => word.Split('/')[0].Contains('=', StringComparison.Ordinal);

    // Values: the options that take a value. Operands: how many other words precede the program, such as flock's file.
    // Texts: the options whose value is a command line.
    private sealed record Wrapper(string Values = "", int Operands = 0, string Texts = "")
    {
        public bool TakesValue(string option) => Values.Split(' ').Contains(option, StringComparer.Ordinal);

        public bool TakesText(string option) => Texts.Split(' ').Contains(option, StringComparer.Ordinal);

        // Separates an option from a value in the same word, as in --class=3, -c3 and -tc3.
        public (string Option, string Value) Split(string word)
        {
            if (word.StartsWith("--", StringComparison.Ordinal))
            {
                return word.Split('=', 2) is [var name, var value] ? (name, value) : (word, "");
            }

            for (int i = 1; i < word.Length; i++)
            {
                string option = "-" + word[i];
                if (TakesValue(option) || TakesText(option))
                {
                    return (option, word[(i + 1)..]);
                }
            }

            return (word, "");
        }
    }
}

// One start of a program. Words: all words of this start. Wrappers: the names of the programs that prepare it, such as
// nice and sudo. Program: the remaining words, which can be none. Line: the number of its line in a script.
internal sealed record ProgramCall(string[] Words, string[] Wrappers, string[] Program, int Line = 0);
