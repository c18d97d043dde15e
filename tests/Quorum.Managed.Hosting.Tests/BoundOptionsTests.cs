using System.Collections;
using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Ipc;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Options that .NET's own binder has filled are the same as those that are written in code.</summary>
public sealed class BoundOptionsTests
{
    private static readonly Type[] OneOfEachPackage =
    [
        typeof(QuorumMonitor), typeof(IpcAddress), typeof(QuorumSimulator), typeof(QuorumMonitorSettings),
        typeof(RequireQuorumOptions),
    ];

    private static IEnumerable<Type> Types => OneOfEachPackage.SelectMany(static type => type.Assembly.ExportedTypes)
        .Where(static type => IsOptions(type) || type.Name.EndsWith("Settings", StringComparison.Ordinal));

    [TestCaseSource(nameof(Types))]
    public void Each_key_gives_what_its_property_gives(Type type)
    {
        foreach ((string key, object written) in WithOneValue(type))
        {
            object bound = Read(key).Get(type)!;
            Assert.That(Describe(bound), Is.EqualTo(Describe(written)), key);

            // Records also compare what is not public, but they compare lists by reference.
            if (IsOptions(type) && !key.Contains(":0=", StringComparison.Ordinal))
            {
                Assert.That(bound, Is.EqualTo(written), key);
            }
        }
    }

    // The simulator's options decide nothing about a real cluster.
    [TestCase(typeof(QuorumMonitorOptions))]
    [TestCase(typeof(QuorumConnectionOptions))]
    [TestCase(typeof(CpgConnectionOptions))]
    [TestCase(typeof(RunWhileQuorateOptions))]
    [TestCase(typeof(LeaderElectionOptions))]
    [TestCase(typeof(RunWhileLeaderOptions))]
    [TestCase(typeof(RequireQuorumOptions))]
    [TestCase(typeof(QuorumMonitorSettings))]
    [TestCase(typeof(LeaderElectionSettings))]
    public void Key_that_is_null_keeps_its_default_or_is_refused(Type type)
    {
        // Connecting refuses the strategy None.
        IEnumerable<string> weakened =
            from property in type.GetProperties()
            where IsOption(property) && property.PropertyType.IsValueType && property.Name != nameof(WaitStrategy)
            let bound = ReadNull(property.Name).Get(type)!
            where Describe(bound) != Describe(Activator.CreateInstance(type)) && IsAccepted(bound)
            select property.Name;
        Assert.That(weakened, Is.Empty);
    }

    [Test]
    public void Key_of_the_work_that_is_null_or_empty_is_unset([Values("Grace", "Strict", "Restart")] string key)
    {
        Assert.That(ReadNull(key).Get<RunWhileQuorateOptions>(), Is.EqualTo(new RunWhileQuorateOptions()));
        Assert.That(Read(key + "=").Get<RunWhileQuorateOptions>(), Is.EqualTo(new RunWhileQuorateOptions()));
    }

    [Test]
    public void Key_that_is_null_keeps_what_the_program_has_set()
    {
        QuorumMonitorSettings settings = new() { Assurance = QuorumAssurance.Leased };
        ReadNull("Assurance").Bind(settings);
        Assert.That(settings.Assurance, Is.EqualTo(QuorumAssurance.Leased));
    }

    [TestCase(typeof(QuorumMonitorOptions))]
    [TestCase(typeof(QuorumConnectionOptions))]
    [TestCase(typeof(RunWhileQuorateOptions))]
    [TestCase(typeof(LeaderElectionOptions))]
    [TestCase(typeof(RunWhileLeaderOptions))]
    [TestCase(typeof(RequireQuorumOptions))]
    public void Text_has_each_option_and_no_property_of_the_binder(Type type)
    {
        string text = Activator.CreateInstance(type)!.ToString()!;
        Assert.That(text, Does.Not.Contain("Bound"));
        foreach (PropertyInfo option in type.GetProperties().Where(IsOption))
        {
            Assert.That(text, Does.Contain($" {option.Name} = "));
        }
    }

    [TestCaseSource(nameof(Types))]
    public void Json_has_no_property_of_the_binder(Type type) => Assert.That(
        JsonSerializerOptions.Default.GetTypeInfo(type).Properties
            .Where(static each => each.Get is not null).Select(static each => each.Name),
        Has.None.StartWith("Bound"));

    [Test]
    public void Binding_a_monitor_changes_no_other_options()
    {
        _ = Read("Connection:SharedMemoryDirectory=/other").Get<QuorumMonitorOptions>();
        Assert.That(new QuorumMonitorOptions().Connection, Is.EqualTo(new QuorumConnectionOptions()));
    }

    [Test]
    public void Strict_fits_the_grace_to_the_lease_unless_one_was_given_even_if_that_is_the_usual_one()
    {
        TimeSpan lease = TimeSpan.FromSeconds(2);
        RunWhileQuorateOptions unset = Read("Strict=true").Get<RunWhileQuorateOptions>()!;
        Assert.That(unset.GraceFor(lease), Is.LessThan(lease));
        Assert.That(unset.ToString(), Does.Contain("Grace = at most 00:00:10"));

        RunWhileQuorateOptions given = Read("Strict=true", "Grace=00:00:10").Get<RunWhileQuorateOptions>()!;
        Assert.That(given.GraceFor(lease), Is.EqualTo(TimeSpan.FromSeconds(10)));
        Assert.That(unset with { Grace = unset.Grace }, Is.EqualTo(given));
    }

    [TestCase("Strict=true")]
    [TestCase("Strict=false")]
    [TestCase("Strict=")]
    [TestCase("Restart=false")]
    [TestCase("Grace=00:00:01")]
    public void Code_of_the_manual_for_Native_AOT_gives_what_the_binder_gives(string key) =>
        Assert.That(Pages.SettingsPages.ReadEachKey(Read(key)), Is.EqualTo(Read(key).Get<RunWhileQuorateOptions>()));

    private static bool IsOptions(Type type) => type.Name.EndsWith("Options", StringComparison.Ordinal);

    // Settings are checked when they become options.
    private static bool IsAccepted(object bound)
    {
        const BindingFlags any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        try
        {
            object options = Call(bound, "ToOptions") ?? bound;
            _ = Call(options, "Validate");
            return true;
        }
        catch (TargetInvocationException e) when (e.InnerException is ArgumentException)
        {
            return false;
        }

        static object? Call(object target, string name) => target.GetType().GetMethod(name, any) is { } method
            ? method.Invoke(target, new object?[method.GetParameters().Length])
            : null;
    }

    private static bool IsOption(PropertyInfo property) =>
        property.CanWrite && !property.IsDefined(typeof(ConfigurationKeyNameAttribute));

    private static IConfigurationRoot ReadNull(string key) =>
        new ConfigurationBuilder().AddInMemoryCollection([new(key, null), new("Other", "1")]).Build();

    private static IConfigurationRoot Read(params string[] keys) =>
        new ConfigurationBuilder().AddCommandLine(keys).Build();

    private static string Describe(object? value) => value switch
    {
        IEnumerable list and not string => string.Join(',', list.Cast<object>()),
        not null when Types.Contains(value.GetType()) =>
            string.Join(' ', value.GetType().GetProperties().Select(each => Describe(each.GetValue(value)))),
        _ => $"{value}",
    };

    // For each property: a line of configuration, and the options with that value.
    private static IEnumerable<(string Key, object Options)> WithOneValue(Type type)
    {
        foreach (PropertyInfo property in type.GetProperties().Where(IsOption))
        {
            Type kind = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            IEnumerable<(string, object)> values = IsOptions(kind)
                ? WithOneValue(kind).Select(static inner => (":" + inner.Key, inner.Options))
                : ValuesOf(kind).Select(static value => ((value is Array ? ":0=" : "=") + Describe(value), value));
            foreach ((string key, object value) in values)
            {
                object options = Activator.CreateInstance(type)!;
                property.SetValue(options, value);
                yield return (property.Name + key, options);
            }
        }
    }

    // None for callbacks, clocks and other objects that no text can describe.
    private static IEnumerable<object> ValuesOf(Type type)
    {
        object[] values =
        [
            true, false, 65536, 7u, "text", TimeSpan.Zero, TimeSpan.FromSeconds(10), new[] { 110u },
            QuorumEndpoint.Path("/run/other"), IpcAddress.Abstract("other"), new[] { IpcAddress.Path("/run/other") },
        ];
        return type.IsEnum ? Enum.GetValues(type).Cast<object>()
            : type == typeof(object) ? []
            : values.Where(type.IsInstanceOfType);
    }
}
