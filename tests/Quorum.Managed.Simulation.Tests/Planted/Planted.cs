using System.Globalization;

namespace Quorum.Managed.Simulation.Tests;

// The switch of the planted faults. plant.sh writes the other part of this class: All has their names, and AreBuilt
// says whether this build has them.
internal static partial class Planted
{
    // A fault counts as found if one of the seeds from 1 to this finds it.
    public const int Seeds = 200;

    public const int MostDrawn = 4000;

    // The one that is switched on: a name of faults.txt, or the number of a drawn change. Empty for none.
    public static string Fault
    {
        get;
        set
        {
            field = value;
            Drawn = int.TryParse(value, CultureInfo.InvariantCulture, out int change) ? change : 0;
            Array.Clear(IsReached);
        }
    } = "";

    // The drawn changes that the present seed has come to. With any other one it would take the same steps.
    public static string Reached =>
        string.Join(' ', Enumerable.Range(0, IsReached.Length).Where(static change => IsReached[change]));

    private static int Drawn { get; set; }

    private static bool[] IsReached { get; } = new bool[MostDrawn + 1];

    public static bool Is(string fault) => Fault.Length > 0 && Fault == fault;

    // Draw puts these calls into the library.
    public static bool IsDrawn(int change)
    {
        IsReached[change] = true;
        return change == Drawn;
    }
}
