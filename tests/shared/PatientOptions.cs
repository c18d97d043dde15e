using Quorum.Managed.TestSupport;

namespace Quorum.Managed;

/// <summary>
/// The options of any connection for a test that expects an answer. By default a connection waits five seconds, which
/// can be too short on a busy machine.
/// </summary>
internal readonly struct PatientOptions(QuorumEndpoint endpoint)
{
    /// <summary>For the daemon of the node in whose namespaces the test connects.</summary>
    public static PatientOptions Local => new(QuorumEndpoint.Default);

    public static PatientOptions At(QuorumEndpoint endpoint) => new(endpoint);

    public static PatientOptions At(string endpoint) => new(QuorumEndpoint.Parse(endpoint));

    public static implicit operator CorosyncConnectionOptions(PatientOptions patient) =>
        patient.Apply(new CorosyncConnectionOptions());

    public static implicit operator QuorumConnectionOptions(PatientOptions patient) =>
        patient.Apply(new QuorumConnectionOptions());

    public static implicit operator VoteQuorumConnectionOptions(PatientOptions patient) =>
        patient.Apply(new VoteQuorumConnectionOptions());

    public static implicit operator CfgConnectionOptions(PatientOptions patient) =>
        patient.Apply(new CfgConnectionOptions());

    public static implicit operator CpgConnectionOptions(PatientOptions patient) =>
        patient.Apply(new CpgConnectionOptions());

    private T Apply<T>(T options)
        where T : CorosyncConnectionOptions =>
        options with { Endpoint = endpoint, ConnectTimeout = Wait.Bound, RequestTimeout = Wait.Bound };
}
