using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

internal delegate int MessageWriter(Span<byte> destination);

// A connection to a service, in place of the socket and its three rings. The messages have their real bytes.
internal abstract class Session(Client client, Daemon daemon, Service service) : IpcTransport
{
    private const int NoAnswer = -1;

    private static readonly byte[] Scratch = new byte[1 << 16];

    private readonly Queue<byte[]> _requests = new();
    private readonly Queue<(byte[] Message, Action? Taken)> _events = new();
    private readonly List<Signal> _waiting = [];
    private byte[] _answer = new byte[512];
    private int _answerLength = NoAnswer;
    private Action? _answerTaken;
    private Moment _askedAt;
    private TimeSpan _longestWait;
    private bool _isClosed;
    private bool _isLeaseWaiting;
    private SafeHandle? _handle;

    // Whether exec's guard has a copy of the descriptor, and whether the process has closed its own.
    private bool _isHeld;
    private bool _isAbandoned;

    // A connection that is made while the daemon synchronises is answered at once.
    private readonly Ring? _notHeldIn = daemon.IsSynchronising ? daemon.Totem.Ring : null;

    public Client Client => client;

    public Daemon Daemon => daemon;

    public Service Service => service;

    public int Descriptor { get; } = client.Process.TakeDescriptor();

    public Moment MadeAt { get; } = Scheduler.Now;

    public Moment? EndedAt { get; private set; }

    public bool HasEnded => EndedAt is not null;

    // Whether the client has ended it, and not the daemon.
    public bool WasGivenUp { get; private set; }

    // Null until a request shows it.
    public Purpose? Purpose { get; private set; }

    // Whether the client has got what the connection is for. Its pauses after an error then begin again.
    public bool HasWorked { get; protected set; }

    // An event that does not fit into the client's ring holds up all later ones, forever.
    public bool IsJammed { get; set; }

    // Pacemaker's agent takes the end of this connection for the end of the work. So no fault ends it alone.
    public virtual bool IsPresence => false;

    public override SafeHandle PollHandle => _handle ??= new SafeFileHandle(Descriptor, ownsHandle: false);

    public override bool HasTakenRequests => _requests.Count == 0;

    private bool IsServed =>
        daemon.Runs && (!daemon.IsSynchronising || (_notHeldIn == daemon.Totem.Ring && service != Service.Cpg))
        && !Has(Symptom.Hangs);

    public static async ValueTask<IpcConnection> ConnectAsync(
        IpcConnectionOptions options, Deadline deadline, CancellationToken cancellationToken)
    {
        Client client = ((UserProcess)Scheduler.Current!).ClientAt(options.SharedMemoryDirectory);
        Node node = client.Process.Node;
        IpcAddress address = IpcAddress.Abstract($"process-{client.Process.Number}");
        Service service = Enum.Parse<Service>(Path.GetFileName(options.Addresses[0].Value), ignoreCase: true);
        client.IsConnecting |= service == Service.Quorum;
        Moment askedAt = Scheduler.Now;
        do
        {
            TimeSpan time = Chance.Milliseconds(1, node.Daemon is { Runs: false } ? 50 : 8);
            await Task.Delay(time, RenewalClock.Instance, cancellationToken);
            if (node.Daemon is not { IsListening: true } || client.Process.IsDead
                || node.Daemon.Has(Symptom.Refuses, service, null))
            {
                client.Process.World.Checker.ConnectFailed(client, service);
                throw ConnectErrors.CannotConnect(address, new SocketException((int)SocketError.ConnectionRefused));
            }

            if (node.Daemon.Runs && node.Daemon.Has(Symptom.Denies, service, null))
            {
                client.Process.World.Checker.Denied(client, service, askedAt);
                throw ConnectErrors.Refused(address, Errno.EACCES);
            }

            if (!node.Daemon.Runs && deadline.IsPast)
            {
                throw ConnectErrors.HandshakeTimedOut(address, options.ConnectTimeout);
            }
        }
        while (node.Daemon is not { Runs: true, IsListening: true } || client.Process.IsDead);

        Session session = service switch
        {
            Service.VoteQuorum => new VoteQuorumSession(client, node.Daemon),
            Service.Cmap => new CmapSession(client, node.Daemon),
            Service.Cpg => new CpgSession(client, node.Daemon),
            _ => new QuorumSession(client, node.Daemon),
        };
        node.Daemon.Sessions.Add(session);
        client.Process.Sessions.Add(session);
        client.NoteConnected(service);

        // The daemon is in another PID namespace, because all simulated processes have the same id.
        return new IpcConnection(session, address, null, new PeerCredentials(0, 0, 0), new ConnectResponse
        {
            ConnectionType = IpcConnectionType.SharedMemory,
            MaxMessageSize = WireLimits.CpgMaxMessageSize,
        });
    }

    public override bool TrySend(ReadOnlySpan<byte> request) => TrySendAll(request) > 0;

    public override int TrySendAll(ReadOnlySpan<byte> requests)
    {
        ThrowIfGone(IpcStage.Request);
        if (_requests.Count > 0 || _answerLength != NoAnswer)
        {
            Verdict.Violate($"{client.Process} sends a request while another one is in flight, which freezes corosync");
        }

        if (service == Service.Cpg && Has(Symptom.Fails))
        {
            return 0;
        }

        client.Requests[(int)service]++;
        _askedAt = Scheduler.Now;
        bool isSlow = Has(Symptom.IsSlow);
        bool isAtOnce = IsServed && !isSlow && !(Scheduler.IsBusy && Chance.OneIn(200));
        for (int start = 0, size; start < requests.Length; start += size)
        {
            ReadOnlySpan<byte> request = requests.Slice(start, size = RequestHeader.Read(requests[start..]).Size);
            OnSent(RequestHeader.Read(request).Id);
            if (isAtOnce)
            {
                Take(request);
            }
            else
            {
                _requests.Enqueue(request.ToArray());
            }
        }

        if (!isAtOnce)
        {
            Scheduler.After(Chance.Milliseconds(0, isSlow ? Chance.Of(30, 300, 700) : 2), Serve);
        }

        return requests.Length;
    }

    public override int TryReceive(Span<byte> response)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        int length = _answerLength;
        _answerLength = NoAnswer;
        if (length != NoAnswer)
        {
            Interlocked.Exchange(ref _answerTaken, null)?.Invoke();
        }

        _answer.AsSpan(0, Math.Clamp(length, 0, response.Length)).CopyTo(response);
        return length;
    }

    public override int TryReceiveEvent(Span<byte> message)
    {
        OnLookForEvent();
        if (_isClosed || !_events.TryDequeue(out (byte[] Message, Action? Taken) next))
        {
            ThrowIfGone(IpcStage.Event);
            return NoAnswer;
        }

        next.Taken?.Invoke();
        next.Message.AsSpan(0, Math.Min(next.Message.Length, message.Length)).CopyTo(message);
        return next.Message.Length;
    }

    public override async ValueTask WaitForEventAsync(CancellationToken cancellationToken)
    {
        if (_events.Count == 0 && !HasEnded && !_isClosed)
        {
            Signal arrived = new();
            _waiting.Add(arrived);
            _isLeaseWaiting = Scheduler.IsLeaseStep;
            await arrived.WaitAsync().WaitAsync(cancellationToken);
        }
    }

    public override void ThrowIfGone(IpcStage stage)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (HasEnded)
        {
            throw IpcErrors.Gone(stage);
        }
    }

    public override void WaitForResponse(TimeSpan time)
    {
        // It is rare that the wait matters, and it costs much.
        if (Scheduler.IsBusy && _answerLength == NoAnswer && Chance.OneIn(4))
        {
            Scheduler.Wait(time);
        }
    }

    public override void SpinForResponse()
    {
    }

    public override bool WaitForEvent(TimeSpan time, SafeHandle? other) => throw new NotSupportedException();

    public override void Break() => End();

    public override string ToString() => $"{GetType().Name} of {client.Directory}";

    public override void Close()
    {
        if (_requests.Count > 0 && !HasEnded && !_isClosed)
        {
            Checker.GivesUp(this, _askedAt - _longestWait);
        }

        _isClosed = true;
        client.Process.Sessions.Remove(this);
        Abandon();
        Wake();
    }

    // The process has closed its descriptor, or has ended.
    public void Abandon()
    {
        _isAbandoned = true;
        if (!_isHeld)
        {
            End();
        }
    }

    public void Hold() => _isHeld = true;

    public void Release()
    {
        _isHeld = false;
        if (_isAbandoned)
        {
            End();
        }
    }

    // The connection ends, at either side.
    public void End()
    {
        if (!HasEnded)
        {
            EndedAt = Scheduler.Now;
            daemon.Sessions.Remove(this);
            WasGivenUp = _isAbandoned;
            if (Purpose is { } purpose && !_isAbandoned)
            {
                client.Process.Broken[purpose] = this;
            }

            OnEnded();
            Wake();
        }
    }

    public void Serve()
    {
        while (!HasEnded && _requests.Count > 0 && IsServed && _requests.TryDequeue(out byte[]? request))
        {
            Take(request);
        }
    }

    // Returns the length of the answer, or -1 for a request that has none.
    protected abstract int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer);

    protected bool Has(Symptom symptom) => daemon.Has(symptom, service, this);

    protected void WhenAnswerIsTaken(Action action) => _answerTaken = action;

    protected void BeginsToServe(Purpose purpose)
    {
        Purpose = purpose;
        client.Process.World.Checker.IsBack(this);
    }

    protected virtual void OnSent(int id)
    {
    }

    protected virtual void OnLookForEvent()
    {
    }

    protected virtual void OnEnded()
    {
    }

    // taken: runs when the client reads the event.
    protected void Tell(MessageWriter message, Action? taken = null)
    {
        if (IsJammed)
        {
            return;
        }

        Span<byte> bytes = stackalloc byte[2048];
        _events.Enqueue((bytes[..message(bytes)].ToArray(), taken));
        Wake();
    }

    private void Take(ReadOnlySpan<byte> request)
    {
        // The next request may have waited for this one.
        _longestWait = Scheduler.Now - _askedAt > _longestWait ? Scheduler.Now - _askedAt : _longestWait;
        _answerLength = Answer(RequestHeader.Read(request).Id, request, Scratch);
        _answer = _answerLength > _answer.Length ? new byte[_answerLength] : _answer;
        Scratch.AsSpan(0, Math.Max(0, _answerLength)).CopyTo(_answer);
    }

    private void Wake()
    {
        foreach (Signal arrived in _waiting)
        {
            Action wake = arrived.Set;
            Scheduler.Add(
                Chance.Milliseconds(0, 0.2),
                new Step(client.Process, wake, Runner.Thread) { IsLeaseStep = _isLeaseWaiting });
        }

        _waiting.Clear();
    }
}
