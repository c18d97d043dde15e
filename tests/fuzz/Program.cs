using System.Runtime.InteropServices;
using Quorum.Managed.Fuzz;
using SharpFuzz;
using SharpFuzz.Common;

// fuzz TARGET            takes inputs from afl-fuzz, which started this process
// seeds TARGET DIRECTORY writes the inputs that a fuzzer begins with
// replay TARGET FILES    runs files one after the other
unsafe
{
    // Instrumented code counts here, also before afl-fuzz gives it the memory that it reads.
    Trace.SharedMem = (byte*)NativeMemory.AllocZeroed(1 << 16);
}

FuzzTarget target = FuzzTargets.Find(args[1]);
target.WarmUp();
switch (args[0])
{
    case "fuzz":
        byte[] buffer = new byte[FuzzTarget.LargestInput];
        Fuzzer.Run((Stream stream) =>
        {
            int length = stream.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            target.Check(buffer[..length]);
        });
        break;
    case "seeds":
        int number = 0;
        foreach (byte[] seed in target.Seeds())
        {
            File.WriteAllBytes(Path.Combine(args[2], $"seed-{number++:D3}"), seed);
        }

        break;
    default:
        foreach (string file in args[2..])
        {
            Console.WriteLine(file);
            target.Check(File.ReadAllBytes(file));
        }

        break;
}
