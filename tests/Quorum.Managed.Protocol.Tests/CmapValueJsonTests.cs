using System.Text.Json;

namespace Quorum.Managed.Protocol.Tests;

/// <summary>A value comes back from JSON as it was, or reading it fails.</summary>
public sealed class CmapValueJsonTests
{
    [TestCase(CmapValueType.None, "")]
    [TestCase(CmapValueType.I8, "80")]
    [TestCase(CmapValueType.U8, "FF")]
    [TestCase(CmapValueType.I16, "8080")]
    [TestCase(CmapValueType.U16, "FFFF")]
    [TestCase(CmapValueType.I32, "80000080")]
    [TestCase(CmapValueType.U32, "FFFFFFFF")]
    [TestCase(CmapValueType.I64, "8000000000000080")]
    [TestCase(CmapValueType.U64, "FFFFFFFFFFFFFFFF")]
    [TestCase(CmapValueType.F32, "3DCCCC3D")]
    [TestCase(CmapValueType.F64, "3F9999999999993F")]
    [TestCase(CmapValueType.Text, "")]
    [TestCase(CmapValueType.Text, "22C3A40A")]
    [TestCase(CmapValueType.Binary, "00FF00")]
    [TestCase((CmapValueType)77, "0102")]
    public void Value_comes_back_equal(CmapValueType type, string bytes)
    {
        CmapValue value = CmapValue.FromBytes(type, Convert.FromHexString(bytes));

        foreach (JsonSerializerOptions options in new[] { JsonSerializerOptions.Default, JsonSerializerOptions.Web })
        {
            string json = JsonSerializer.Serialize(value, options);
            Assert.That(JsonSerializer.Deserialize<CmapValue>(json, options), Is.EqualTo(value), json);
        }
    }

    [TestCase("""{"Type":11}""")]
    [TestCase("""{"Type":2,"Text":"256"}""")]
    [TestCase("""{"Type":6,"Text":"many"}""")]
    [TestCase("""{"Type":12,"Text":"F"}""")]
    public void Json_without_a_value_of_its_type_is_refused(string json) =>
        Assert.That(() => JsonSerializer.Deserialize<CmapValue>(json), Throws.InstanceOf<ArgumentException>());
}
