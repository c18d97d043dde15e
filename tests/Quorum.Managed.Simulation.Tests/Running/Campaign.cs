namespace Quorum.Managed.Simulation.Tests;

// Runs seeds on all processors, each in one of its workers.
internal sealed class Campaign(int workers) : IDisposable
{
    // Seeds differ in length. So each worker has some to do while the outcome of another one is awaited.
    private const int AheadOfEach = 8;

    private readonly Worker[] _workers = [.. Enumerable.Range(0, workers).Select(static _ => new Worker())];

    public Campaign()
        : this(Environment.ProcessorCount)
    {
    }

    // In the order of the seeds. planted: the fault to switch on, if any.
    public IEnumerable<Outcome> Run(IEnumerable<int> seeds, string? planted = null)
    {
        Queue<Worker> asked = new();
        try
        {
            foreach ((int index, int seed) in seeds.Index())
            {
                if (asked.Count == _workers.Length * (planted is null ? AheadOfEach : 1))
                {
                    yield return asked.Dequeue().TakeOutcome();
                }

                Worker worker = _workers[index % _workers.Length];
                worker.Ask(seed, planted);
                asked.Enqueue(worker);
            }

            while (asked.TryDequeue(out Worker? worker))
            {
                yield return worker.TakeOutcome();
            }
        }
        finally
        {
            // The caller has stopped early.
            while (asked.TryDequeue(out Worker? worker))
            {
                worker.TakeOutcome();
            }
        }
    }

    // Runs the seed again in a new process, and returns its story.
    public static string Tell(int seed, string? planted = null)
    {
        using Worker worker = new();
        worker.Ask(seed, planted, tells: true);
        return worker.TakeOutcome().Story ?? "";
    }

    public void Dispose() => Array.ForEach(_workers, static worker => worker.Dispose());
}
