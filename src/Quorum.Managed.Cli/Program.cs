using Quorum.Managed.Cli;

if (!OperatingSystem.IsLinux())
{
    await Console.Error.WriteLineAsync("quorum: " + UsageProblem.NotLinux);
    return ExitCodes.Unknown;
}

SelfStart.Run(args);
if (args is [GuardProcess.Verb, ..])
{
    return GuardProcess.Run(args);
}

return await QuorumCommand.InvokeAsync(args, CommandHost.FromProcess(), CancellationToken.None);
