using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The .deb and .rpm packages of deploy/packages.sh, on a copy of this machine.</summary>
[NonParallelizable]
[Category(Lane.Rare)]
public sealed class LinuxPackageTests
{
    // A root directory that shows this machine's files and keeps each change for itself. systemd does not run there:
    // stand-ins print what it would be asked for.
    private const string Node =
        """
        set -eu
        exec 2>&1
        mount -t tmpfs packages "$1"
        mkdir "$1/changes" "$1/work" "$1/root"
        root=$1/root
        mount -t overlay -o "lowerdir=/,upperdir=$1/changes,workdir=$1/work" packages "$root"
        mount -t proc proc "$root/proc"
        touch "$root/dev/null"
        mount --bind /dev/null "$root/dev/null"
        mkdir -p "$root"/{new,run/systemd/system,run/resource-agents,var/lib/pacemaker/cib}
        cp "$2"/* "$root/new"
        node() { chroot "$root" env PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
        stand_in() { rm -f "$root$1"; printf '#!/bin/sh\n%s\n' "$2" >"$root$1"; chmod +x "$root$1"; }
        systemd() { for p in systemctl systemd-tmpfiles; do stand_in /usr/bin/$p "echo $p \$*; exit $1"; done; }
        if [[ $3 == deb ]]; then
            install() { node sh -c 'dpkg --no-triggers -i /new/*.deb'; }
            remove() { node dpkg --no-triggers --purge "$@"; }
        else
            install() { node sh -c 'rpm -U --nodeps --replacepkgs /new/*.rpm'; }
            remove() { node rpm -e "$@"; }
        fi
        systemd 0

        """;

    private const string Life =
        """
        install
        install
        rm -r "$root/new"
        echo "installed twice"
        node quorum demo --speed 100
        node quorum-gateway --version
        node /usr/lib/ocf/resource.d/quorum/leader meta-data | grep '<resource-agent'
        node sh -c 'zcat /usr/share/man/man1/quorum-exec.1.gz' | head -n 1
        node bash -c '. /usr/share/bash-completion/completions/quorum && complete -p quorum'
        grep -h ^ExecStart= "$root"/usr/lib/systemd/system/quorum-*.service
        remove quorum-managed quorum-gateway quorum-managed-libquorum
        cd "$1/changes"
        find . -path ./var/lib/dpkg -prune -o -name '*quorum*' -printf 'left: %p\n'
        """;

    // Pacemaker fences a node that has a resource to check or to stop, and no agent.
    private const string Guard =
        """
        rm "$root"/new/quorum-{gateway,managed-libquorum}*
        install
        try() { if remove quorum-managed; then echo "$1: removed"; install; else echo "$1: refused"; fi; }
        cib=$root/var/lib/pacemaker/cib/cib.xml
        echo '<primitive class="ocf" id="db" provider="quorum" type="leader"/>' >"$cib"
        stand_in /usr/sbin/pacemakerd ''
        stand_in /usr/bin/dpkg-query 'echo install'
        try "stopped"
        stand_in /usr/bin/dpkg-query 'echo deinstall'
        try "removed together"
        rm "$root/usr/sbin/pacemakerd"
        touch "$root/run/resource-agents/quorum-leader-db"
        try "gone"
        printf pacemakerd >"$root/proc/1/comm"
        rm "$root/run/resource-agents/quorum-leader-db"
        try "another node leads"
        echo >"$cib"
        touch "$root/run/resource-agents/quorum-leader-db"
        try "leads"
        rm "$root/run/resource-agents/quorum-leader-db"
        try "no resource"
        """;

    // As needrestart reads them. A binary that an upgrade has replaced has the name of the package manager's copy.
    private const string Restarts =
        """
        install >/dev/null
        node perl -e '
            our %nrconf;
            do $_ for </etc/needrestart/conf.d/quorum*.conf>;
            for $name (@ARGV) {
                @rules = (@{$nrconf{blacklist}}, @{$nrconf{blacklist_mappings}}, keys %{$nrconf{override_rc}});
                print "restarts $name\n" unless grep { $name =~ /$_/ } @rules;
            }' /usr/bin/quorum{,.dpkg-new,-gateway,tool} /usr/lib/{quorum-managed,x86_64-linux-gnu}/libquorum.so.5 \
            quorum-{exec@a,leader@a,notify@a,gateway}.service ssh.service
        """;

    private const string Version = "9.8.7-rc-1";
    private const string RuntimeNotice = "A notice that comes with the runtime";

    // Splits off the symbols and adds the licences in the folder $1, as the build does for real programs.
    private const string AddNotices =
        $"""
        cd "$1"
        objcopy --only-keep-debug libquorum.so.5 libquorum.so.5.dbg
        strip libquorum.so.5
        mkdir -p runtime/1.0
        echo {RuntimeNotice} >runtime/1.0/THIRD-PARTY-NOTICES.TXT
        for file in quorum quorum-gateway libquorum.so.5; do
            grep -q 'Licences of this file' $file && continue
            static=$([ $file != quorum ] || echo --static "$(basename "$1")")
            "$0"/deploy/notices/write.sh $static runtime/1.0 >text
            objcopy --add-section .notices=text $file
        done
        """;

    private string _folder = null!;
    private string? _standIns;

    [OneTimeSetUp]
    public void CreateFolder()
    {
        string[] missing =
            [.. ((string[])["dpkg-deb", "rpmbuild", "gcc"]).Where(static name => !Corosync.IsInstalled(name))];
        Requirement.Check(
            missing.Length > 0 ? $"{string.Join(" and ", missing)} not installed" : null, Assert.Ignore, Assert.Fail);
        _folder = Directory.CreateTempSubdirectory("quorum-linux-").FullName;
    }

    [OneTimeTearDown]
    public void DeleteFolder()
    {
        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Test]
    public async Task Installed_package_works_and_leaves_nothing_when_it_is_removed()
    {
        string? command = Environment.GetEnvironmentVariable("QUORUM_TEST_COMMAND");
        string? gateway = Environment.GetEnvironmentVariable("QUORUM_TEST_GATEWAY");
        Requirement.Check(
            string.IsNullOrEmpty(command) || string.IsNullOrEmpty(gateway)
                ? "QUORUM_TEST_COMMAND and QUORUM_TEST_GATEWAY name no programs, as tests/run.sh does"
                : null,
            Assert.Ignore,
            Assert.Fail);
        string output = await OnNodeAsync(await MakeAsync("real", command!, gateway!), "deb", Life);
        string[] parts = output.Split("installed twice");
        Assert.That(parts[0], Does.Contain("systemctl daemon-reload"));
        Assert.That(
            parts[0], Does.Not.Match("systemctl .*(start|stop|enable|disable)"), "an upgrade leaves alone what runs");
        Assert.That(parts[1], Does.Match("stop quorum-gateway.service\n.*disable quorum-gateway.service"));
        Assert.That(output, Does.Contain("quorum: not quorate"), "the demonstration");
        Assert.That(output, Does.Contain("""<resource-agent name="leader" """));
        Assert.That(output, Does.Contain("complete -F _quorum quorum"));
        Assert.That(output, Does.Contain("ExecStart=/usr/bin/quorum exec "));
        Assert.That(output, Does.Contain("ExecStart=/usr/bin/quorum exec --restart --leader %i "));
        Assert.That(output, Does.Contain("ExecStart=/usr/bin/quorum-gateway "));
        Assert.That(output, Does.Not.Contain("/usr/local/bin/quorum"));
        Assert.That(output, Does.Not.Contain("left:"));
    }

    [Test]
    public async Task Packages_are_installed_and_removed_where_systemd_fails([Values("deb", "rpm")] string format)
    {
        string output = await OnNodeAsync(
            await StandInsAsync(), format, "systemd 1; install; install; remove quorum-managed quorum-gateway");
        // rpm reports a failed script after the installation, and succeeds.
        Assert.That(output, Does.Contain("systemctl daemon-reload").And.Not.Contain("scriptlet failed"));
    }

    [Test]
    public async Task Agent_stays_as_long_as_Pacemaker_may_need_it([Values("deb", "rpm")] string format)
    {
        string output = await OnNodeAsync(await StandInsAsync(), format, Guard);
        Assert.That(
            output.Split('\n').Where(static line => line.Split(": ") is [_, "refused" or "removed"]),
            Is.EqualTo((string[])
            [
                "stopped: refused", "removed together: removed", "gone: removed", "another node leads: refused",
                "leads: refused", "no resource: removed",
            ]),
            output);
    }

    // The program would abort at its next start, long after the upgrade. An emulator shows its host's processor.
    [Test]
    public async Task Packages_refuse_a_processor_on_which_they_cannot_run([Values("deb", "rpm")] string format)
    {
        const string Processors =
            """
            touch "$1/cpuinfo"
            mount --bind "$1/cpuinfo" "$root/proc/cpuinfo"
            for line in 'flags : sse2 pni cx16' 'flags : ssse3 sse4_1 sse4_2 popcnt' 'Features : fp asimd'; do
                echo "$line" >"$1/cpuinfo"
                install || :
                echo "files: $(ls "$root"/usr/bin/quorum{,-gateway} "$root"/usr/lib/quorum-managed/*.5 2>&- | wc -l)"
                remove quorum-managed quorum-gateway quorum-managed-libquorum || :
            done
            """;
        bool isX64 = RuntimeInformation.RuntimeIdentifier == "linux-x64";
        string output = await OnNodeAsync(await StandInsAsync(), format, Processors);
        Assert.That(
            output.Split('\n').Where(static line => line.StartsWith("files: ", StringComparison.Ordinal)),
            Is.EqualTo((string[])[isX64 ? "files: 0" : "files: 3", "files: 3", "files: 3"]),
            output);
        Assert.That(output.Contains("x86-64-v2", StringComparison.Ordinal), Is.EqualTo(isX64), output);
    }

    [Test]
    public async Task Needrestart_leaves_our_programs_alone_and_no_others() => Assert.That(
        await OnNodeAsync(await StandInsAsync(), "deb", Restarts),
        Is.EqualTo(
            "restarts /usr/bin/quorumtool\nrestarts /usr/lib/x86_64-linux-gnu/libquorum.so.5\nrestarts ssh.service\n"));

    [Test]
    public async Task No_package_manager_takes_our_libquorum_for_that_of_corosync()
    {
        string packages = await StandInsAsync();
        string deb = Directory.GetFiles(packages, "quorum-managed-libquorum*.deb").Single();
        string rpm = Directory.GetFiles(packages, "quorum-managed-libquorum*.rpm").Single();
        Assert.That(
            await RunAsync("bash", "-c", $"dpkg-deb --ctrl-tarfile {deb} | tar t --exclude=preinst"),
            Is.EqualTo("./\n./conffiles\n./control\n./md5sums\n"),
            "no shlibs, no trigger of ldconfig, and no script but the check of the processor");
        Assert.That(await RunAsync("dpkg-deb", "--field", deb), Does.Not.Match("Provides|Replaces"));
        string provides = await RunAsync("rpm", "-qp", "--provides", "--scripts", rpm);
        // The package itself requires config().
        Assert.That(provides, Does.Contain("config(quorum-managed-libquorum)").And.Not.Match("libquorum.so|ldconfig"));
        Assert.That(
            (await RunAsync("rpm", "-qpl", rpm) + await RunAsync("dpkg-deb", "--contents", deb)).Split('\n')
                .Where(static line => line.Contains(".so", StringComparison.Ordinal)),
            Has.Exactly(6).Items.And.All.Contain("/usr/lib/quorum-managed/libquorum.so"));
    }

    [Test]
    public async Task Library_comes_with_its_link_and_its_symbols([Values("deb", "rpm")] string format)
    {
        const string Look =
            """
            install >/dev/null
            node readlink /usr/lib/quorum-managed/libquorum.so
            node ls /usr/lib/debug/usr/lib/quorum-managed
            """;
        Assert.That(
            await OnNodeAsync(await StandInsAsync(), format, Look),
            Does.EndWith("libquorum.so.5\nlibquorum.so.5.dbg\n"));
    }

    [TestCase("quorum-managed", true)]
    [TestCase("quorum-gateway", false)]
    [TestCase("quorum-managed-libquorum", false)]
    public async Task Package_has_the_licences_of_the_code_in_its_program(string name, bool hasGlibc)
    {
        string packages = await StandInsAsync();
        string deb = Directory.GetFiles(packages, name + "_*.deb").Single();
        string rpm = Directory.GetFiles(packages, $"{name}-{Version}*.rpm").Single();
        string copyright = await RunAsync(
            "bash", "-c", $"dpkg-deb --fsys-tarfile {deb} | tar -xO ./usr/share/doc/{name}/copyright");
        Assert.That(copyright, Does.Contain("Quorum.Managed authors").And.Contain(".NET Foundation"));
        Assert.That(copyright, Does.Contain(RuntimeNotice).And.Not.Contain("TERMS AND CONDITIONS FOR COPYING"));
        Assert.That(copyright.Contains("common-licenses/LGPL-2.1", StringComparison.Ordinal), Is.EqualTo(hasGlibc));
        Assert.That(
            await RunAsync("dpkg-deb", "--field", deb, "Built-Using"),
            Does.Match(hasGlibc ? @"^glibc \(= 2\.\d+-.+\)$" : @"^\s*$"));
        Assert.That(
            await RunAsync("rpm", "-qp", "--queryformat", @"%{LICENSE}\n", rpm),
            Is.EqualTo(hasGlibc ? "MIT AND LGPL-2.1-or-later\n" : "MIT\n"));
        Assert.That(
            await RunAsync("rpm", "-qp", "--licensefiles", rpm), Is.EqualTo($"/usr/share/licenses/{name}/LICENSE\n"));
    }

    [Test]
    public async Task Program_without_licences_is_not_packaged()
    {
        string programs = Path.Combine(_folder, "bare");
        await RunAsync("install", "-D", "/bin/true", $"{programs}/{RuntimeInformation.RuntimeIdentifier}/quorum");
        await using NodeProcess process = NodeProcess.Start(
            [Path.Combine(Repository.Root, "deploy/packages.sh"), programs],
            [new("QUORUM_PROGRAMS", programs)]);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain("has no licences in it"));
        Assert.That(Directory.GetFiles(programs), Is.Empty);
    }

    // GitHub renames a file with a tilde, and its checksum is then not found.
    [Test]
    public async Task Prerelease_comes_before_its_release_and_its_files_have_no_tilde()
    {
        string packages = await StandInsAsync();
        Assert.That(Directory.GetFiles(packages).Select(Path.GetFileName), Has.All.Contain(Version));
        string deb = Directory.GetFiles(packages, "quorum-gateway*.deb").Single();
        Assert.That(await RunAsync("dpkg-deb", "--field", deb, "Version"), Is.EqualTo("9.8.7~rc.1\n"));
    }

    [Test]
    public async Task Packages_have_the_same_bytes_each_time_and_the_command_needs_no_other_package()
    {
        string first = await StandInsAsync();
        string second = await MakeAsync("second", "/bin/true", "/bin/true");
        Assert.That(Sums(first), Has.Length.EqualTo(6).And.EqualTo(Sums(second)));
        string deb = Directory.GetFiles(first, "quorum-managed_*.deb").Single();
        Assert.That((await RunAsync("dpkg-deb", "--field", deb, "Depends")).Trim(), Is.Empty);
    }

    [TestCase("lintian", "--allow-root --fail-on error", "*.deb")]
    [TestCase("rpmlint", "", "*.rpm")]
    public async Task Checker_of_the_format_finds_no_error(string program, string options, string files)
    {
        Requirement.Check(
            Corosync.IsInstalled(program) ? null : $"{program} is not installed", Assert.Ignore, Assert.Fail);
        string packages = await StandInsAsync();
        await using NodeProcess process = NodeProcess.Start(["bash", "-c", $"{program} {options} {packages}/{files}"]);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        string[] errors =
        [
            .. (result.Output + result.Error).Split('\n')
                .Where(static line => line.Contains("E: ", StringComparison.Ordinal))
                // /bin/true is neither static nor signed, and who releases signs.
                .Where(static line => !line.Contains("no-signature", StringComparison.Ordinal))
                // rpmlint takes the file with the symbols for a library.
                .Where(static line => !line.Contains("information /usr/lib/debug/", StringComparison.Ordinal)),
        ];
        Assert.That(errors, Is.Empty);
    }

    private static string[] Sums(string folder) =>
    [
        .. Directory.GetFiles(folder).Order(StringComparer.Ordinal).Select(static file =>
            $"{Path.GetFileName(file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];

    private static async Task<string> RunAsync(params string[] command)
    {
        await using NodeProcess process = NodeProcess.Start(command);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, $"{string.Join(' ', command)}: {result.Output}{result.Error}");
        return result.Output;
    }

    // Packages of stand-ins for the programs.
    private async Task<string> StandInsAsync() => _standIns ??= await MakeAsync("stand-ins", "/bin/true", "/bin/true");

    // The node has its own processes, because other tests run Pacemaker.
    private async Task<string> OnNodeAsync(string packages, string format, string script)
    {
        Requirement.Check(Rights.WhyNoNamespaces, Assert.Ignore, Assert.Fail);
        string mount = Directory.CreateDirectory(Path.Combine(_folder, "mount")).FullName;
        return await RunAsync(
            "unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child",
            "bash", "-c", Node + script, "node", mount, packages, format);
    }

    private async Task<string> MakeAsync(string name, string command, string gateway)
    {
        string target = Path.Combine(_folder, name);
        string programs = Directory.CreateDirectory(
            Path.Combine(_folder, name + "-programs", RuntimeInformation.RuntimeIdentifier)).FullName;
        File.Copy(command, Path.Combine(programs, "quorum"));
        File.Copy(gateway, Path.Combine(programs, "quorum-gateway"));
        // rpm finds what a library provides by this name.
        await RunAsync(
            "gcc", "-shared", "-g", "-Wl,-soname,libquorum.so.5,--no-as-needed", "-x", "c", "/dev/null", "-lc",
            "-o", Path.Combine(programs, "libquorum.so.5"));
        await RunAsync("bash", "-ec", AddNotices, Repository.Root, programs);
        await RunAsync(
            "env", $"QUORUM_PROGRAMS={Path.GetDirectoryName(programs)}", $"QuorumVersion={Version}",
            "bash", Path.Combine(Repository.Root, "deploy/packages.sh"), target);
        return target;
    }
}
