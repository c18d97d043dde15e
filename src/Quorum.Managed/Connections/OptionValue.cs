namespace Quorum.Managed;

// An option for which "not set" means something else than the default that its getter shows.
//
// .NET's configuration binder reads each property that the configuration lacks, and writes the same value back. That
// must not count as setting it. C# cannot call an init accessor of an object that has been read, so a write after a
// read is the binder's.
internal struct OptionValue<T>(T shownDefault) : IEquatable<OptionValue<T>>
    where T : struct, IEquatable<T>
{
    // The options whose getter has run. Not a flag, because "with" copies this field.
    private object? _readFrom;

    // Null if the user has not set it.
    public T? Given { get; set; }

    public T Read(object options)
    {
        _readFrom = options;
        return Given ?? shownDefault;
    }

    public void Write(object options, T value)
    {
        if (!ReferenceEquals(_readFrom, options) || !value.Equals(Given ?? shownDefault))
        {
            Given = value;
        }

        _readFrom = null;
    }

    public readonly bool Equals(OptionValue<T> other) => Nullable.Equals(Given, other.Given);

    public override readonly bool Equals(object? obj) => obj is OptionValue<T> other && Equals(other);

    public override readonly int GetHashCode() => Given.GetHashCode();
}
