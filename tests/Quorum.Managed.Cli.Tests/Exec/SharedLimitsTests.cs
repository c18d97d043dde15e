namespace Quorum.Managed.Cli.Tests;

// A folder stands in for /proc/self, and its subfolders v1 and v2 for the mounts of control groups.
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class SharedLimitsTests
{
    private readonly string _folder = Directory.CreateTempSubdirectory("quorum limits ").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase("/a.slice/b.service", "/", "v2/a.slice/b.service/memory.high", "1048576")]
    [TestCase("/a.slice/b.service", "/", "v2/a.slice/memory.high", "0")]
    [TestCase("/a.slice/b.service", "/", "v2/a.slice/cpu.max", "50000 100000")]
    [TestCase("/a.slice/b.service", "/", "v1/a.slice/cpu.cfs_quota_us", "50000")]
    [TestCase("/", "/", "v2/cpu.max", "50000 100000", Description = "a cgroup namespace")]
    [TestCase("/docker/1", "/docker/1", "v1/cpu.cfs_quota_us", "50000", Description = "a container without one")]
    [TestCase(@"/a\x2db:c/d", @"/a\134x2db:c", "v2/d/memory.high", "4096")]
    public void Limit_of_the_own_group_or_an_ancestor_is_named(string own, string root, string file, string limit)
    {
        Write(file, limit);
        Assert.That(Warnings(own, root), Has.Exactly(1).Items.And.One.Contain($"({_folder}/{file})"));
    }

    [TestCase("/a", "/", "v2/a/memory.high", "max")]
    [TestCase("/a", "/", "v2/a/cpu.max", "max 100000")]
    [TestCase("/a", "/", "v1/a/cpu.cfs_quota_us", "-1")]
    [TestCase("/a", "/", "v2/a/memory.max", "1048576")]
    [TestCase("/a", "/", "v2/b/memory.high", "1048576")]
    [TestCase("/a", "/", "v2/a/program/cpu.max", "50000 100000")]
    [TestCase("/ab", "/a", "v2/memory.high", "1048576", Description = "the mount of another group")]
    [TestCase("/../b", "/", "v2/memory.high", "1048576", Description = "a process outside its cgroup namespace")]
    public void Other_settings_and_other_groups_get_no_warning(string own, string root, string file, string limit)
    {
        Write(file, limit);
        Assert.That(Warnings(own, root), Is.Empty);
    }

    [Test]
    public void Limits_on_several_levels_get_one_warning()
    {
        Write("v2/a/memory.high", "4096");
        Write("v2/a/b/memory.high", "4096");
        Assert.That(Warnings("/a/b", "/"), Has.Exactly(1).Items);
    }

    [Test]
    public void Missing_proc_gets_no_warning() => Assert.That(SharedLimits.Read(_folder).Warnings(), Is.Empty);

    private string[] Warnings(string own, string root)
    {
        string point = _folder.Replace(" ", @"\040", StringComparison.Ordinal);
        Write("cgroup", $"3:cpuset:/other\n2:cpu,cpuacct:{own}\n1:name=systemd:/other\n0::{own}");
        Write("mountinfo", $"""
            36 27 0:32 / / rw,relatime - ext4 /dev/vda rw
            37 36 0:33 {root} {point}/v1 ro,nosuid shared:9 master:2 - cgroup cgroup rw,cpu,cpuacct
            38 36 0:34 {root} {point}/v2 ro,nosuid - cgroup2 cgroup2 rw,nsdelegate
            """);
        return [.. SharedLimits.Read(_folder).Warnings()];
    }

    private void Write(string file, string text)
    {
        string path = Path.Combine(_folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }
}
