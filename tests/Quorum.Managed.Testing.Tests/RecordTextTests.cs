using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing.Tests;

/// <summary>The text of a public record shows what its lists hold, and not the names of their types.</summary>
public sealed class RecordTextTests
{
    // These have a short text of their own, which is no list of their properties.
    private static readonly Type[] Summaries = [typeof(QuorumEndpoint), typeof(QuorumSnapshot), typeof(SimulatedView)];

    private static IEnumerable<Type> RecordsWithLists =>
        new[] { typeof(NodeId), typeof(IpcAddress), typeof(QuorumMonitor), typeof(QuorumSimulator) }
            .SelectMany(static type => type.Assembly.GetExportedTypes())
            .Where(static type =>
                type.GetMethod("PrintMembers", BindingFlags.NonPublic | BindingFlags.Instance) is not null)
            .Where(static type => !type.IsAbstract && type.GetProperties().Any(IsList))
            .Except(Summaries);

    [TestCaseSource(nameof(RecordsWithLists))]
    public void Record_names_each_property_and_no_type_of_a_list(Type type)
    {
        object record = RuntimeHelpers.GetUninitializedObject(type);
        for (Type? owner = type; owner is not null; owner = owner.BaseType)
        {
            foreach (FieldInfo field in owner.GetFields(BindingFlags.NonPublic | BindingFlags.Instance)
                .Where(static field => field.FieldType is { IsInterface: true, GenericTypeArguments.Length: 1 }))
            {
                field.SetValue(record, Array.CreateInstance(field.FieldType.GenericTypeArguments[0], 0));
            }
        }

        string text = record.ToString()!;
        Assert.That(text, Does.Not.Match(@"\w\[\]|`|System\.|Bound"));
        Assert.That(
            type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Select(static property => property.Name)
                .Where(static name => !name.StartsWith("Bound", StringComparison.Ordinal))
                .Where(name => !text.Contains($" {name} = ", StringComparison.Ordinal)),
            Is.Empty);
    }

    [Test]
    public void Change_of_votequorum_shows_its_nodes()
    {
        VoteQuorumNode node = default(VoteQuorumNode) with { Id = new NodeId(7) };
        Assert.That(
            new VoteQuorumChanged(1, true, [node, node]).ToString(),
            Is.EqualTo($"VoteQuorumChanged {{ Context = 1, Quorate = True, Nodes = [{node}, {node}] }}"));
    }

    private static bool IsList(PropertyInfo property) => property.PropertyType == typeof(ReadOnlyMemory<byte>)
        || (property.PropertyType.IsInterface && property.PropertyType.IsAssignableTo(typeof(IEnumerable)));
}
