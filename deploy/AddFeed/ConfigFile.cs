using System.Text;
using System.Xml;
using System.Xml.Linq;
using NuGet.Configuration;

namespace AddFeed;

// Adds to the nuget.config of a folder. NuGet's own writer would change the file's line ends, and could choose the file
// of a parent folder or of the user.
internal sealed class ConfigFile
{
    // The spellings that NuGet reads on Linux, in its order. Windows and macOS find a file by any spelling.
    private static readonly string[] Names = ["nuget.config", "NuGet.config", "NuGet.Config"];

    private readonly XDocument _document;
    private readonly XmlWriterSettings _format;

    public ConfigFile(string folder)
    {
        string[] files = Directory.GetFiles(folder);
        string? existing = Names.Select(name => Path.Combine(folder, name)).FirstOrDefault(files.Contains);
        if (existing is null && files.FirstOrDefault(HasItsName) is { } unread)
        {
            // A second file would take the place of this one in a clone on Windows or macOS.
            throw new NuGetConfigurationException(
                $"NuGet on Linux does not read {unread}. Rename it to nuget.config, and run this again. "
                + "Nothing was changed.");
        }

        Location = existing ?? Path.Combine(folder, "nuget.config");
        byte[] bytes = existing is null ? [.. "<configuration>\n</configuration>\n"u8] : File.ReadAllBytes(existing);
        using MemoryStream content = new(bytes);
        _document = XDocument.Load(content, LoadOptions.PreserveWhitespace);
        _format = new()
        {
            Encoding = new UTF8Encoding(bytes.StartsWith(Encoding.UTF8.Preamble)),
            NewLineChars = bytes.Contains((byte)'\r') ? "\r\n" : "\n",
            OmitXmlDeclaration = _document.Declaration is null,
        };
    }

    public string Location { get; }

    public static bool HasItsName(string path) => Same(Path.GetFileName(path), "nuget.config");

    public XElement Section(string name) => _document.Root!.Element(name) ?? Append(_document.Root, new XElement(name));

    public void AddSource(string key, string path)
    {
        XElement source = FindOrAdd(Section("packageSources"), "add", "key", key);
        string location = (string?)source.Attribute("value") ?? path;
        string folder = Path.GetDirectoryName(Location)!;
        string relative = Path.GetRelativePath(folder, Path.Combine(folder, location.Replace('\\', '/')));
        if (Path.TrimEndingDirectorySeparator(relative) != path)
        {
            throw new NuGetConfigurationException(
                $"{Location} has another feed named {key}. Rename it, and run this again. Nothing was changed.");
        }

        source.SetAttributeValue("value", path);
    }

    public void Map(string key, IEnumerable<string> patterns)
    {
        XElement source = FindOrAdd(Section("packageSourceMapping"), "packageSource", "key", key);
        foreach (string pattern in patterns)
        {
            _ = FindOrAdd(source, "package", "pattern", pattern);
        }
    }

    // On a line of its own, indented as the rest of the file is.
    public T Append<T>(XElement parent, T child)
        where T : XNode
    {
        XText? firstIndent = _document.Root!.Elements().FirstOrDefault()?.PreviousNode as XText;
        string step = firstIndent?.Value.Split('\n')[^1] ?? "  ";
        string margin = "\n" + string.Concat(parent.Ancestors().Select(_ => step));
        (parent.LastNode as XText)?.Remove();
        parent.Add(margin + step, child, margin);
        return child;
    }

    public void Save()
    {
        using XmlWriter writer = XmlWriter.Create(Location, _format);
        _document.Save(writer);
    }

    private static bool Same(string? one, string other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    // NuGet ignores what stands before a <clear />.
    private XElement FindOrAdd(XElement parent, string name, string attribute, string value) =>
        parent.Elements(name).FirstOrDefault(
            each => Same((string?)each.Attribute(attribute), value) && !each.ElementsAfterSelf("clear").Any())
        ?? Append(parent, new XElement(name, new XAttribute(attribute, value)));
}
