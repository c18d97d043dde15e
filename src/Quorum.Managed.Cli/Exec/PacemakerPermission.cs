namespace Quorum.Managed.Cli;

// The command is treated as a service of Pacemaker: it runs where the node is quorate and not in standby, and in
// maintenance mode it is neither started nor stopped, whatever becomes of quorum.
internal sealed class PacemakerPermission(
    QuorumPermission quorum, PacemakerWatch pacemaker, TimeSpan maxStaleness, Action<string> notify) : Permission
{
    // For how long after maintenance mode a command waits for corosync, which may have been started just before.
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(30);

    private PacemakerDirective _order = new();
    private Moment _now;

    // Until when a command that runs needs no quorum.
    private Moment _sparedUntil;

    public override string Subject => "permission";

    public override string Granted => quorum.Granted;

    public override string Missing => "not permitted";

    public override bool IsHeld => quorum.IsHeld && _order.MayStart;

    public override bool MayContinue => !_order.IsStandby && (quorum.IsHeld || IsSpared);

    public override bool IsDenied => !MayContinue && (_order.IsStandby || quorum.IsDenied);

    public override Moment ConfirmedAt => _order.IsInMaintenance ? _order.AskedAt : quorum.ConfirmedAt;

    public override CommandDeadlines Deadlines =>
        IsSpared ? new CommandDeadlines(_now + maxStaleness, CommandDeadlines.Never) : quorum.Deadlines;

    public override ulong Token => quorum.Token;

    public override int MissingCode => quorum.IsHeld && !_order.IsAnswered ? ExitCodes.Unknown : quorum.MissingCode;

    private bool IsSpared => _now < _sparedUntil;

    public override void Start(Action changed)
    {
        quorum.Start(changed);
        pacemaker.Start(changed);
    }

    public override void Read(Moment now)
    {
        _now = now;
        PacemakerDirective order = pacemaker.Latest;
        if (order.IsInMaintenance != _order.IsInMaintenance)
        {
            // An administrator who is about to stop corosync should know that exec has noticed.
            notify(order.IsInMaintenance
                ? "Pacemaker is in maintenance mode: a running command continues, even without quorum"
                : "Pacemaker's maintenance mode is over");
        }

        _order = order;
        quorum.Read(now);
        if (order.IsInMaintenance)
        {
            _sparedUntil = now + ReturnTime;
        }
        else if (quorum.IsHeld || quorum.IsDenied)
        {
            _sparedUntil = default;
        }

        if (IsSpared && !quorum.IsHeld)
        {
            // If quorum was lost meanwhile and has come back, the command continues under the new quorum.
            quorum.Begin();
        }
    }

    public override void Begin() => quorum.Begin();

    public override bool CanStart(TimeSpan held) => quorum.CanStart(held);

    public override string? Refusal(Moment now) =>
        _order.Refusal is { } refusal ? "--pacemaker: " + refusal : quorum.Refusal(now);

    public override string? Notice() => quorum.Notice();

    public override WaitingReason? Waiting() =>
        quorum.Waiting() ?? (_order.MayStart ? null : new(_order.WhyNot, _order.WhyNot));

    // While Pacemaker does not answer, WhyNot says only that.
    public override string WhyStopped() =>
        _order is { IsStandby: true, IsAnswered: true } ? _order.WhyNot : quorum.WhyStopped();

    public override string ToString() => quorum.IsHeld && !_order.MayStart ? _order.WhyNot : quorum.ToString();

    public override void Dispose() => quorum.Dispose();
}
