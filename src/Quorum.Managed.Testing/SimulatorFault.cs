using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

/// <summary>
/// A fault that a <see cref="QuorumSimulator"/> can simulate, such as a slow answer or a refused connection. Create a
/// fault with one of the static methods, and pass it to <see cref="QuorumSimulator.Inject"/>.
/// </summary>
/// <remarks>
/// This type is immutable. A fault stays in effect until you dispose the result of
/// <see cref="QuorumSimulator.Inject"/>, or until it has occurred as often as you specified with <see cref="Times"/>.
/// Several faults can be in effect at once.
/// </remarks>
public sealed record SimulatorFault
{
    private SimulatorFault(FaultKind kind) => Kind = kind;

    internal FaultKind Kind { get; }

    internal int Number { get; private init; }

    internal TimeSpan Delay { get; private init; }

    // int.MaxValue means until the fault is lifted.
    internal int Count { get; private init; } = int.MaxValue;

    /// <summary>Creates a fault in which the quorum service refuses each new connection with an error number.</summary>
    /// <param name="errno">
    /// Any positive Linux error number. Examples are 11 (EAGAIN, corosync is starting), 13 (EACCES, the client is not
    /// allowed), 24 (EMFILE), 28 (ENOSPC) and 38 (ENOSYS).
    /// </param>
    /// <returns>The fault.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="errno"/> is zero or negative.</exception>
    public static SimulatorFault Refuse(int errno) =>
        new(FaultKind.Refuse) { Number = Positive(errno, nameof(errno)) };

    /// <summary>
    /// Creates a fault in which the quorum service accepts new connections but never answers their handshakes.
    /// </summary>
    /// <returns>The fault.</returns>
    public static SimulatorFault SilentHandshake() => new(FaultKind.SilentHandshake);

    /// <summary>
    /// Creates a fault in which the quorum service answers the handshake of each new connection late.
    /// </summary>
    /// <param name="delay">How long the simulator waits before it answers a handshake.</param>
    /// <returns>The fault.</returns>
    public static SimulatorFault SlowHandshake(TimeSpan delay) => new(FaultKind.SlowHandshake) { Delay = delay };

    /// <summary>Creates a fault in which the quorum service handles each request late.</summary>
    /// <param name="delay">How long the simulator waits before it handles a request.</param>
    /// <returns>The fault.</returns>
    /// <remarks>
    /// If the delay is longer than the client's timeout, the answer arrives after the client has stopped waiting.
    /// Combine such a delay with <see cref="Times"/> to test that the client does not mistake the late answer for the
    /// answer to its next request.
    /// </remarks>
    public static SimulatorFault Slow(TimeSpan delay) => new(FaultKind.Slow) { Delay = delay };

    /// <summary>
    /// Creates a fault in which the simulated corosync hangs, as if it had received SIGSTOP. Until the fault ends, no
    /// service answers handshakes or requests, and notifications are held back.
    /// </summary>
    /// <returns>The fault.</returns>
    /// <remarks>
    /// <para>
    /// The node remains a member of the cluster. To make the other nodes lose it, also call
    /// <see cref="SimulatedCluster.Freeze"/>.
    /// </para>
    /// <para>
    /// Like corosync, the simulator records a long hang in its statistics afterwards, under <c>stats.schedmiss.0</c>. A
    /// hang counts as long if it exceeds 80% of the totem token timeout.
    /// </para>
    /// </remarks>
    public static SimulatorFault Hang() => new(FaultKind.Hang);

    /// <summary>Creates a fault in which the quorum service reads requests but never answers them.</summary>
    /// <returns>The fault.</returns>
    public static SimulatorFault NoAnswer() => new(FaultKind.NoAnswer);

    /// <summary>
    /// Creates a fault in which every service answers requests with an error, and does not carry them out. The answers
    /// consist only of a header.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The client treats the error as if it came from corosync. For example, a connecting client takes
    /// <see cref="CorosyncError.InvalidParam"/> to mean that corosync does not support the newer quorum API (V1).
    /// </para>
    /// <para>
    /// Two kinds of request are not affected. One is a message to a group, because it has no answer. The other is the
    /// request with which a connecting client checks that the server is not corosync 2.x.
    /// </para>
    /// <para>
    /// If you limit the fault with <see cref="Times"/>, each service counts its own requests. The fault ends for all
    /// services when the quorum service has reached the limit.
    /// </para>
    /// </remarks>
    /// <param name="error">The error to answer with, for example <see cref="CorosyncError.TryAgain"/>.</param>
    /// <returns>The fault.</returns>
    public static SimulatorFault AnswerError(CorosyncError error) => new(FaultKind.AnswerError) { Number = (int)error };

    /// <summary>
    /// Creates a fault in which every service tells its clients to hold back their requests, as corosync does during a
    /// membership change. Requests that arrive anyway are handled when the fault ends.
    /// </summary>
    /// <param name="value">
    /// The flow control value that clients read. This library waits at any value. libqb's client reports "try again" at
    /// 1, and still sends at 2. Defaults to 1. Must be greater than zero.
    /// </param>
    /// <returns>The fault.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="value"/> is zero or negative.</exception>
    public static SimulatorFault FlowControl(int value = 1) =>
        new(FaultKind.FlowControl) { Number = Positive(value, nameof(value)) };

    /// <summary>
    /// Creates a fault in which the quorum service closes a connection cleanly when it receives a request, instead of
    /// answering.
    /// </summary>
    /// <returns>The fault.</returns>
    public static SimulatorFault Disconnect() => new(FaultKind.Disconnect);

    /// <summary>
    /// Creates a fault in which the simulated corosync dies when its quorum service receives a request, as if you had
    /// called <see cref="SimulatedCluster.Kill"/>.
    /// </summary>
    /// <returns>The fault.</returns>
    public static SimulatorFault Die() => new(FaultKind.Die);

    /// <summary>
    /// Returns a copy of this fault that ends by itself after it has affected the specified number of connections or
    /// requests.
    /// </summary>
    /// <param name="count">
    /// How many times the fault occurs. Must be at least 1. Faults that occur while a client connects count
    /// connections, and the other faults count requests.
    /// </param>
    /// <returns>The limited copy of the fault.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    /// <remarks>
    /// <see cref="Hang"/> and <see cref="FlowControl"/> ignore this limit. They last until you dispose the result of
    /// <see cref="QuorumSimulator.Inject"/>.
    /// </remarks>
    public SimulatorFault Times(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return this with { Count = count };
    }

    /// <summary>Returns the name of the fault.</summary>
    /// <returns>The name, for example <c>Slow</c>.</returns>
    public override string ToString() => Kind.ToString();

    private static int Positive(int value, string name)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(value, name);
        return value;
    }
}

// Which member of SimulatorFault made a fault.
internal enum FaultKind
{
    None = 0,

    // Faults of the handshake.
    Refuse,
    SilentHandshake,
    SlowHandshake,

    // Faults of a request.
    Slow,
    Hang,
    FlowControl,
    NoAnswer,
    Disconnect,
    Die,
    AnswerError,
}
