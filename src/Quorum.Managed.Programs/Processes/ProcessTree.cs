using System.Runtime.InteropServices;

namespace Quorum.Managed.Programs;

// The descendants of this process, read from /proc. All memory is taken in the constructor.
internal sealed unsafe class ProcessTree
{
    private const int Most = 65536;
    private const int StatBytes = 512;
    private const int NoSuchProcess = 3; // ESRCH
    private const int MostPasses = 5;

    private readonly int _root = Libc.Getpid();
    private readonly void* _directory;
    private readonly int* _pids;
    private readonly int* _parents;
    private readonly byte* _descends;
    private readonly byte* _states;
    private readonly int* _before;
    private readonly byte* _stat;
    private readonly byte* _path;
    private int _count;

    // How many processes a reading of /proc takes at most.
    private int _limit = Most;

    // Of the last SignalAll: how many it found, one of them, and one that it was not allowed to signal.
    private int _found;
    private int _example;
    private int _refused;
    private int _error;

    // How many processes are in _before: those that the last pass of SignalAll has seen.
    private int _seen;

    public ProcessTree()
    {
        _pids = (int*)Touched(Most * sizeof(int));
        _parents = (int*)Touched(Most * sizeof(int));
        _descends = (byte*)Touched(Most);
        _states = (byte*)Touched(Most);
        _before = (int*)Touched(Most * sizeof(int));
        _stat = (byte*)Touched(StatBytes);
        _path = (byte*)Touched(64);
        Proc.CopyTo(new Span<byte>(_path, Proc.Length));
        _path[Proc.Length] = 0;
        _directory = Libc.Opendir(_path);
        Rehearse(() => Read(_root, until: null));
        CanRead = _count > 0;

        // The first call binds the function, which takes memory.
        _ = Libc.Kill(_root, SignalNumber.None);
    }

    private static ReadOnlySpan<byte> Proc => "/proc/"u8;

    // False without /proc. Then the command's group is all that can be signalled.
    public bool CanRead { get; }

    // The descendants that the last SignalAll found. At least one, because callers ask while a child lives.
    public Leftover Leftover => new(Math.Max(1, _found), _error != 0 ? _refused : _example, _error);

    // Whether the last SignalAll found a process.
    public bool HasFound => _found > 0;

    // The descendants that still lived at the end of the last SignalAll.
    public ReadOnlySpan<int> Living => new(_before, _seen);

    // Whether this result of kill(2) leaves a process that has not got the signal. Only "no such process" means that
    // the process is gone. Security modules and seccomp filters refuse with various errors.
    public static bool IsRefusal(int result) => result is < 0 and not -NoSuchProcess;

    // Runs code that only tries this class out. Each reading of /proc ends at its first process meanwhile, because the
    // others would use the same code, and cost most of exec's start on a busy machine.
    public void Rehearse(Action rehearsal)
    {
        _limit = 1;
        try
        {
            rehearsal();
        }
        finally
        {
            _limit = Most;
        }
    }

    // Signals each descendant once. With repeat, also those that are forked meanwhile: not for SIGTERM, which would end
    // what a command starts for its clean-up. Without /proc, the group is signalled.
    // below: signals only the descendants of this child.
    // until: signals nobody if /proc has not been read by then.
    public void SignalAll(SignalNumber signal, int group, bool repeat, int? below = null, Moment? until = null)
    {
        _refused = _error = _found = _example = _seen = 0;
        if (!CanRead)
        {
            Count(group, group > 1 ? Libc.Kill(-group, signal) : 0);
            return;
        }

        for (int pass = 0; pass < (repeat ? MostPasses : 1); pass++)
        {
            Read(below ?? _root, until);
            int added = 0;
            int descendants = 0;
            for (int i = 0; i < _count; i++)
            {
                if (_descends[i] == 0 || IsEnded(_states[i]))
                {
                    continue;
                }

                if (Find(_before, _seen, _pids[i]) < 0)
                {
                    added++;
                    Count(_pids[i], Libc.Kill(_pids[i], signal));
                }

                // Entries that are still to be read lie behind this one.
                _pids[descendants++] = _pids[i];
            }

            new ReadOnlySpan<int>(_pids, descendants).CopyTo(new Span<int>(_before, Most));
            _seen = descendants;
            if (added == 0)
            {
                return;
            }
        }
    }

    private static nint Touched(int bytes)
    {
        nint memory = (nint)NativeMemory.Alloc((nuint)bytes);
        new Span<byte>((void*)memory, bytes).Fill(1);
        return memory;
    }

    private static bool IsEnded(byte state) => state is (byte)'Z' or (byte)'X';

    // The place of a number in a sorted list, or -1.
    private static int Find(int* numbers, int count, int number)
    {
        int place = new ReadOnlySpan<int>(numbers, count).BinarySearch<int, int>(number);
        return place < 0 ? -1 : place;
    }

    // Takes note of the result of kill(2) for one process.
    private void Count(int pid, int result)
    {
        if (result == -NoSuchProcess)
        {
            return;
        }

        _found++;
        _example = pid;
        if (result < 0)
        {
            _refused = pid;
            _error = -result;
        }
    }

    // Reads all processes and marks those that descend from the root.
    private void Read(int root, Moment? until)
    {
        _count = 0;
        if (_directory == null)
        {
            return;
        }

        Libc.Rewinddir(_directory);
        byte* name;
        while (_count < _limit && (name = Libc.Readdir(_directory)) != null)
        {
            if (until is { } end && Libc.Now >= end)
            {
                _count = 0;
                return;
            }

            if (*name is >= (byte)'1' and <= (byte)'9')
            {
                ReadProcess(name);
            }
        }

        Mark(root);
    }

    private void ReadProcess(byte* name)
    {
        int pid = 0;
        int length = 0;
        for (; name[length] is >= (byte)'0' and <= (byte)'9' && length < 12; length++)
        {
            pid = (pid * 10) + name[length] - '0';
            _path[Proc.Length + length] = name[length];
        }

        "/stat\0"u8.CopyTo(new Span<byte>(_path + Proc.Length + length, 6));
        int file = Libc.Open(_path, 0);
        if (file < 0)
        {
            return;
        }

        int bytes = Libc.Read(file, _stat, StatBytes);
        Libc.Close(file);
        // pid (name) state parent: the name can contain anything, also parentheses.
        int end = bytes - 1;
        while (end > 0 && _stat[end] != ')')
        {
            end--;
        }

        if (end <= 0 || end + 4 >= bytes)
        {
            return;
        }

        int parent = 0;
        for (int at = end + 4; at < bytes && _stat[at] is >= (byte)'0' and <= (byte)'9'; at++)
        {
            parent = (parent * 10) + _stat[at] - '0';
        }

        _pids[_count] = pid;
        _parents[_count] = parent;
        _descends[_count] = 0;
        _states[_count] = _stat[end + 2];
        _count++;
    }

    // /proc is sorted by number, so a parent is found by binary search. A child can have the lower number.
    private void Mark(int root)
    {
        bool changed = true;
        while (changed)
        {
            changed = false;
            for (int i = 0; i < _count; i++)
            {
                if (_descends[i] == 0 && (_parents[i] == root || IsMarked(_parents[i])))
                {
                    _descends[i] = 1;
                    changed = true;
                }
            }
        }
    }

    private bool IsMarked(int pid)
    {
        int place = Find(_pids, _count, pid);
        return place >= 0 && _descends[place] != 0;
    }
}
