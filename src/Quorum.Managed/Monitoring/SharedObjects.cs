namespace Quorum.Managed;

// Gives all users of a key the same object, and forgets it when the last of them has gone. Thread-safe.
internal sealed class SharedObjects<TKey, TValue>
    where TKey : notnull
    where TValue : class
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, (TValue Value, int Users)> _entries = [];

    // create runs under the lock, for the first user. Call Release once for each call that has returned.
    public TValue Acquire(TKey key, Func<TValue> create)
    {
        lock (_lock)
        {
            (TValue? value, int users) = _entries.GetValueOrDefault(key);
            value ??= create();
            _entries[key] = (value, users + 1);
            return value;
        }
    }

    // True for the last user, who may then stop the object. A user that comes meanwhile gets a new one.
    public bool Release(TKey key)
    {
        lock (_lock)
        {
            (TValue value, int users) = _entries[key];
            if (users == 1)
            {
                return _entries.Remove(key);
            }

            _entries[key] = (value, users - 1);
            return false;
        }
    }
}
