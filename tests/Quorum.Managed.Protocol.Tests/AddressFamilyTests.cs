using System.Net;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed.Protocol.Tests;

/// <summary>A list of addresses is written as corosync writes it: protocol-docs/cfg.md, "GET_NODE_ADDRS".</summary>
public sealed class AddressFamilyTests
{
    [TestCase("10.0.0.1 fd00:1::1", "10.0.0.1 253.0.0.1")]
    [TestCase("fd00:1::1 10.77.0.1", "fd00:1::1 a4d:1::")]
    public void Response_has_the_family_of_the_first_link(string written, string read)
    {
        byte[] bytes = new byte[GetNodeAddressesResponse.SizeOf(2)];
        IPAddress[] addresses = [.. written.Split(' ').Select(IPAddress.Parse)];

        _ = new GetNodeAddressesResponse(CorosyncError.Ok, addresses).WriteTo(bytes);

        Assert.That(
            string.Join(' ', GetNodeAddressesResponse.Read(bytes, GetNodeAddressesRequest.ResponseId).Addresses!),
            Is.EqualTo(read));
    }
}
