namespace Quorum.Managed;

// Finds the word that somebody meant who mistyped a name.
internal static class ClosestWord
{
    // Null if no word is so near that it was meant. Case and hyphens do not count.
    public static string? To(string word, IEnumerable<string> known)
    {
        string plain = Plain(word);
        return known
            .Select(name => (Name: name, Plain: Plain(name)))
            .Where(each => plain.Length > 1 && (each.Plain.StartsWith(plain, StringComparison.Ordinal)
                || Distance(plain, each.Plain) <= (plain.Length > 4 ? 2 : 1)))
            .OrderBy(each => Distance(plain, each.Plain))
            .Select(static each => each.Name)
            .FirstOrDefault();
    }

    public static string Plain(string word) => string.Concat(word.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    // How many letters must be added, removed or replaced to make one word of the other.
    private static int Distance(string from, string to)
    {
        int[] row = [.. Enumerable.Range(0, to.Length + 1)];
        for (int i = 1; i <= from.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.Length; j++)
            {
                int replaced = diagonal + (from[i - 1] == to[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replaced, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[^1];
    }
}
