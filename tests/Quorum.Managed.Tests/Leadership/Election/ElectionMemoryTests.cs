using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

[UnsupportedOSPlatform("windows")]
public sealed class ElectionMemoryTests
{
    private static readonly Moment Now = new(TimeSpan.TicksPerHour);

    private static readonly DateTimeOffset Today = DateTimeOffset.UnixEpoch.AddYears(56);
    private static readonly long Long = Today.AddYears(50).ToUnixTimeMilliseconds();

    private string _directory = null!;

    private string FilePath => Path.Combine(_directory, "quorum_managed.election.billing");

    [SetUp]
    public void SetUp() => _directory = Directory.CreateTempSubdirectory().FullName;

    [TearDown]
    public void TearDown() => Directory.Delete(_directory, recursive: true);

    [Test]
    public void Next_process_knows_the_highest_token()
    {
        ElectionClock clock = ElectionClock.Begin(DateTimeOffset.UnixEpoch.AddYears(56), Now);
        clock.HearToken(clock.Read(Now) + 1000, Now);
        using (ElectionMemory memory = ElectionMemory.Open(_directory, "billing"))
        {
            memory.Keep(clock);
        }

        using ElectionMemory next = ElectionMemory.Open(_directory, "billing");
        Assert.That(next.Problem, Is.Null);
        Assert.That(next.Recall(DateTimeOffset.UnixEpoch, Now).HighestToken, Is.EqualTo(clock.HighestToken));
    }

    [Test]
    public void File_has_one_record_however_often_it_is_written()
    {
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        for (long token = Long; token <= Long + 3; token++)
        {
            memory.Keep(ElectionClock.Continue(token, token, Today, Now));
        }

        Assert.That(File.ReadAllText(FilePath), Is.EqualTo(Content(Long + 3)));
    }

    // .NET 11 ignores the offset of a descriptor that has O_NONBLOCK. This finds that flag on every runtime.
    [Test]
    public void File_is_not_left_in_nonblocking_mode()
    {
        const int nonBlocking = 0x800;
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        string flags = File.ReadLines($"/proc/self/fdinfo/{Descriptor()}")
            .Single(static line => line.StartsWith("flags:", StringComparison.Ordinal));
        Assert.That(Convert.ToInt32(flags["flags:".Length..].Trim(), 8) & nonBlocking, Is.Zero);
    }

    // A stored file can hold many records, and the highest numbers can be in any of them.
    [Test]
    public void File_with_many_records_gives_the_highest_and_gets_one_again(
        [Values(0, 1, 390, 391, 4999)] int highest, [Values("", "hole", "cut short")] string before)
    {
        long low = Today.ToUnixTimeMilliseconds();
        string[] records = [.. Enumerable.Range(0, 5000).Select(index => Content(low + index))];
        records[highest] = before switch
        {
            "hole" => new string('\0', 42 * 1000),
            "cut short" => Content(low)[..22],
            _ => "",
        } + Content(low, Long);
        records[2000] = Content(Long + 7, low);
        File.WriteAllText(FilePath, string.Concat(records) + Content(low)[..30]);

        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");

        ElectionClock clock = memory.Recall(Today, Now);
        Assert.That((clock.AtStart, clock.HighestToken), Is.EqualTo((Long + 7, Long)));
        Assert.That(File.ReadAllText(FilePath), Is.EqualTo(Content(Long + 7, Long)));
    }

    [Test]
    public void Process_goes_on_where_no_file_can_be_made()
    {
        using ElectionMemory memory = ElectionMemory.Open("/proc", "billing");
        memory.Keep(ElectionClock.Begin(Today, Now));
        Assert.That(memory.Problem?.Message, Does.Contain("cannot be created"));
    }

    // Two processes of a node write in turn, and each knows more in one respect.
    [Test]
    public void File_keeps_the_latest_clock_and_the_highest_token_of_all_writers([Values] bool isClockFirst)
    {
        ElectionClock later = ElectionClock.Begin(Today.AddDays(1), Now);
        ElectionClock elected = ElectionClock.Begin(Today, Now);
        elected.HearToken(elected.Read(Now), Now);
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        memory.Keep(isClockFirst ? later : elected);
        memory.Keep(isClockFirst ? elected : later);
        ElectionClock next = memory.Recall(Today, Now);
        Assert.That((next.AtStart, next.HighestToken), Is.EqualTo((later.AtStart, elected.HighestToken)));
    }

    [Test]
    public void Clock_is_above_the_highest_token_even_if_the_file_has_an_earlier_clock() =>
        Assert.That(ElectionClock.Continue(1, Long, Today, Now).Read(Now), Is.EqualTo(Long + 1));

    // Every user can make a file of this name in /dev/shm. The numbers in it decide the next token.
    [TestCase("link")]
    [TestCase("pipe")]
    [TestCase("directory")]
    [TestCase("writable by others")]
    [TestCase("writable by its group")]
    [TestCase("of another user")]
    public void Process_goes_on_without_a_file_that_others_may_have_made(string what)
    {
        string other = Path.Combine(_directory, "other");
        File.WriteAllText(other, Content(Long));
        switch (what)
        {
            case "link":
                File.CreateSymbolicLink(FilePath, other);
                break;
            case "pipe":
                using (Process mkfifo = Process.Start("mkfifo", [FilePath]))
                {
                    mkfifo.WaitForExit();
                }

                break;
            case "directory":
                Directory.CreateDirectory(FilePath);
                break;
            case "of another user":
                Requirement.Check(Rights.WhyNoOtherUser, Assert.Ignore, Assert.Fail);
                File.Copy(other, FilePath);
                OtherUser.ChangeOwner(FilePath, 65534, 65534);
                break;
            default:
                File.Copy(other, FilePath);
                OtherUser.ChangeMode(FilePath, what == "writable by others" ? 0b110_100_110u : 0b110_110_100u);
                break;
        }

        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        ElectionClock clock = memory.Recall(Today, Now);
        clock.HearToken(clock.Read(Now), Now);
        memory.Keep(clock);

        Assert.That(memory.Problem!.Message, Does.Contain(FilePath));
        Assert.That(clock.HighestToken, Is.LessThan(Long));
        Assert.That(File.ReadAllText(other), Is.EqualTo(Content(Long)));
    }

    // No higher tokens would be left.
    [Test]
    public void Numbers_at_the_end_of_all_tokens_do_not_count()
    {
        File.WriteAllText(FilePath, Content(long.MaxValue - 1));
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        ElectionClock clock = memory.Recall(Today, Now);
        clock.HearToken(long.MaxValue - 1, Now);
        clock.Hear(long.MaxValue - 1, Now);
        Assert.That(clock.Read(Now), Is.EqualTo(Today.ToUnixTimeMilliseconds()));
    }

    [TestCase(long.MaxValue - 1, 1)]
    [TestCase(1, long.MaxValue - 1)]
    public void One_number_at_the_end_of_all_tokens_voids_both(long atStart, long highestToken) => Assert.That(
        ElectionClock.Continue(atStart, highestToken, Today, Now).Read(Now),
        Is.EqualTo(Today.ToUnixTimeMilliseconds()));

    // A stored clock can be far ahead: a clock was set wrong once, or a store had seen the ticks of .NET.
    [TestCase(4_000_000_000_000)]
    [TestCase(639_336_075_808_377_575)]
    [TestCase(1_800_000_000_000_000_000, Description = "nanoseconds since 1970")]
    public void Clock_continues_above_a_fencing_token_of_another_scheme(long token)
    {
        ElectionClock other = ElectionClock.Begin(Today, Now);
        other.HearToken(token, Now);
        File.WriteAllText(FilePath, Content(token));
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        Assert.That(memory.Recall(Today, Now).Read(Now), Is.GreaterThan(token));
        Assert.That(other.Read(Now), Is.GreaterThan(token));
    }

    // Whoever comes second finds no file, and cannot create it either.
    [Test]
    public async Task Processes_that_start_at_the_same_time_share_the_file()
    {
        const int rounds = 500;
        using Barrier start = new(2);
        for (int i = 0; i < rounds; i++)
        {
            string name = $"billing{i}";
            await Assert.DoesNotThrowAsync(() => Wait.ForAsync(Task.WhenAll(Task.Run(Open), Task.Run(Open))));

            void Open()
            {
                _ = start.SignalAndWait(Wait.Bound);
                ElectionMemory.Open(_directory, name).Dispose();
            }
        }
    }

    [Test]
    public void File_of_zeros_does_not_set_the_clock_back()
    {
        File.WriteAllText(FilePath, Content(0));
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        Assert.That(memory.Recall(Today, Now).Read(Now), Is.EqualTo(Today.ToUnixTimeMilliseconds()));
    }

    [Test]
    public void File_is_not_written_by_a_process_that_knows_nothing_new()
    {
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        memory.Keep(ElectionClock.Begin(Today, Now));
        File.SetLastWriteTimeUtc(FilePath, DateTime.UnixEpoch);
        memory.Keep(ElectionClock.Begin(Today, Now));
        Assert.That(File.GetLastWriteTimeUtc(FilePath), Is.EqualTo(DateTime.UnixEpoch));
    }

    // The mask belongs to the whole process.
    [Test]
    [NonParallelizable]
    public void Process_trusts_its_own_file_whatever_its_umask_is()
    {
        uint before = SetMask(0);
        try
        {
            using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
            Assert.That(memory.Problem, Is.Null);
        }
        finally
        {
            _ = SetMask(before);
        }
    }

    // The file's descriptor is turned into one of /dev/full.
    [Test]
    public void Write_that_fails_is_a_problem_and_no_error()
    {
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        using SafeHandle full = File.OpenHandle("/dev/full", FileMode.Open, FileAccess.ReadWrite);
        int descriptor = Descriptor();
        Assert.That(Duplicate((int)full.DangerousGetHandle(), descriptor), Is.EqualTo(descriptor));

        memory.Keep(ElectionClock.Begin(Today, Now));
        Assert.That(memory.Problem?.Message, Does.Contain("cannot be written").And.Contain("Free some space"));
    }

    private int Descriptor() => int.Parse(
        Path.GetFileName(Directory.GetFileSystemEntries("/proc/self/fd").Single(
            one => new FileInfo(one).LinkTarget == FilePath)),
        CultureInfo.InvariantCulture);

    [DllImport("libc", EntryPoint = "umask")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern uint SetMask(uint mask);

    private static string Content(long token) => Content(token, token);

    private static string Content(long atStart, long token) =>
        string.Create(CultureInfo.InvariantCulture, $" {atStart:D20} {token:D20}");

    [DllImport("libc", EntryPoint = "dup2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Duplicate(int descriptor, int replaced);
}
