// Stands for your own work. Like yours, it must end soon when its cancellation token is cancelled.
internal static class Work
{
    public static async Task RunAsync(string name, CancellationToken cancellationToken)
    {
        for (int step = 1; step <= 5; step++)
        {
            Console.WriteLine($"{name}: step {step}");
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }
}
