using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Gateway;

// The label "node" of the metrics, by which queries join series. A node without a name in corosync.conf gets the name
// of its first address, as in ha_cluster_exporter. If the address has none, it gets Pacemaker's name, and last its
// number. A name that was found stays when its source fails, because a new label starts a new series. Thread-safe.
internal sealed class NodeLabels(PacemakerPoller pacemaker)
{
    private static readonly TimeSpan LookupInterval = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Lookup> _lookups = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _hostNames = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<NodeId, string> _pacemakerNames = [];

    public string Of(ClusterNode node) => node.Name
        ?? (node.Addresses is [var address, ..] ? _hostNames.GetValueOrDefault(address) : null)
        ?? _pacemakerNames.GetValueOrDefault(node.Id)
        ?? node.Id.ToString();

    // Starts the lookups that are due, and does not wait for them: a name server may hang.
    public void Learn(ClusterView view)
    {
        PacemakerView? known = pacemaker.ViewOf(view);
        foreach (ClusterNode node in view.Nodes.Where(static node => node.Name is null))
        {
            if (known?.Find(node.Id) is { } named)
            {
                _pacemakerNames[node.Id] = named.Name;
            }

            lock (_lock)
            {
                if (node.Addresses is [var address, ..] && _lookups.GetValueOrDefault(address)?.IsDue != false)
                {
                    _lookups[address] = new Lookup(Task.Run(() => LookUpAsync(address)), Stopwatch.StartNew());
                }
            }
        }
    }

    // A failure stays in the task.
    private async Task LookUpAsync(string address)
    {
        string name = (await Dns.GetHostEntryAsync(address)).HostName;
        if (name.Length > 0 && !IPAddress.TryParse(name, out _))
        {
            _hostNames[address] = name;
        }
    }

    private sealed record Lookup(Task Task, Stopwatch Age)
    {
        public bool IsDue => Task.IsCompleted && Age.Elapsed > LookupInterval;
    }
}
