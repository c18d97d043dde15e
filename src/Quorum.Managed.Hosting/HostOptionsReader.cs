using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

// Reads HostOptions from whichever version of Microsoft.Extensions.Hosting the program has. A reference to that
// assembly would not load beside an older version, and a dependency on its package would fail the restore of such a
// project (NU1605). A program without that assembly gets the defaults of HostOptions.
//
// The names must stay constants at the calls, so that trimming and Native AOT keep what they name.
internal sealed class HostOptionsReader(IServiceProvider services)
{
    private const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
    private const string Service =
        $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";

    private readonly object? _options =
        Type.GetType(Service) is { } service ? ((IOptions<object>?)services.GetService(service))?.Value : null;

    public TimeSpan ShutdownTimeout => _options is null
        ? TimeSpan.FromSeconds(30)
        : (TimeSpan)Type.GetType(HostOptions)!.GetProperty("ShutdownTimeout")!.GetValue(_options)!;

    public bool IgnoresFailures => _options is not null
        && Type.GetType(HostOptions)!.GetProperty("BackgroundServiceExceptionBehavior")?.GetValue(_options)?.ToString()
            is "Ignore";
}
