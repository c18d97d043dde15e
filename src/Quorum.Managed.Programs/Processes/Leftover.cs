namespace Quorum.Managed.Programs;

// Processes of a command that cannot be ended: how many, the pid of one, and why it cannot be signalled. Errno is zero for
// one that does not react to SIGKILL.
internal readonly record struct Leftover(int Count, int ExamplePid, int Errno)
{
    public const string RefusedByPolicy = "The likely cause is AppArmor, SELinux or a seccomp filter. With Podman and "
        + "AppArmor, remove no-new-privileges (NoNewPrivileges=) from the container";
}
