namespace Quorum.Managed.Cli.Tests;

public sealed class KillRightTests
{
    private const ulong Kill = 1 << 5;
    private const ulong SetUser = 1 << 7;

    // Null: no problem. False: a warning. True: a refusal. An underscore is a space within a word.
    [TestCase("/usr/bin/sudo -n billing", 0UL, false, true)]
    [TestCase("sudo billing", 0UL, true, true)]
    [TestCase("env A=1 nice -n 5 doas billing", 0UL, false, true)]
    [TestCase("timeout -s KILL 1h sudo billing", 0UL, false, true)]
    [TestCase("ionice -c idle sudo billing", 0UL, false, true)]
    [TestCase("env -u HOME setsid sudo billing", 0UL, false, true)]
    [TestCase("flock -n /run/billing.lock sudo billing", 0UL, false, true)]
    [TestCase("flock -s /run/billing.lock sudo billing", 0UL, false, true)]
    [TestCase("flock 01-billing.lock sudo billing", 0UL, false, true)]
    [TestCase("flock -w .5 billing.lock sudo billing", 0UL, false, true)]
    [TestCase("flock -n billing.lock -c sudo_billing", 0UL, false, true)]
    [TestCase("env -S A=1_sudo_billing", 0UL, false, true)]
    [TestCase("sh -c cd_/srv;_exec_sudo_billing", 0UL, false, true)]
    [TestCase("nice -n +5 chrt -i 0 sudo billing", 0UL, false, true)]
    [TestCase("timeout infinity su -c billing postgres", 0UL, false, true)]
    [TestCase("sh -c command_-v_sudo;_billing", 0UL, false, null)]
    [TestCase("sh -c echo_sudo", 0UL, false, null)]
    [TestCase("flock /run/sudo billing", 0UL, false, null)]
    [TestCase("env -C /srv/su billing", 0UL, false, null)]
    [TestCase("sudo billing", Kill, false, null)]
    [TestCase("env grep sudo", 0UL, false, null)]
    [TestCase("gosu billing billing", SetUser, false, true)]
    [TestCase("gosu billing billing", SetUser, true, false)]
    [TestCase("setpriv --reuid=1000 billing", SetUser, false, true)]
    [TestCase("setpriv --no-new-privs billing", SetUser, false, false)]
    [TestCase("billing", SetUser, false, false)]
    public void Only_a_known_change_of_the_user_is_certain(
        string command, ulong capabilities, bool endsContainer, bool? isCertain) => Assert.That(
        KillRight.ProblemOf(
            [.. command.Split(' ').Select(static word => word.Replace('_', ' '))], capabilities, endsContainer)
            ?.IsCertain,
        Is.EqualTo(isCertain));
}
