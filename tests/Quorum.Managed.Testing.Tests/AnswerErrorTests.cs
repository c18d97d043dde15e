using System.Reflection;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Testing.Tests;

/// <summary>SimulatorFault.AnswerError gives the error that the user chose.</summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
public sealed class AnswerErrorTests(IpcConnectionType transport) : FaultFixture(transport)
{
    private const CorosyncError Chosen = CorosyncError.NoMemory;

    private static readonly SimulatorFault Fault = SimulatorFault.AnswerError(Chosen);

    // Each request that has an answer.
    private static IEnumerable<Type> Requests() =>
        typeof(StatusResponse).Assembly.GetTypes().Where(static type => ResponseOf(type) is not null);

    [TestCaseSource(nameof(Requests))]
    public void Every_request_gets_the_error(Type request)
    {
        object? error = typeof(AnswerErrorTests)
            .GetMethod(nameof(ErrorOf), BindingFlags.NonPublic | BindingFlags.Instance)!
            .MakeGenericMethod(request, ResponseOf(request)!)
            .Invoke(this, null);
        Assert.That(error, Is.EqualTo(Chosen));
    }

    [Test]
    public void Part_of_a_long_message_gets_the_error() => Assert.That(
        Ask<StatusResponse>("cpg", CpgFragmentRequest.Id, RequestHeader.ByteCount, CpgFragmentRequest.ResponseId),
        Is.EqualTo(Chosen));

    // A client first asks cmap for the version of a daemon whose socket is named "quorum".
    [Test]
    public async Task Connect_that_makes_a_request_throws_the_error(
        [Values("V1", "V0", "statistics", "cpg")] string kind, [Values] bool isNamedQuorum)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("quorum-test-");
        await using (QuorumSimulator simulator = QuorumSimulator.Start(new()
        {
            Transport = Transport,
            Address = isNamedQuorum ? IpcAddress.Path(directory.FullName + "/quorum") : null,
        }))
        {
            OldDaemonProbe.Forget();
            QuorumConnectionOptions options = OptionsOf(simulator);
            using IDisposable fault = simulator.Inject(Fault.Times(1));
            QuorumException error = Assert.Catch<QuorumException>(() => _ = kind switch
            {
                "V1" => QuorumConnection.Connect(options),
                "V0" => QuorumConnection.Connect(options with { Model = QuorumModel.V0 }),
                "statistics" => CmapConnection.Connect(options, CmapMap.Statistics),
                _ => (CorosyncConnection)CpgConnection.Connect(ServiceOptions.Of<CpgConnectionOptions>(options)),
            })!;
            Assert.That(error.Error, Is.EqualTo(Chosen));
            Assert.That(error.Message, Does.EndWith("(NoMemory)."));
        }

        directory.Delete(recursive: true);
    }

    [Test]
    public void Other_services_do_not_use_up_the_occasions_of_the_quorum_service()
    {
        using QuorumConnection quorum = Connect();
        using CmapConnection cmap = CmapConnection.Connect(OptionsOf(Simulator));
        using VoteQuorumConnection votes =
            VoteQuorumConnection.Connect(ServiceOptions.Of<VoteQuorumConnectionOptions>(OptionsOf(Simulator)));
        using IDisposable fault = Simulator.Inject(Fault.Times(1));
        Assert.That(() => cmap.GetUInt64("totem.version"), Throws.InstanceOf<QuorumRefusedException>());
        Assert.That(cmap.GetUInt64("totem.version"), Is.Not.Null);
        Assert.That(() => quorum.GetQuorate(), Throws.InstanceOf<QuorumRefusedException>());
        Assert.That(quorum.GetQuorate());
        Assert.That(() => votes.TrackStart(TrackFlags.Changes), Throws.Nothing);
    }

    [Test]
    public async Task Message_to_a_group_is_delivered_and_the_connection_stays_usable()
    {
        await using CpgConnection group =
            await CpgConnection.ConnectAsync(ServiceOptions.Of<CpgConnectionOptions>(OptionsOf(Simulator)));
        await group.JoinAsync("errors");
        using (Simulator.Inject(Fault))
        {
            await group.SendAsync("hello"u8.ToArray());
            _ = await Wait.ForAsync(group.ReadNotificationsAsync(), static each => each is CpgMessage, "the message");
        }

        await group.LeaveAsync();
    }

    private static Type? ResponseOf(Type request) => request.GetInterfaces()
        .FirstOrDefault(static each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IWireRequest<>))
        ?.GenericTypeArguments[0];

    private CorosyncError ErrorOf<TRequest, TResponse>()
        where TRequest : IWireRequest<TResponse>
        where TResponse : IWireResponse<TResponse>
    {
        string last = typeof(TRequest).Namespace!.Split('.')[^1];
        string service = last switch
        {
            "Protocol" => WireLimits.ServiceName,
            "VoteQuorum" => WireLimits.VoteQuorumServiceName,
            "Cmap" => WireLimits.CmapServiceName,
            "Cfg" => WireLimits.CfgServiceName,
            "Cpg" => WireLimits.CpgServiceName,
            _ => throw new InvalidOperationException($"No service has the namespace {last}."),
        };
        return Ask<TResponse>(service, TRequest.Id, TRequest.Size, TRequest.ResponseId);
    }

    private CorosyncError Ask<TResponse>(string service, int id, int size, int responseId)
        where TResponse : IWireResponse<TResponse>
    {
        using IpcConnection connection = IpcConnection.Connect(new IpcConnectionOptions
        {
            Addresses = OptionsOf(Simulator).Endpoint.AddressesOf(service),
            ConnectTimeout = Wait.Bound,
        });
        byte[] request = new byte[size];
        _ = new RequestHeader(id, size).WriteTo(request);
        byte[] response = new byte[TResponse.MaxSize];
        using IDisposable fault = Simulator.Inject(Fault);
        return TResponse.Read(response.AsSpan(0, connection.Request(request, response, Wait.Bound)), responseId).Error;
    }
}
