// Stops a program at one instruction of one of its functions, until it is told to go on. x86-64.
//
//   step SYMBOLS NAME CALL POINT PROGRAM [ARGUMENT...]
//
// SYMBOLS is an ELF file with the symbol table of PROGRAM, which is linked at a fixed address. The function is the one
// whose symbol ends in NAME. In its call number CALL (from 0) POINT instructions run, and then the program stops.
// Prints one line: "stopped" (inside of the call), "returned N" (the call has N instructions only), or "ended" (there
// is no such call). Then reads a line: "kill" sends SIGKILL, all else lets the program go on to its end. The exit code
// is the program's, or 128 and the signal.
#include <elf.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>
#include <signal.h>

static void fail(const char *what)
{
    perror(what);
    exit(99);
}

static uint64_t find(const char *path, const char *name)
{
    struct stat file;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &file))
        fail(path);
    const char *at = mmap(NULL, file.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (at == MAP_FAILED)
        fail(path);
    const Elf64_Ehdr *head = (const void *)at;
    const Elf64_Shdr *sections = (const void *)(at + head->e_shoff);
    for (int i = 0; i < head->e_shnum; i++) {
        if (sections[i].sh_type != SHT_SYMTAB)
            continue;
        const Elf64_Sym *symbols = (const void *)(at + sections[i].sh_offset);
        const char *names = at + sections[sections[i].sh_link].sh_offset;
        for (size_t n = 0; n < sections[i].sh_size / sizeof *symbols; n++) {
            const char *symbol = names + symbols[n].st_name;
            size_t length = strlen(symbol), wanted = strlen(name);
            if (ELF64_ST_TYPE(symbols[n].st_info) == STT_FUNC && length >= wanted &&
                !strcmp(symbol + length - wanted, name))
                return symbols[n].st_value;
        }
    }
    fprintf(stderr, "no function %s in %s\n", name, path);
    exit(99);
}

// A new thread begins with SIGSTOP.
static int pass_on(int status)
{
    return WSTOPSIG(status) == SIGTRAP || WSTOPSIG(status) == SIGSTOP ? 0 : WSTOPSIG(status);
}

static pid_t child;

// Waits for the next event of a thread, or of any if only is 0. The other threads go on. Returns the thread, or the
// process when it has ended.
static pid_t next(pid_t only, int *status)
{
    for (;;) {
        pid_t thread = waitpid(-1, status, __WALL);
        if (thread < 0)
            fail("waitpid");
        if (WIFSTOPPED(*status) ? !only || thread == only : thread == child)
            return thread;
        if (WIFSTOPPED(*status))
            ptrace(PTRACE_CONT, thread, 0, pass_on(*status));
    }
}

int main(int argc, char **argv)
{
    if (argc < 6)
        return 99;
    uint64_t address = find(argv[1], argv[2]);
    long call = atol(argv[3]), point = atol(argv[4]);
    int status;
    child = fork();
    if (child == 0) {
        if (ptrace(PTRACE_TRACEME, 0, 0, 0) || execv(argv[5], argv + 5))
            fail(argv[5]);
    }
    if (waitpid(child, &status, 0) < 0 || !WIFSTOPPED(status) ||
        ptrace(PTRACE_SETOPTIONS, child, 0, PTRACE_O_EXITKILL | PTRACE_O_TRACECLONE))
        fail("the start");
    pid_t thread = child;
    uint64_t code = ptrace(PTRACE_PEEKTEXT, thread, address, 0);
    uint64_t trap = (code & ~0xFFul) | 0xCC;
    int signal = 0;
    struct user_regs_struct entry;
    if (ptrace(PTRACE_POKETEXT, thread, address, trap))
        fail("breakpoint");
    for (;;) {
        // A thread that another one has ended meanwhile cannot go on.
        ptrace(PTRACE_CONT, thread, 0, signal);
        thread = next(0, &status);
        if (!WIFSTOPPED(status))
            goto ended;
        signal = pass_on(status);
        if (signal || ptrace(PTRACE_GETREGS, thread, 0, &entry) || entry.rip != address + 1)
            continue;
        entry.rip = address;
        if (ptrace(PTRACE_POKETEXT, thread, address, code) || ptrace(PTRACE_SETREGS, thread, 0, &entry))
            fail("registers");
        if (call-- == 0)
            break;
        if (ptrace(PTRACE_SINGLESTEP, thread, 0, 0))
            fail("step");
        next(thread, &status);
        if (!WIFSTOPPED(status))
            goto ended;
        signal = pass_on(status);
        if (ptrace(PTRACE_POKETEXT, thread, address, trap))
            fail("breakpoint");
    }
    uint64_t back = ptrace(PTRACE_PEEKDATA, thread, entry.rsp, 0);
    long steps = 0;
    int returned = 0;
    while (steps < point && !returned) {
        struct user_regs_struct now;
        if (ptrace(PTRACE_SINGLESTEP, thread, 0, signal))
            fail("step");
        next(thread, &status);
        if (!WIFSTOPPED(status))
            goto ended;
        signal = pass_on(status);
        if (ptrace(PTRACE_GETREGS, thread, 0, &now))
            fail("registers");
        steps++;
        returned = now.rip == back && now.rsp > entry.rsp;
    }
    if (returned)
        printf("returned %ld\n", steps);
    else
        printf("stopped\n");
    fflush(stdout);
    char word[16] = "";
    int killing = fgets(word, sizeof word, stdin) && !strncmp(word, "kill", 4);
    if (killing)
        kill(child, SIGKILL);
    else
        ptrace(PTRACE_CONT, thread, 0, signal);
    // No thread has the number -1: all of them go on until the process ends.
    next(-1, &status);
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
ended:
    printf("ended\n");
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}
