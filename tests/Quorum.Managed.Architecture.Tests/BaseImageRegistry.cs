using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Architecture.Tests;

// A registry on the loopback interface. Under every name it has the same image: one layer, with the environment of
// .NET's own images. The SDK takes a base image only from a registry, and the tests reach none.
internal static class BaseImageRegistry
{
    private const string Kind = "application/vnd.oci.image.";

    public static async Task<WebApplication> StartAsync(byte[] tar, string path)
    {
        string processor = RuntimeInformation.OSArchitecture is System.Runtime.InteropServices.Architecture.Arm64
            ? "arm64"
            : "amd64";
        byte[] config = Encoding.UTF8.GetBytes(
            $$"""
            {
              "architecture": "{{processor}}", "os": "linux", "history": [{}],
              "config": { "Env": ["APP_UID=1654", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1", "PATH={{path}}"] },
              "rootfs": { "type": "layers", "diff_ids": ["{{DigestOf(tar)}}"] }
            }
            """);
        byte[] manifest = Encoding.UTF8.GetBytes(
            $$"""
            {
              "schemaVersion": 2, "mediaType": "{{Kind}}manifest.v1+json",
              "config": {{Describe("config.v1+json", config)}}, "layers": [{{Describe("layer.v1.tar", tar)}}]
            }
            """);

        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        WebApplication registry = builder.Build();
        registry.Urls.Add("http://127.0.0.1:0");
        registry.MapGet("/v2/{name}/manifests/{tag}", (HttpResponse response) =>
        {
            response.Headers["Docker-Content-Digest"] = DigestOf(manifest);
            return Results.Bytes(manifest, Kind + "manifest.v1+json");
        });
        registry.MapGet("/v2/{name}/blobs/" + DigestOf(config), () => Results.Bytes(config));
        registry.MapGet("/v2/{name}/blobs/" + DigestOf(tar), () => Results.Bytes(tar));
        await registry.StartAsync();
        return registry;
    }

    private static string Describe(string kind, byte[] content) =>
        $$"""{ "mediaType": "{{Kind}}{{kind}}", "digest": "{{DigestOf(content)}}", "size": {{content.Length}} }""";

    private static string DigestOf(byte[] content) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(content));
}
