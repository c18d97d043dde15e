/* A command for the tests of exec that prints each signal that it gets. Unlike a shell's trap it cannot miss one: it
 * blocks the signals before it says that it has started, and then takes them one by one.
 *
 * Usage: witness [name=NAME] [exit=CODE] [read] [-- COMMAND [ARGUMENT..]]
 *
 *   start PID CHILD   its first line. The child blocks the same signals, and never takes them
 *   term, int, ..     a line for each signal, after NAME if there is one. Of pending signals the lowest comes first
 *   end               the line for signal 60, which ends it with 0
 *
 *   exit=CODE   SIGTERM, SIGINT and SIGABRT end it too, with this code. Whenever it ends, it kills its child first
 *   read        prints "got LINE" for each line of its input, unless a signal is pending
 *   COMMAND     is the child. The witness prints no first line then, and ends with 0 when the child has ended
 *
 * Like other programs, it does not see a signal that was ignored or blocked at its start, and Ctrl-Z suspends it.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum { END = 60 };

static const char *const names[END + 1] = {
    [SIGHUP] = "hup",   [SIGINT] = "int",   [SIGQUIT] = "quit",   [SIGABRT] = "abrt", [SIGUSR1] = "usr1",
    [SIGUSR2] = "usr2", [SIGTERM] = "term", [SIGWINCH] = "winch", [END] = "end",
};

static sigset_t signals_to_take(const sigset_t *blocked) {
    static const int untouched[] = { SIGTSTP, SIGTTIN, SIGTTOU, SIGCONT, SIGPIPE };
    sigset_t set;
    sigfillset(&set);
    for (size_t i = 0; i < sizeof untouched / sizeof untouched[0]; i++) sigdelset(&set, untouched[i]);
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (sigaction(number, NULL, &action) != 0 || action.sa_handler == SIG_IGN || sigismember(blocked, number))
            sigdelset(&set, number);
    }
    return set;
}

static void report(const char *name, int number) {
    const char *blank = *name ? " " : "";
    if (number <= END && names[number]) printf("%s%s%s\n", name, blank, names[number]);
    else printf("%s%ssignal %d\n", name, blank, number);
}

/* Returns 0 at the end of the input. The tests write one line at a time. */
static int repeat_line(void) {
    char line[256];
    ssize_t length = read(STDIN_FILENO, line, sizeof line);
    if (length > 0) printf("got %.*s", (int)length, line);
    return length > 0;
}

int main(int argc, char **argv) {
    const char *name = "";
    char **command = NULL;
    int code = -1, reads = 0;
    for (int i = 1; i < argc && !command; i++) {
        if (strncmp(argv[i], "name=", 5) == 0) name = argv[i] + 5;
        else if (strncmp(argv[i], "exit=", 5) == 0) code = atoi(argv[i] + 5);
        else if (strcmp(argv[i], "read") == 0) reads = 1;
        else if (strcmp(argv[i], "--") == 0 && i + 1 < argc) command = argv + i + 1;
        else return 64;
    }

    sigset_t before;
    sigprocmask(SIG_BLOCK, NULL, &before);
    sigset_t taken = signals_to_take(&before);
    sigprocmask(SIG_BLOCK, &taken, NULL);
    int signals = signalfd(-1, &taken, SFD_CLOEXEC);
    pid_t child = signals < 0 ? -1 : fork();
    if (child < 0) {
        perror("witness");
        return 71;
    }
    if (child == 0) {
        while (!command) pause();
        sigprocmask(SIG_SETMASK, &before, NULL);
        execvp(command[0], command);
        perror(command[0]);
        return 126;
    }

    setvbuf(stdout, NULL, _IOLBF, 0);
    if (!command) printf("start %d %d\n", getpid(), child);
    for (;;) {
        struct pollfd events[] = { { signals, POLLIN, 0 }, { reads ? STDIN_FILENO : -1, POLLIN, 0 } };
        struct signalfd_siginfo info;
        if (poll(events, 2, -1) <= 0) continue;
        if (!events[0].revents) {
            reads = repeat_line();
            continue;
        }
        if (read(signals, &info, sizeof info) != sizeof info) return 71;
        int number = (int)info.ssi_signo;
        if (number == SIGCHLD) {
            if (command && waitpid(child, NULL, WNOHANG) == child) return 0;
            continue;
        }
        report(name, number);
        if (number == END || (code >= 0 && (number == SIGTERM || number == SIGINT || number == SIGABRT))) {
            kill(child, SIGKILL);
            waitpid(child, NULL, 0);
            return number == END ? 0 : code;
        }
    }
}
