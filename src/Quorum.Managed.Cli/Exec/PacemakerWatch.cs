using System.IO.Pipes;
using System.Text;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Asks Pacemaker again and again what it has this node do.
internal sealed class PacemakerWatch(string crmMon, CorosyncConnectionOptions corosync)
{
    // An answer takes some 30 ms of processor time.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CrmMonChild _crmMon = new(crmMon);
    private PacemakerOrder _latest = new();
    private NodeId? _node;

    public PacemakerOrder Latest => Volatile.Read(ref _latest);

    // changed is called by another thread after each answer.
    public void Start(Action changed) =>
        new Thread(() => Run(changed)) { IsBackground = true, Name = "quorum pacemaker" }.Start();

    private void Run(Action changed)
    {
        while (true)
        {
            Moment asked = Libc.Now;
            string answer = _crmMon.Ask() ?? "";
            PacemakerView? view = PacemakerView.Parse(new StringReader(answer));
            Volatile.Write(ref _latest, view is not null && NodeOf(view) is { IsOnline: true } node
                ? PacemakerOrder.Of(node, view, asked)
                : _latest with
                {
                    IsAnswered = false,
                    MayStart = false,
                    Refusal = WhyRefused(answer),
                    WhyNot = view is null
                        ? "Pacemaker does not answer"
                        : "this node is not online in Pacemaker's cluster",
                });
            changed();
            Thread.Sleep(Interval);
        }
    }

    // Why it will not help to ask again. Null if it may.
    private string? WhyRefused(string answer) =>
        PacemakerView.IsRefusal(new StringReader(answer))
            ? "Pacemaker does not answer this user. Run exec as root, or in the group haclient."
        : answer.Length == 0 && CrmMon.IsFromTooOld(_crmMon.AskForErrors()) ? CrmMon.TooOld + "."
        : null;

    // Null if the answer is of another cluster than corosync's, and until corosync has told which node this is.
    private PacemakerNode? NodeOf(PacemakerView view)
    {
        if (_node is null)
        {
            ClusterView cluster = ReadClusterAsync().GetAwaiter().GetResult();
            _node = view.IsOf(cluster) ? cluster.LocalNode : null;
        }

        return _node is { } id ? view.Find(id) : null;
    }

    private async Task<ClusterView> ReadClusterAsync()
    {
        await using ClusterViewReader reader = new(corosync);
        return await reader.ReadAsync();
    }
}

// What Pacemaker has this node do. While the cluster stack is restarted nobody answers, and the last order holds.
internal sealed record PacemakerOrder
{
    // Whether the last question was answered.
    public bool IsAnswered { get; init; }

    // Whether that answer lets a service start here.
    public bool MayStart { get; init; }

    // Services have to end.
    public bool IsStandby { get; init; }

    // Services are neither started nor stopped.
    public bool IsInMaintenance { get; init; }

    // Why Pacemaker can't be asked here: this user may not, or crm_mon is too old.
    public string? Refusal { get; init; }

    public string WhyNot { get; init; } = "Pacemaker has not answered yet";

    public Moment AskedAt { get; init; }

    // stop-all-resources is a standby of every node. Maintenance mode goes before both, as it does for a resource.
    public static PacemakerOrder Of(PacemakerNode node, PacemakerView cluster, Moment asked)
    {
        bool isInMaintenance = node.IsInMaintenance || cluster.IsInMaintenance;
        return new()
        {
            IsAnswered = true,
            MayStart = node.TakesServices && !isInMaintenance && !cluster.StopsAll,
            IsStandby = (node.IsStandby || cluster.StopsAll) && !isInMaintenance,
            IsInMaintenance = isInMaintenance,
            WhyNot = isInMaintenance ? "Pacemaker is in maintenance mode, and starts nothing"
                : cluster.StopsAll ? "Pacemaker keeps all services stopped (stop-all-resources)"
                : node.IsStandby ? "this node is in standby"
                : "Pacemaker does not use this node yet",
            AskedAt = asked,
        };
    }
}

// Runs crm_mon as a child of exec. exec takes the end of every child, and .NET's Process, which CrmMon uses, ends a
// program in which somebody else does that.
internal sealed unsafe class CrmMonChild(string program)
{
    // The shell redirects the output, which would go where exec's goes.
    private const string Script = "exec \"$0\" --output-as=xml </dev/null >/proc/self/fd/\"$1\" 2>/dev/null";
    private const string ErrorScript = "exec \"$0\" --output-as=xml </dev/null 2>/proc/self/fd/\"$1\" >/dev/null";

    private const int LongestNumber = 10;

    // Native memory is never freed here, so it is taken once.
    private readonly byte* _shell = NativeText.Copy("/bin/sh"u8);
    private readonly byte* _descriptor = NativeText.Copy(default, LongestNumber);
    private readonly byte** _arguments = Arguments(Script, program);
    private readonly byte** _errorArguments = Arguments(ErrorScript, program);

    // A user's variables could lead crm_mon to a file or another cluster.
    private readonly byte** _environment = NativeText.Vector(0);

    // Null without an answer in time, and while the machine has no descriptor for the pipe: an exception here would end
    // exec, and the command with it.
    public string? Ask() => Ask(_arguments);

    // What crm_mon says on standard error instead of an answer.
    public string? AskForErrors() => Ask(_errorArguments);

    private static byte** Arguments(string script, string program) =>
        NativeText.Vector([.. new[] { "sh", "-c", script, program, "" }.Select(Encoding.UTF8.GetBytes)]);

    private string? Ask(byte** arguments)
    {
        try
        {
            return AskOnce(arguments);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private string? AskOnce(byte** arguments)
    {
        using AnonymousPipeServerStream pipe = new(PipeDirection.In, HandleInheritability.Inheritable);
        Span<byte> number = new(_descriptor, LongestNumber + 1);
        number.Clear();
        _ = Encoding.ASCII.GetBytes(pipe.GetClientHandleAsString(), number);
        arguments[4] = _descriptor;
        int pid = Libc.PosixSpawn(_shell, arguments, _environment);
        pipe.DisposeLocalCopyOfClientHandle();
        if (pid <= 0)
        {
            return null;
        }

        Moment end = Libc.Now + CrmMon.Patience;
        Libc.Pollfd ready = new()
        {
            Descriptor = (int)pipe.SafePipeHandle.DangerousGetHandle(),
            Events = Libc.PollIn,
        };
        byte[] buffer = new byte[16 * 1024];
        using MemoryStream answer = new();
        while (answer.Length < CrmMon.MostCharacters && end > Libc.Now)
        {
            if (Libc.Ppoll(&ready, 1, end - Libc.Now) <= 0)
            {
                // The time is over, or a signal of the runtime has come.
                continue;
            }

            int count = pipe.Read(buffer);
            if (count == 0)
            {
                return Encoding.UTF8.GetString(answer.GetBuffer(), 0, (int)answer.Length);
            }

            answer.Write(buffer, 0, count);
        }

        // It still has its end of the pipe, so it lives, and the number is not another process's yet.
        _ = Libc.Kill(pid, SignalNumber.Kill);
        return null;
    }
}
