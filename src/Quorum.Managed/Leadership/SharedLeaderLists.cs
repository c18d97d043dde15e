using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// Lets many callers of GetLeadersAsync share their questions. Each question takes several connections and a place in
// each election's group, so only a few run at once for each endpoint. All callers that come meanwhile with equal
// options share the next one. No caller gets the answer to a question that began before its call. Thread-safe.
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose handle nobody asked for owns nothing.")]
internal sealed class SharedLeaderLists
{
    // More than one, so that a few callers never wait for each other.
    public const int MostAtOnce = 4;

    private static readonly SharedObjects<QuorumEndpoint, SharedLeaderLists> ByEndpoint = new();

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _running = new(MostAtOnce);
    private readonly SemaphoreSlim _openBoards = new(LeaderList.MostOpenBoards);

    // The questions that have not begun yet.
    private readonly Dictionary<Key, Question> _next = [];

    public static async Task<IReadOnlyDictionary<string, LeaderInfo?>> ReadAsync(
        CorosyncConnectionOptions options, CancellationToken cancellationToken)
    {
        new LeaderElectionOptions { Connection = options }.Validate();
        QuorumEndpoint endpoint = options.Endpoint;
        SharedLeaderLists lists = ByEndpoint.Acquire(endpoint, static () => new());
        try
        {
            return await lists.ShareAsync(options, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _ = ByEndpoint.Release(endpoint);
        }
    }

    private async Task<IReadOnlyDictionary<string, LeaderInfo?>> ShareAsync(
        CorosyncConnectionOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Key key = new(options with { AdditionalTrustedUids = [] }, string.Join(',', options.AdditionalTrustedUids));
        Question question;
        lock (_lock)
        {
            question = _next[key] = _next.GetValueOrDefault(key) ?? new Question(key, one => AskAsync(one, options));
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
                StopSharing(question);
            }

            LeaderList list =
                await LeaderList.FindAsync(options, TimeProvider.System, question.Stop.Token).ConfigureAwait(false);
            list.OpenBoards = _openBoards;
            return await list.AskAsync(list.Elections, question.Stop.Token).ConfigureAwait(false);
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
            if (isLast)
            {
                StopSharing(question);
            }

            return isLast;
        }
    }

    // Call it under the lock.
    private void StopSharing(Question question)
    {
        if (_next.GetValueOrDefault(question.Key) == question)
        {
            _ = _next.Remove(question.Key);
        }
    }

    // The options compare their list of uids by reference, so the key has that list as a text.
    private sealed record Key(CorosyncConnectionOptions WithoutUids, string Uids);

    private sealed class Question
    {
        private readonly Lazy<Task<IReadOnlyDictionary<string, LeaderInfo?>>> _answer;

        public Question(Key key, Func<Question, Task<IReadOnlyDictionary<string, LeaderInfo?>>> ask) =>
            (Key, _answer) = (key, new(() => ask(this)));

        public Key Key { get; }

        // The first reading asks. So that does not happen under the lock.
        public Task<IReadOnlyDictionary<string, LeaderInfo?>> Answer => _answer.Value;

        public CancellationTokenSource Stop { get; } = new();

        public int Callers { get; set; }
    }
}
