using System.Collections.Concurrent;
using System.IO.Compression;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>Stands for the public feed, on the loopback. It has the package Public.Lib, and records requests.</summary>
internal sealed class PublicFeed : IAsyncDisposable
{
    private readonly WebApplication _server;

    public PublicFeed()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(context =>
        {
            Requests.Enqueue(context.Request.Path + context.Request.QueryString);
            return Answer(context.Request.Path).ExecuteAsync(context);
        });
    }

    public ConcurrentQueue<string> Requests { get; } = new();

    public string Address => _server.Urls.First();

    /// <summary>A package of version 1.0.0 without files.</summary>
    public static byte[] Package(string id)
    {
        using MemoryStream bytes = new();
        using (ZipArchive package = new(bytes, ZipArchiveMode.Create))
        {
            using StreamWriter nuspec = new(package.CreateEntry(id + ".nuspec").Open());
            nuspec.Write($"<package><metadata><id>{id}</id><version>1.0.0</version></metadata></package>");
        }

        return bytes.ToArray();
    }

    public Task StartAsync() => _server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private IResult Answer(string path) => path switch
    {
        "/index.json" => Results.Text(
            $$"""
            { "version": "3.0.0", "resources": [
                { "@id": "{{Address}}/files/", "@type": "PackageBaseAddress/3.0.0" },
                { "@id": "{{Address}}/facts/", "@type": "RegistrationsBaseUrl/3.6.0" } ] }
            """),
        "/files/public.lib/index.json" => Results.Text("""{ "versions": ["1.0.0"] }"""),
        "/files/public.lib/1.0.0/public.lib.1.0.0.nupkg" => Results.Bytes(Package("Public.Lib")),

        // A source of advisories, with one for a package that each of our libraries is built with.
        "/audit.json" => Results.Text(
            $$"""
            { "version": "3.0.0", "resources": [{ "@id": "{{Address}}/lists", "@type": "VulnerabilityInfo/6.7.0" }] }
            """),
        "/lists" => Results.Text(
            $$"""[{ "@name": "base", "@id": "{{Address}}/advisories", "@updated": "2026-01-01T00:00:00Z" }]"""),
        "/advisories" => Results.Text(
            """{ "meziantou.analyzer": [{ "url": "https://example.org/", "severity": 0, "versions": "1.0.0" }] }"""),
        _ => Results.NotFound(),
    };
}
