using System.CommandLine;
using Quorum.Managed.Gateway;

namespace Quorum.Managed.Cli.Tests;

public sealed class IgnoredOptionsTests
{
    [TestCase("--leader a --lease-margin 3s", "--lease-margin")]
    [TestCase("--leader a --max-staleness 1s --recovery-settle 9s", "--max-staleness", "--recovery-settle")]
    [TestCase("--leader a --model v0 --assume-model-v1", "--model", "--assume-model-v1")]
    [TestCase("--lease-margin 1s", "--lease-margin")]
    [TestCase("--pacemaker --lease-margin 1s --max-staleness 1s", "--lease-margin")]
    [TestCase("--timeout-exit-code 9", "--timeout-exit-code")]
    [TestCase("--strict --lease-margin 1s --max-staleness 1s --recovery-settle 9s --model v0")]
    [TestCase("--leader a --restart --grace 1s --settle 1s --lease-duration 15s --timeout 1m --timeout-exit-code 9")]
    public void Exec_warns_of_the_options_that_have_no_effect(string options, params string[] ignored)
    {
        ParseResult result = DeployFiles.Parse(["exec", .. options.Split(' '), "true"]);
        Assert.That(IgnoredOptions.WarningsFor(result).Select(FirstWord), Is.EqualTo(ignored));
    }

    [TestCase("--lease-margin 1s --leader a", "--lease-margin")]
    [TestCase("--lease-margin 1s --assurance live --on-change true", "--lease-margin")]
    [TestCase("--state-format json --on-change-timeout 1s", "--state-format", "--on-change-timeout")]
    [TestCase("--lease-margin 1s --assurance leased")]
    [TestCase("--lease-margin 1s --state-file /tmp/quorum-test-state --state-format json")]
    [TestCase("--lease-margin 1s --on-change true --on-change-timeout 1s")]
    public void Gateway_warns_of_the_options_that_have_no_effect(string options, params string[] ignored)
    {
        ParseResult result = GatewayArguments.CreateRoot(out GatewayArguments arguments).Parse(options);
        Assert.That(arguments.Read(result).Warnings.Select(FirstWord), Is.EqualTo(ignored));
    }

    private static string FirstWord(string warning) => warning.Split(' ')[0];
}
