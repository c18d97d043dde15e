namespace Quorum.Managed.Analyzers.Tests;

/// <summary>QM0002 on connections that are lost, and on those that are not. «» marks where a warning must be.</summary>
public sealed class NotDisposedTests
{
    // Code of the program that gets a connection without having it as an argument.
    private const string Takers = """

        public union Held(QuorumConnection, string);

        public sealed class Owner
        {
            public IDisposable? Owned { get; init; }
            public static implicit operator Owner(QuorumConnection c) => new() { Owned = c };
            public static Owner operator +(Owner owner, QuorumConnection c) => c;
            public void operator -=(QuorumConnection c) => c.Dispose();
        }

        public static class Extensions
        {
            extension(QuorumConnection c)
            {
                public IDisposable Lifetime => c;
                public IDisposable this[int index] => c;
                public List<IDisposable> Bag { set => value.Add(c); }
                public void Close() => c.Dispose();
                public void Preserve() => c.Dispose();
                public static IDisposable operator |(QuorumConnection left, int right) => left;
                public void operator >>=(List<IDisposable> bag) => bag.Add(c);
            }

            extension<T>(T value) where T : IDisposable
            {
                public void End() => value.Dispose();
            }
        }
        """;

    [TestCase("QuorumConnection c = «QuorumConnection.Connect()»; c.GetQuorate();")]
    [TestCase("QuorumConnection c = await «QuorumConnection.ConnectAsync()»; await c.GetQuorateAsync();")]
    [TestCase("var c = await «QuorumConnection.ConnectAsync()».ConfigureAwait(false); _ = c.QuorumType;")]
    [TestCase("var c = await «QuorumConnection.ConnectAsync()».AsTask().WaitAsync(TimeSpan.Zero); c.GetQuorate();")]
    [TestCase("var c = «QuorumConnection.ConnectAsync()».AsTask().Result; c.GetQuorate();")]
    [TestCase("var c = «CmapConnection.Connect()»; _ = c.ToString();")]
    [TestCase("var c = «IpcConnection.Connect(null!)»; _ = c.ToString();")]
    [TestCase("var c = flag ? await «QuorumConnection.ConnectAsync()» : «QuorumConnection.Connect()»; c.GetQuorate();")]
    [TestCase("var pending = «QuorumConnection.ConnectAsync()»; var c = await pending; c.GetQuorate();")]
    [TestCase("QuorumConnection? c = null; c = «QuorumConnection.Connect()»; c.GetQuorate();")]
    [TestCase("var c = «QuorumConnection.Connect()»; var same = c; Func<bool> ask = () => same.GetQuorate();")]
    public Task Variable_that_is_never_disposed_gets_a_warning(string code) => CheckAsync(code);

    [TestCase("var c = «QuorumConnection.Connect()»; if (c != null) { c.GetQuorate(); }")]
    [TestCase("var c = «QuorumConnection.Connect()»; if (c is not null) { c?.GetQuorate(); }")]
    [TestCase("var c = «QuorumConnection.Connect()»; Log($\"{c} {nameof(c)}\" + c);")]
    public Task Looking_at_a_variable_disposes_nothing(string code) => CheckAsync(code);

    [TestCase("_ = «QuorumConnection.Connect()»;")]
    [TestCase("await «QuorumConnection.ConnectAsync()»;")]
    [TestCase("«QuorumConnection.Connect()».GetQuorate();")]
    [TestCase("bool q = await (await «QuorumConnection.ConnectAsync()»).GetQuorateAsync();")]
    [TestCase("var type = «QuorumConnection.Connect()».QuorumType;")]
    public Task Connection_without_a_variable_gets_a_warning(string code) => CheckAsync(code);

    [TestCase("using QuorumConnection c = QuorumConnection.Connect(); c.GetQuorate();")]
    [TestCase("await using var c = await QuorumConnection.ConnectAsync(); await c.GetQuorateAsync();")]
    [TestCase("await using var c = await QuorumConnection.ConnectAsync().AsTask().WaitAsync(TimeSpan.Zero);")]
    [TestCase("using var c = QuorumConnection.ConnectAsync().GetAwaiter().GetResult();")]
    [TestCase("using var c = QuorumConnection.ConnectAsync().AsTask().Result;")]
    [TestCase("using var c = flag ? await QuorumConnection.ConnectAsync() : QuorumConnection.Connect();")]
    [TestCase("using (var c = QuorumConnection.Connect()) { c.GetQuorate(); }")]
    [TestCase("using (QuorumConnection.Connect()) { }")]
    [TestCase("QuorumConnection c; using (c = QuorumConnection.Connect()) { c.GetQuorate(); }")]
    [TestCase("var c = QuorumConnection.Connect(); using (c) { c.GetQuorate(); }")]
    [TestCase("var c = QuorumConnection.Connect(); await using (c.ConfigureAwait(false)) { c.GetQuorate(); }")]
    [TestCase("var p = QuorumConnection.ConnectAsync(); Write(); await using var c = await p.ConfigureAwait(false);")]
    [TestCase("var p = QuorumConnection.ConnectAsync(); var c = await p; c.Dispose();")]
    [TestCase("using var c = flag switch { true => QuorumConnection.Connect(), _ => null };")]
    public Task Connection_in_a_using_gets_no_warning(string code) => CheckAsync(code);

    [TestCase("QuorumConnection.Connect().Dispose();")]
    [TestCase("await (await QuorumConnection.ConnectAsync()).DisposeAsync();")]
    [TestCase("((IDisposable)QuorumConnection.Connect()).Dispose();")]
    [TestCase("var c = QuorumConnection.Connect(); try { c.GetQuorate(); } finally { c.Dispose(); }")]
    [TestCase("QuorumConnection? c = null; try { c = QuorumConnection.Connect(); } finally { c?.Dispose(); }")]
    [TestCase("var c = QuorumConnection.Connect(); using var at = default(CancellationToken).Register(c.Dispose);")]
    [TestCase("var c = QuorumConnection.Connect(); monitor.Changed += (_, _) => c.Dispose();")]
    [TestCase("var c = QuorumConnection.Connect(); try { } finally { (c as IDisposable)?.Dispose(); }")]
    public Task Connection_that_a_call_disposes_gets_no_warning(string code) => CheckAsync(code);

    [TestCase("var c = QuorumConnection.Connect(); Keep(c);")]
    [TestCase("Keep(await QuorumConnection.ConnectAsync());")]
    [TestCase("kept = QuorumConnection.Connect();")]
    [TestCase("kept ??= QuorumConnection.Connect();")]
    [TestCase("var c = QuorumConnection.Connect(); kept = c;")]
    [TestCase("var c = QuorumConnection.Connect(); if (c is { } open) { open.Dispose(); }")]
    [TestCase("List<QuorumConnection> all = [QuorumConnection.Connect()]; all.ForEach(each => each.Dispose());")]
    [TestCase("Func<QuorumConnection> open = () => QuorumConnection.Connect(); open().Dispose();")]
    [TestCase("_ = QuorumConnection.ConnectAsync().AsTask().ContinueWith(done => done.Result.Dispose());")]
    [TestCase("var p = QuorumConnection.ConnectAsync().AsTask(); await Task.WhenAny(p, Work());")]
    [TestCase("QuorumConnection? c; c = kept = QuorumConnection.Connect();")]
    public Task Connection_that_others_have_is_theirs(string code) => CheckAsync(code);

    [TestCase("c.Close();")]
    [TestCase("c?.Close();")]
    [TestCase("c.End();")]
    [TestCase("c.Preserve();")]
    [TestCase("using var lifetime = c.Lifetime;")]
    [TestCase("using var lifetime = c[0];")]
    [TestCase("c.Bag = [];")]
    [TestCase("using var lifetime = c | 0;")]
    [TestCase("c >>= new List<IDisposable>();")]
    [TestCase("Held held = c; (held.Value as IDisposable)?.Dispose();")]
    [TestCase("Owner owner = c; owner.Owned?.Dispose();")]
    [TestCase("(new Owner() + c).Owned?.Dispose();")]
    [TestCase("Owner owner = new(); owner -= c;")]
    public Task Connection_that_an_extension_an_operator_or_a_union_gets_is_passed_on(string code) =>
        CheckAsync("var c = QuorumConnection.Connect(); " + code);

    [TestCase("Throws(() => QuorumConnection.Connect());")]
    [TestCase("Throws(() => { _ = QuorumConnection.Connect(); });")]
    [TestCase("await ThrowsAsync(async () => await QuorumConnection.ConnectAsync());")]
    [TestCase("await ThrowsAsync(() => QuorumConnection.ConnectAsync().AsTask());")]
    [TestCase("void Act() => QuorumConnection.Connect(); Throws(Act);")]
    public Task Call_that_is_expected_to_fail_leaves_nothing(string code) => CheckAsync(code);

    private static Task CheckAsync(string code) =>
        Code.CheckAsync(new NotDisposedAnalyzer(), Code.Around(code) + Takers);
}
