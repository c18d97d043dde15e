#:package Quorum.Managed@*
using Quorum.Managed;

await using QuorumConnection connection = await QuorumConnection.ConnectAsync();
Console.WriteLine($"quorate now: {await connection.GetQuorateAsync()}");
