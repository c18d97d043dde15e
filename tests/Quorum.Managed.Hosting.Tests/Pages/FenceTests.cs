using System.Globalization;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// The SQL lines of docs/fencing-tokens.md that keep late writers out, run by the database's own client. Users trust their data
/// to them. Our checks may lack MariaDB only where MySQL, which conflicts with it, is installed.
/// </summary>
[TestFixture("sqlite")]
[TestFixture("postgresql")]
[TestFixture("mariadb")]
public sealed partial class FenceTests(string database)
{
    private const string Tables =
        """
        CREATE TABLE fence (token BIGINT NOT NULL);
        INSERT INTO fence VALUES (0);
        CREATE TABLE work (writer BIGINT);
        """;

    // SIGSTOP.
    private const int Stop = 19;

    // Neither takes root for its user. The servers listen on a socket in the folder only.
    private const string Postgres =
        """
        as=; [ "$(id -u)" != 0 ] || as='setpriv --reuid nobody --regid nogroup --clear-groups'
        chmod 755 . && mkdir data run && { [ -z "$as" ] || chown nobody data run; }
        $as "$0initdb" -D "$PWD/data" -A trust -U fence --no-locale >&2 || exit
        (until psql -h "$PWD/run" -U fence -d postgres -c 'SELECT 1' 2>/dev/null >&2; do sleep 0.1; done; touch ready) &
        exec $as "$0postgres" -D "$PWD/data" -k "$PWD/run" -c listen_addresses= -c fsync=off
        """;

    private const string MariaDb =
        """
        as=; [ "$(id -u)" != 0 ] || as=--user=nobody
        chmod 755 . && mkdir data run && { [ -z "$as" ] || chown nobody data run; }
        mariadb-install-db --no-defaults $as --datadir="$PWD/data" --auth-root-authentication-method=normal >&2 || exit
        (until mariadb --no-defaults -uroot -S run/socket -e 'CREATE DATABASE fence' 2>/dev/null; do sleep 0.1; done
            touch ready) &
        exec mariadbd --no-defaults $as --datadir="$PWD/data" --socket="$PWD/run/socket" --skip-networking
        """;

    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs/fencing-tokens.md"));

    // Debian and Ubuntu keep PostgreSQL's server out of the PATH. Elsewhere this is empty.
    private static readonly string PostgresPrefix =
        (Directory.Exists("/usr/lib/postgresql") ? Directory.GetDirectories("/usr/lib/postgresql") : [])
        .Select(static version => version + "/bin/")
        .FirstOrDefault(static folder => File.Exists(folder + "initdb"), "");

    private string _folder = null!;
    private NodeProcess? _server;

    [OneTimeSetUp]
    public async Task StartServerAsync()
    {
        string[] programs = database switch
        {
            "sqlite" => ["sqlite3"],
            "postgresql" => [PostgresPrefix + "initdb", PostgresPrefix + "postgres", "psql"],
            _ => ["mariadb-install-db", "mariadbd", "mariadb"],
        };
        string[] missing = [.. programs.Where(static program => !Corosync.IsInstalled(program))];
        if (missing.Length > 0)
        {
            string reason = $"not installed: {string.Join(", ", missing)}";
            bool isOptional = database == "mariadb" && Array.Exists(["mysql", "mysqld"], Corosync.IsInstalled);
            Requirement.Check(reason, Assert.Ignore, isOptional ? Assert.Ignore : Assert.Fail);
        }

        _folder = Directory.CreateTempSubdirectory("quorum-fence-").FullName;
        if (database != "sqlite")
        {
            _server = Start("sh", "-c", database == "postgresql" ? Postgres : MariaDb, PostgresPrefix);
            await Wait.UntilAsync(
                () => _server.HasExited || File.Exists(Path.Combine(_folder, "ready")), "the server", Wait.Bound);
            Assert.That(_server.HasExited, Is.False, _server.Error);
        }
    }

    [OneTimeTearDown]
    public async Task StopServerAsync()
    {
        if (_server is not null)
        {
            _server.Signal(NodeProcess.Terminate);
            await _server.WaitAsync(Wait.Bound);
            await _server.DisposeAsync();
        }

        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [SetUp]
    public async Task CreateTablesAsync()
    {
        await using NodeProcess client = Connect();
        await client.WriteLineAsync("DROP TABLE IF EXISTS fence; DROP TABLE IF EXISTS work;");
        await client.WriteLineAsync(Tables);
        Assert.That(await AskAsync(client, "SELECT COUNT(*) FROM fence;"), Is.EqualTo("1"));
    }

    [Test]
    public async Task Writer_goes_on_with_its_token_and_learns_of_a_newer_one()
    {
        await using NodeProcess old = Connect();
        await using NodeProcess other = Connect();
        Assert.That(await WriteAsync(old, 5), Is.EqualTo("5"));
        Assert.That(await WriteAsync(old, 5), Is.EqualTo("5"));
        Assert.That(await WriteAsync(other, 7), Is.EqualTo("7"));
        Assert.That(await WriteAsync(old, 5), Is.EqualTo("7"));
        Assert.That(await WriteAsync(other, 7), Is.EqualTo("7"));
    }

    // Otherwise the old writer's last transaction could be committed among those of the new side. Its token is in the
    // table already: a database that sees no row to change must lock it all the same.
    [Test]
    public async Task New_side_begins_after_the_transaction_that_is_under_way()
    {
        await using NodeProcess old = Connect();
        await using NodeProcess other = Connect();
        await WriteAsync(old, 5);
        Assert.That(await AskAsync(old, Begin + Lines(5)), Is.EqualTo("5"));
        await other.WriteLineAsync(Begin + Lines(7) + "SELECT COUNT(*) FROM work;");
        await old.WriteLineAsync("INSERT INTO work VALUES (5); COMMIT;");
        Assert.That(await other.ReadLineAsync(Wait.Bound), Is.EqualTo("7"), other.Error);
        Assert.That(await other.ReadLineAsync(Wait.Bound), Is.EqualTo("2"), other.Error);
    }

    [Test]
    public async Task Writer_that_hangs_in_its_transaction_loses_it_within_the_limit()
    {
        if (database == "sqlite")
        {
            Assert.Pass("SQLite has no such limit, as the page says.");
        }

        await using NodeProcess old = Connect();
        await using NodeProcess other = Connect();
        await old.WriteLineAsync(ShortLimit());
        Assert.That(await AskAsync(old, Begin + Lines(5) + "INSERT INTO work VALUES (5);"), Is.EqualTo("5"));
        old.Signal(Stop);
        Assert.That(await AskAsync(other, Begin + Lines(7)), Is.EqualTo("7"));
        Assert.That(await AskAsync(other, "SELECT COUNT(*) FROM work;"), Is.EqualTo("0"));
    }

    private string Begin => database == "mariadb" ? "START TRANSACTION;\n" : "BEGIN;\n";

    private NodeProcess Connect() => database switch
    {
        "sqlite" => Start("stdbuf", "-oL", "sqlite3", "-cmd", ".timeout 120000", "database"),
        "postgresql" => Start("psql", "-XqAt", "-h", $"{_folder}/run", "-U", "fence", "postgres"),
        _ => Start(
            "mariadb", "--no-defaults", "-uroot", "-S", "run/socket", "-N", "-B", "--unbuffered", "--force", "fence"),
    };

    private NodeProcess Start(params string[] command) =>
        NodeProcess.Start(["env", "-C", _folder, .. command]);

    // One transaction as the page tells it. Returns the token that the database has.
    private async Task<string?> WriteAsync(NodeProcess client, int token)
    {
        string? answer = await AskAsync(client, Begin + Lines(token));
        bool mayWrite = answer == token.ToString(CultureInfo.InvariantCulture);
        await client.WriteLineAsync(mayWrite ? $"INSERT INTO work VALUES ({token}); COMMIT;" : "ROLLBACK;");
        return answer;
    }

    private static async Task<string?> AskAsync(NodeProcess client, string lines)
    {
        await client.WriteLineAsync(lines);
        return await client.ReadLineAsync(Wait.Bound);
    }

    private static string Lines(int token) => SqlBlock().Match(Page).Groups["sql"].Value
        .Replace("@token", token.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

    // The page's limit, cut down to a second. For PostgreSQL, the page links to the settings of a role.
    private string ShortLimit() => database == "postgresql"
        ? File.ReadLines(Path.Combine(Repository.Root, "docs/recipes.md"))
            .Single(static line => line.StartsWith("ALTER ROLE billing SET idle_in", StringComparison.Ordinal))
            .Replace("ALTER ROLE billing ", "", StringComparison.Ordinal)
            .Replace("1min", "1s", StringComparison.Ordinal)
        : Limits().Matches(Page)
            .First(row => row.Groups["name"].Value.Equals(database, StringComparison.OrdinalIgnoreCase))
            .Groups["line"].Value.Replace("60", "1", StringComparison.Ordinal) + ";";

    [GeneratedRegex("```sql\n(?<sql>UPDATE fence .*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex SqlBlock();

    [GeneratedRegex(
        @"^\| (?<name>\w+) \| `(?<line>SET [^`]+)` \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Limits();
}
