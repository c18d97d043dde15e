// Keeps .NET from changing the program that has loaded this library. It is written in C because it runs before .NET
// has started, and while it starts. The linker gives .NET each function __wrap_NAME in place of the C library's NAME.
// The program itself keeps the real functions. tests/rigs/native/libquorum_imports.txt says why the others are
// harmless.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "boundary.h"

static _Thread_local struct {
    bool is_known;
    volatile sig_atomic_t is_inside;
    int rounds_of_ending;
} thread;

static atomic_bool has_started;

// The threads that have called the library and have not ended.
static atomic_int known_threads;
static bool has_lost_threads;

// In the child of a fork only one thread lives on. .NET would still search the stacks of the others for objects, after
// the C library has given these stacks to new threads. An error is better than a corrupt heap.
static void after_fork(void) { has_lost_threads |= known_threads > thread.is_known; }

__attribute__((constructor)) static void watch_forks(void) { pthread_atfork(NULL, NULL, after_fork); }

// In a program with AddressSanitizer. It does not search .NET's heap for pointers, and would report as leaks the blocks
// that only this heap points to.
__attribute__((weak)) void __lsan_disable(void);
__attribute__((weak)) void __lsan_enable(void);

int runtime_enter(struct visit *visit)
{
    // A signal's handler calls the library while its thread is in the middle of another call.
    if (thread.is_inside) return ERR_BUSY;
    if (has_lost_threads) {
        // The code alone would look like a stopped corosync, for which a program keeps trying.
        errno = ENOTRECOVERABLE;
        return ERR_LIBRARY;
    }

    visit->error_number = errno;
    if (!thread.is_known) {
        if (!(has_started || has_memory_to_start()) || !has_memory_for_thread()) return ERR_NO_MEMORY;
        has_started = thread.is_known = true;
        known_threads++;
    }

    thread.is_inside = true;
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &visit->cancel_state);
    if (__lsan_disable) __lsan_disable();
    return OK;
}

int runtime_leave(const struct visit *visit, struct result result)
{
    if (__lsan_enable) __lsan_enable();
    thread.is_inside = false;
    pthread_setcancelstate(visit->cancel_state, NULL);
    errno = result.cause ? result.cause : visit->error_number;
    return result.error;
}

// No signals. .NET would ignore SIGPIPE, which the library never raises, and would handle SIGSEGV and SIGFPE to make
// exceptions of its own bugs.
int __wrap_sigaction(int number, const struct sigaction *action, struct sigaction *before)
{
    (void)number, (void)action;
    if (before) memset(before, 0, sizeof *before);
    return 0;
}

sighandler_t __wrap_signal(int number, sighandler_t handler)
{
    (void)number, (void)handler;
    return SIG_DFL;
}

// The garbage collector would unblock SIGRTMIN, and stop other threads with it. After the error it waits until they
// make a system call or return to the program. No loop of the library runs for long without one of these.
int __wrap_pthread_sigmask(int how, const sigset_t *signals, sigset_t *before)
{
    (void)how, (void)signals;
    return sigprocmask(SIG_BLOCK, NULL, before);
}

int __wrap_pthread_kill(pthread_t other, int number)
{
    (void)other, (void)number;
    return EAGAIN;
}

// No threads. A thread would take signals that are meant for the program, and would be missing after a fork. .NET asks
// for one thread when it starts, for finalizers, and Finalizers.cs does that work. The library needs no other.
int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *), void *argument)
{
    (void)attributes, (void)run, (void)argument;
    static bool has_asked;
    if (has_asked) return EAGAIN;
    has_asked = true;
    *id = pthread_self();
    return 0;
}

// No variables but ours, and none at all in a set-uid program. The variables DOTNET_* are meant for other programs, and
// one of them makes .NET run a program when it crashes.
char *__wrap_getenv(const char *name) { return strcmp(name, "QUORUM_ENDPOINT") == 0 ? secure_getenv(name) : NULL; }

// No hidden descriptor. For the seeds of its hash codes .NET would call srand48, which replaces the program's seed. It
// would also keep /dev/urandom open, and read from that number after the program has closed it and opened another file.
// These seeds protect nothing, so they come from the clock, by Knuth's linear congruential generator.
void __wrap_minipal_get_non_cryptographically_secure_random_bytes(uint8_t *bytes, int32_t length)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    uint64_t state = (uint64_t)now.tv_sec << 30 | (uint64_t)now.tv_nsec;
    for (int32_t i = 0; i < length; i++) {
        state = state * 6364136223846793005u + 1442695040888963407u;
        bytes[i] = state >> 56;
    }
}

// The same descriptor would serve for secrets, such as a new Guid.
int32_t __wrap_minipal_get_cryptographically_secure_random_bytes(uint8_t *bytes, int32_t length)
{
    return getrandom(bytes, length, 0) == length ? 0 : -1;
}

// .NET forgets an ending thread in the destructor of a key, and aborts if that thread calls it again. The destructors
// of the program's keys may still finalize a handle, so .NET's destructor waits for the last round.
// It counts the rounds from the thread's first call. If that call comes from the second round or later, .NET never
// forgets the thread, and a later collection hangs. The C library does not tell which round it is in.
static pthread_key_t thread_key;
static void (*forget_thread)(void *);

static void end_thread(void *value)
{
    if (++thread.rounds_of_ending < PTHREAD_DESTRUCTOR_ITERATIONS - 1) {
        pthread_setspecific(thread_key, value);
    } else {
        forget_thread(value);
        known_threads--;
    }
}

int __real_pthread_key_create(pthread_key_t *key, void (*destructor)(void *));

int __wrap_pthread_key_create(pthread_key_t *key, void (*destructor)(void *))
{
    if (forget_thread) return __real_pthread_key_create(key, destructor);
    forget_thread = destructor;
    int error = __real_pthread_key_create(&thread_key, end_thread);
    *key = thread_key;
    return error;
}
