using System.Text;

namespace Quorum.Managed.Cli;

// Lines for the user on stderr. A thread of its own writes them: the output may block, or be gone, and exec must not
// wait for it or end by it.
internal sealed unsafe class StderrWriter
{
    private const int StandardError = 2;

    // A reader that is this far behind misses the newer lines.
    private const int MaxQueuedLines = 100;

    // How long a command waits for a reader.
    private const int ReaderTimeoutMilliseconds = 200;

    // How long the end of the process waits for a reader.
    private const int FinishTimeoutMilliseconds = 1000;

    private readonly Queue<byte[]> _lines = new();
    private bool _writing;
    private long _added;

    public StderrWriter() => new Thread(Write) { IsBackground = true, Name = "quorum notices" }.Start();

    // Whether everything is written, or its reader is late. What exec said before it starts the command comes before
    // the command's own output.
    public bool AreFlushed
    {
        get
        {
            lock (_lines)
            {
                return (_lines.Count == 0 && !_writing)
                    || Environment.TickCount64 - _added > ReaderTimeoutMilliseconds;
            }
        }
    }

    public void Add(string text)
    {
        byte[] line = Encoding.UTF8.GetBytes($"quorum: {CommandHost.OneLine(text)}\n");
        lock (_lines)
        {
            _added = Environment.TickCount64;
            if (_lines.Count < MaxQueuedLines)
            {
                _lines.Enqueue(line);
                Monitor.PulseAll(_lines);
            }
        }
    }

    // Waits until everything is written, but not for long.
    public void Finish(int timeoutMilliseconds = FinishTimeoutMilliseconds)
    {
        long end = Environment.TickCount64 + timeoutMilliseconds;
        lock (_lines)
        {
            while ((_lines.Count > 0 || _writing) && end > Environment.TickCount64)
            {
                _ = Monitor.Wait(_lines, (int)Math.Max(1, end - Environment.TickCount64));
            }
        }
    }

    private void Write()
    {
        while (true)
        {
            byte[]? line;
            lock (_lines)
            {
                _writing = false;
                Monitor.PulseAll(_lines);
                while (!_lines.TryDequeue(out line))
                {
                    Monitor.Wait(_lines);
                }

                _writing = true;
            }

            fixed (byte* start = line)
            {
                // A line that cannot be written is lost.
                _ = Libc.Write(StandardError, start, line.Length);
            }
        }
    }
}
