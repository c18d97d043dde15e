#:package Quorum.Managed@0.11.1
using Quorum.Managed;

await using QuorumConnection connection = await QuorumConnection.ConnectAsync();
Console.WriteLine($"quorate now: {await connection.GetQuorateAsync()}");
