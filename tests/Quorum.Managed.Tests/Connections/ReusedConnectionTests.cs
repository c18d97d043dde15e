using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>Which errors end a connection that is kept for the next use.</summary>
public sealed class ReusedConnectionTests
{
    private static readonly QuorumConnectionClosedException Closed =
        new(CorosyncError.Library, Errno.ETIMEDOUT, IpcStage.Request, "The answer is lost.");

    private int _connected;

    [SetUp]
    public void SetUp() => _connected = 0;

    // On a busy machine a new connection takes longer than the late answer.
    [TestCase(true, ExpectedResult = 1)]
    [TestCase(false, ExpectedResult = 2)]
    public async Task<int> Answer_that_comes_too_late_ends_it_unless_that_does_no_harm(bool mayBeLate)
    {
        using ReusedConnection<MemoryStream> connection = Create();
        Fail(connection, new QuorumException(CorosyncError.TryAgain, Errno.ETIMEDOUT, IpcStage.Request, "Late."), mayBeLate);
        return await connection.UseAsync((_, _) => ValueTask.FromResult(_connected), CancellationToken.None);
    }

    [Test]
    public async Task Error_other_than_a_late_answer_closes_the_connection()
    {
        using ReusedConnection<MemoryStream> connection = Create();
        Fail(connection, new QuorumException(CorosyncError.Access, 0, IpcStage.Request, "No."), mayBeLate: true);
        Fail(connection, Closed, mayBeLate: true);
        Assert.That(
            await connection.UseAsync((_, _) => ValueTask.FromResult(_connected), CancellationToken.None), Is.EqualTo(3));
    }

    private static void Fail(
        ReusedConnection<MemoryStream> connection, QuorumException error, bool mayBeLate) => Assert.That(
        async () => await connection.UseAsync<int>((_, _) => throw error, CancellationToken.None, mayBeLate),
        Throws.Exception.SameAs(error));

    private ReusedConnection<MemoryStream> Create() => new(_ =>
    {
        _connected++;
        return ValueTask.FromResult(new MemoryStream());
    });
}
