// A table that all processes of a cluster share. To run it on each of three nodes:
//     dotnet run --project samples/Table -- 3
// Each line KEY=VALUE on standard input is a write, and every other line prints the table.
using System.Globalization;
using Quorum.Managed;
using Samples.Table;

try
{
    await using CpgConnection group = await CpgConnection.ConnectAsync();
    ReplicatedTable table = new(group, int.Parse(args[0], CultureInfo.InvariantCulture));
    await group.JoinAsync("sample-table");
    // When corosync ends, the table is no longer updated. So the program ends too. When it is started again, for
    // example by systemd with Restart=always, it gets the table from the other processes.
    await await Task.WhenAny(table.RunAsync(), Task.Run(() => ObeyAsync(table)));
    await group.LeaveAsync();
    return 0;
}
catch (QuorumException e)
{
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}

static async Task ObeyAsync(ReplicatedTable table)
{
    while (await Console.In.ReadLineAsync() is { } line)
    {
        if (line.Split('=', 2) is [var key, var value])
        {
            bool isSafe = await table.WriteAsync(key, value);
            Console.WriteLine(isSafe ? "written" : "not known: the members changed, or are no majority");
        }
        else
        {
            Console.WriteLine(string.Join(' ', table.Rows.OrderBy(row => row.Key, StringComparer.Ordinal)));
        }
    }
}
