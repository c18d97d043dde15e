namespace Quorum.Managed.TestSupport;

/// <summary>
/// tests/rigs/native/witness.c, the command of exec's tests: it prints each signal that it gets, and cannot miss one.
/// </summary>
public static class Witness
{
    /// <summary>The signal at which it prints "end" and ends with 0. It takes all lower signals first.</summary>
    public const int End = 60;

    private static readonly Lazy<(string? Path, string? WhyNot)> Compiled = new(static () =>
        (NativeProgram.Compile(["gcc"], "witness.c", PublicCopy.NewPath("witness"), out string? whyNot), whyNot));

    /// <summary>
    /// Returns the program's path, which needs no quotes. Without gcc it acts as <see cref="Requirement.Check"/> does.
    /// </summary>
    public static string Require(Action<string> ignore, Action<string> fail)
    {
        Requirement.Check(Compiled.Value.WhyNot, ignore, fail);
        return Compiled.Value.Path!;
    }
}
