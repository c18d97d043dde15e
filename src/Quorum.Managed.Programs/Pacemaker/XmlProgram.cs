using System.ComponentModel;
using System.Diagnostics;
using System.Xml;

namespace Quorum.Managed.Programs;

// Runs a program, and reads its XML while the program writes it: an answer about thousands of resources has megabytes.
internal static class XmlProgram
{
    // A broken answer might never end.
    private const long MostCharacters = 256 * 1024 * 1024;

    private const int MostErrors = 4096;

    public static XmlReaderSettings Settings { get; } = new()
    {
        DtdProcessing = DtdProcessing.Prohibit,
        XmlResolver = null,
        IgnoreComments = true,
        IgnoreWhitespace = true,
        MaxCharactersInDocument = MostCharacters,
    };

    // Answer: what read made of the XML. Null if the program failed, took longer than patience, or wrote no XML.
    // Errors: the beginning of what it wrote to standard error. variable: one more for its environment. Throws
    // OperationCanceledException only.
    public static async Task<(T? Answer, string Errors)> AskAsync<T>(
        string program,
        IEnumerable<string> arguments,
        Func<XmlReader, T?> read,
        TimeSpan patience,
        CancellationToken cancellationToken,
        KeyValuePair<string, string?>? variable = null)
        where T : class
    {
        ProcessStartInfo start = new(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (variable is { } setting)
        {
            start.Environment[setting.Key] = setting.Value;
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(patience);
        string errors = "";
        Process? process = null;
        try
        {
            process = Process.Start(start);
            if (process is null)
            {
                return (null, errors);
            }

            process.StandardInput.Close();
            process.ErrorDataReceived += (_, line) => errors += errors.Length < MostErrors ? line.Data : null;
            process.BeginErrorReadLine();
            Stream output = process.StandardOutput.BaseStream;
            // A thread of its own, because the framework's reader blocks it until the program has written its answer.
            T? answer = await Task.Factory
                .StartNew(
                    () => Read(output, read),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default)
                .WaitAsync(limit.Token).ConfigureAwait(false);
            await process.WaitForExitAsync(limit.Token).ConfigureAwait(false);
            return (process.ExitCode == 0 ? answer : null, errors);
        }
        catch (Exception e) when (e is Win32Exception or IOException or InvalidOperationException
            or TaskSchedulerException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return (null, errors);
        }
        finally
        {
            End(process);
        }
    }

    // The same for a caller that looks at the attributes of each element. Whether the answer was complete: if not,
    // visit may still be running, and the caller must not use what it has collected.
    public static async Task<bool> VisitAsync(
        string program,
        IEnumerable<string> arguments,
        Action<XmlReader> visit,
        TimeSpan patience,
        CancellationToken cancellationToken,
        KeyValuePair<string, string?>? variable = null) =>
        patience > TimeSpan.Zero && (await AskAsync(
            program,
            arguments,
            reader =>
            {
                while (reader.Read())
                {
                    if (reader.NodeType == XmlNodeType.Element)
                    {
                        visit(reader);
                    }
                }

                return reader;
            },
            patience,
            cancellationToken,
            variable).ConfigureAwait(false)).Answer is not null;

    private static T? Read<T>(Stream output, Func<XmlReader, T?> read)
        where T : class
    {
        try
        {
            using XmlReader reader = XmlReader.Create(output, Settings);
            return read(reader);
        }
        catch (Exception e) when (e is XmlException or IOException or ObjectDisposedException)
        {
            // No XML, or the program was killed in the middle of it.
            return null;
        }
    }

    private static void End(Process? process)
    {
        try
        {
            if (process is { HasExited: false })
            {
                process.Kill(entireProcessTree: true);
            }
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception or AggregateException)
        {
            // It has ended by itself, or cannot be ended.
        }

        process?.Dispose();
    }
}
