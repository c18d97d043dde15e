using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// Lets many callers of GetLeadersAsync share their questions. Each question takes several connections and a place in
// each election's group, so only a few run at once. All callers that come meanwhile share the next one. No caller gets
// the answer to a question that began before its call. Thread-safe.
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose handle nobody asked for owns nothing.")]
internal sealed class SharedLeaderLists
{
    // More than one, so that a few callers never wait for each other.
    public const int MostAtOnce = 4;

    private static readonly SharedObjects<CorosyncConnectionOptions, SharedLeaderLists> ByOptions = new();

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _running = new(MostAtOnce);

    // The question that has not begun yet.
    private Question? _next;

    public static async Task<IReadOnlyDictionary<string, LeaderInfo?>> ReadAsync(
        CorosyncConnectionOptions options, CancellationToken cancellationToken)
    {
        SharedLeaderLists lists = ByOptions.Acquire(options, static () => new());
        try
        {
            return await lists.ShareAsync(options, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _ = ByOptions.Release(options);
        }
    }

    private async Task<IReadOnlyDictionary<string, LeaderInfo?>> ShareAsync(
        CorosyncConnectionOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Question question;
        lock (_lock)
        {
            question = _next ??= new Question(one => AskAsync(one, options));
            question.Callers++;
        }

        Task<IReadOnlyDictionary<string, LeaderInfo?>> answer = question.Answer;
        try
        {
            return await answer.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (Leave(question))
            {
                // The last caller waits for the end, because its process may exit next, and leave a dead member behind.
                await question.Stop.CancelAsync().ConfigureAwait(false);
                await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                question.Stop.Dispose();
            }
        }
    }

    private async Task<IReadOnlyDictionary<string, LeaderInfo?>> AskAsync(
        Question question, CorosyncConnectionOptions options)
    {
        await _running.WaitAsync(question.Stop.Token).ConfigureAwait(false);
        try
        {
            lock (_lock)
            {
                _next = _next == question ? null : _next;
            }

            return await LeaderList.ReadAsync(options, question.Stop.Token).ConfigureAwait(false);
        }
        finally
        {
            _ = _running.Release();
        }
    }

    // Returns true for the last caller. Nobody can share the question after that.
    private bool Leave(Question question)
    {
        lock (_lock)
        {
            bool isLast = --question.Callers == 0;
            _next = isLast && _next == question ? null : _next;
            return isLast;
        }
    }

    private sealed class Question
    {
        private readonly Lazy<Task<IReadOnlyDictionary<string, LeaderInfo?>>> _answer;

        public Question(Func<Question, Task<IReadOnlyDictionary<string, LeaderInfo?>>> ask) =>
            _answer = new(() => ask(this));

        // The first reading asks. So that does not happen under the lock.
        public Task<IReadOnlyDictionary<string, LeaderInfo?>> Answer => _answer.Value;

        public CancellationTokenSource Stop { get; } = new();

        public int Callers { get; set; }
    }
}
