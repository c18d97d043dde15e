using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// tests/runner/install-packages.sh on a machine that has MySQL and little else, with a stand-in for apt.
/// </summary>
public sealed class TestPackagesTests
{
    private const string Script =
        """
        cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT
        cp "$0/tests/runner/install-packages.sh" .
        ln -s $(type -P bash flock grep sed) .
        ln -s "$(type -P true)" mysql
        cat >apt-get <<END
        #!/bin/sh
        case "\$*" in *$1*) exit 100 ;; *--simulate*) ;; *install*) echo "\$*" >installed ;; esac
        END
        chmod +x apt-get
        PATH=$PWD bash install-packages.sh ci
        status=$?; cat installed; exit $status
        """;

    [TestCase("mariadb", 0)]
    [TestCase("podman", 1)]
    public async Task Package_that_apt_refuses_does_not_keep_the_others_out(string refused, int exitCode)
    {
        Requirement.Check(Environment.IsPrivilegedProcess ? null : "needs root", Assert.Ignore, Assert.Fail);
        CommandResult result = await PackageFeed.EndAsync("bash", "-c", Script, Repository.Root, refused);
        Assert.That(result.Output, Does.Contain(" corosync ").And.Contain(" mypy"), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(exitCode), result.Error);
        Assert.That(result.Error, exitCode == 0 ? Does.Not.Contain(refused) : Does.EndWith($"install {refused}\n"));
    }
}
