// Does to our libquorum what programs do to a library. LibquorumGuestTests runs each case beside a quorate corosync,
// and deploy/check-libquorum.sh runs some beside the simulator.
//
//   libquorum_guest CASE [COUNT]    prints "ok", or the condition that does not hold
#define _GNU_SOURCE
#include <corosync/quorum.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <ucontext.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : (printf("line %d: %s\n", __LINE__, #condition), _exit(1)))

static long count;
static quorum_handle_t shared;
static void (*in_callback)(void);
static atomic_int callbacks;
static atomic_bool is_over;
static sem_t is_ready;
static sigjmp_buf way_out;

static void on_quorum(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id ring, uint32_t members,
                      const uint32_t *list)
{
    CHECK(quorate == 1 && members == 1 && list[0] == 1);
    callbacks++;
    if (in_callback) in_callback();
}

static cs_error_t try_open(quorum_handle_t *handle)
{
    uint32_t type;
    quorum_model_v1_data_t data = { .quorum_notify_fn = on_quorum };
    return quorum_model_initialize(handle, QUORUM_MODEL_V1, (quorum_model_data_t *)&data, &type, NULL);
}

static quorum_handle_t open_handle(void)
{
    quorum_handle_t handle;
    cs_error_t error = try_open(&handle);
    if (error != CS_OK) printf("try_open: error %d, %m\n", error);
    CHECK(error == CS_OK);
    return handle;
}

static void ask(quorum_handle_t handle)
{
    int quorate = 0;
    CHECK(quorum_getquorate(handle, &quorate) == CS_OK && quorate == 1);
}

// Requests, a callback, and an error that is an exception inside the library.
static void use(quorum_handle_t handle)
{
    int before = callbacks;
    CHECK(quorum_trackstart(handle, CS_TRACK_CHANGES) == CS_OK);
    CHECK(quorum_trackstart(handle, CS_TRACK_CHANGES_ONLY) == CS_ERR_EXIST);
    ask(handle);
    CHECK(quorum_dispatch(handle, CS_DISPATCH_ALL) == CS_OK && callbacks > before);
    CHECK(quorum_trackstop(handle) == CS_OK);
}

static void *use_new_handle(void *unused)
{
    quorum_handle_t handle = open_handle();
    use(handle);
    CHECK(quorum_finalize(handle) == CS_OK);
    return NULL;
}

// A connection leaves more than 12 KB of garbage, and the library collects after 256 KB. So this makes it collect.
static void *collect_garbage(void *unused)
{
    for (int i = 0; i < 100; i++) use_new_handle(NULL);
    return NULL;
}

static pthread_t start(void *(*run)(void *))
{
    pthread_t thread;
    pthread_attr_t small;
    pthread_attr_init(&small);
    pthread_attr_setstacksize(&small, sysconf(_SC_THREAD_STACK_MIN) > 65536 ? sysconf(_SC_THREAD_STACK_MIN) : 65536);
    CHECK(pthread_create(&thread, &small, run, NULL) == 0);
    return thread;
}

static void *join(pthread_t thread)
{
    void *result;
    CHECK(pthread_join(thread, &result) == 0);
    return result;
}

static void *keep_asking(void *unused)
{
    ask(shared);
    sem_post(&is_ready);
    while (!is_over) ask(shared);
    return NULL;
}

static void tell_ready(void) { sem_post(&is_ready); }
static void *dispatch_forever(void *unused) { return (void *)quorum_dispatch(shared, CS_DISPATCH_BLOCKING); }

// Returns when the thread is inside quorum_dispatch.
static pthread_t start_dispatching(void)
{
    shared = open_handle();
    in_callback = tell_ready;
    CHECK(quorum_trackstart(shared, CS_TRACK_CURRENT) == CS_OK);
    pthread_t thread = start(dispatch_forever);
    sem_wait(&is_ready);
    in_callback = NULL;
    return thread;
}

static int entries(const char *path)
{
    int found = 0;
    DIR *directory = opendir(path);
    for (struct dirent *entry; (entry = readdir(directory));) found += entry->d_name[0] != '.';
    closedir(directory);
    return found;
}

// In KB.
static long private_memory(void)
{
    char line[256];
    long size = -1;
    FILE *file = fopen("/proc/self/smaps_rollup", "r");
    while (fgets(line, sizeof line, file)) sscanf(line, "Anonymous: %ld", &size);
    fclose(file);
    CHECK(size > 0);
    return size;
}

static void in_child(void (*run)(void))
{
    int status;
    pid_t child = fork();
    if (child == 0) run(), _exit(0);
    CHECK(waitpid(child, &status, 0) == child && status == 0);
}

static void signals(void)
{
    struct sigaction before[NSIG] = { 0 }, after;
    sigset_t blocked, now;
    stack_t stack;
    // SIGPIPE keeps its default, which ends the process.
    sigfillset(&blocked);
    sigdelset(&blocked, SIGPIPE);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    sigprocmask(SIG_SETMASK, NULL, &blocked);
    for (int i = 1; i < NSIG; i++) sigaction(i, NULL, &before[i]);

    // The collector has to stop a thread that is busy in the library.
    shared = open_handle();
    CHECK(entries("/proc/self/task") == 1);
    pthread_t busy = start(keep_asking);
    collect_garbage(NULL);
    is_over = 1;
    CHECK(sigprocmask(SIG_SETMASK, NULL, &now) == 0 && sigaltstack(NULL, &stack) == 0 && stack.ss_flags == SS_DISABLE);
    join(busy);
    for (int i = 1; i < NSIG; i++) {
        if (sigaction(i, NULL, &after) != 0) continue;
        CHECK(after.sa_handler == before[i].sa_handler && after.sa_flags == before[i].sa_flags);
        CHECK(sigismember(&now, i) == sigismember(&blocked, i));
    }
}

// What a process has only once, apart from signals.
struct process {
    int descriptors, threads, is_dumpable, policy;
    long seeded[3];
    mode_t mask;
    char name[16], folder[256], locale[64];
    char **variables;
    cpu_set_t processors;
    struct rlimit limits[RLIM_NLIMITS];
};

static void describe(struct process *process)
{
    memset(process, 0, sizeof *process);
    process->descriptors = entries("/proc/self/fd");
    process->threads = entries("/proc/self/task");
    process->is_dumpable = prctl(PR_GET_DUMPABLE);
    process->policy = sched_getscheduler(0);
    process->seeded[0] = lrand48(), process->seeded[1] = random(), process->seeded[2] = rand();
    umask(process->mask = umask(0));
    prctl(PR_GET_NAME, process->name);
    CHECK(getcwd(process->folder, sizeof process->folder));
    snprintf(process->locale, sizeof process->locale, "%s", setlocale(LC_ALL, NULL));
    process->variables = environ;
    sched_getaffinity(0, sizeof process->processors, &process->processors);
    for (int i = 0; i < RLIM_NLIMITS; i++) getrlimit(i, &process->limits[i]);
}

static void process_stays_as_it_was(void)
{
    struct process before, after;
    srand48(42), srandom(42);
    describe(&before);
    srand48(42), srandom(42);
    collect_garbage(NULL);
    describe(&after);
    CHECK(after.descriptors == before.descriptors);
    CHECK(after.seeded[0] == before.seeded[0]);
    CHECK(memcmp(&after, &before, sizeof after) == 0);
    CHECK(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD);
}

static void jump_out(int number) { siglongjmp(way_out, number); }
static void crash(void) { *(volatile char *)mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1; }

static void own_handlers(void)
{
    signal(SIGSEGV, jump_out);
    signal(SIGCHLD, jump_out);
    shared = open_handle();
    in_callback = crash;
    int number = sigsetjmp(way_out, 1);
    if (number == 0) use(shared);
    CHECK(number == SIGSEGV);
    in_callback = NULL;

    pid_t child;
    if (sigsetjmp(way_out, 1) == 0) {
        if (fork() == 0) _exit(7);
        for (;;) pause();
    }
    CHECK((child = wait(&number)) > 0 && WEXITSTATUS(number) == 7);
    collect_garbage(NULL);
    ask(shared);
}

static void leave_by_longjmp(void) { siglongjmp(way_out, 1); }

static void longjmp_from_callback(void)
{
    shared = open_handle();
    for (volatile int i = 0; i < 3; i++) {
        in_callback = leave_by_longjmp;
        CHECK(quorum_trackstart(shared, CS_TRACK_CURRENT) == CS_OK);
        if (sigsetjmp(way_out, 0) == 0) CHECK(quorum_dispatch(shared, CS_DISPATCH_BLOCKING) == 0);
        in_callback = NULL;
        join(start(collect_garbage));
        use(shared);
    }
}

static void cancel(void)
{
    pthread_t thread = start_dispatching();
    CHECK(pthread_cancel(thread) == 0 && join(thread) == PTHREAD_CANCELED);
    collect_garbage(NULL);
    use(shared);
}

static void finalize_while_dispatching(void)
{
    pthread_t thread = start_dispatching();
    CHECK(quorum_finalize(shared) == CS_OK && join(thread) == (void *)CS_ERR_BAD_HANDLE);
}

static atomic_int busy_handlers;

static void ask_in_handler(int number)
{
    int quorate = 0;
    cs_error_t error = quorum_getquorate(shared, &quorate);
    CHECK(error == CS_ERR_BUSY || (error == CS_OK && quorate == 1));
    busy_handlers += error == CS_ERR_BUSY;
    sem_post(&is_ready);
}

static void call_from_handler(void)
{
    shared = open_handle();
    signal(SIGUSR1, ask_in_handler);
    pthread_t thread = start(keep_asking);
    sem_wait(&is_ready);
    while (busy_handlers < 20) pthread_kill(thread, SIGUSR1), sem_wait(&is_ready);
    is_over = 1;
    join(thread);
}

static void go_on_with_inherited_handle(void)
{
    use(shared);
    collect_garbage(NULL);
    join(start(collect_garbage));
    use(shared);
}

static void forks(void)
{
    shared = open_handle();
    // A thread that has ended does not count.
    join(start(collect_garbage));
    in_child(go_on_with_inherited_handle);
    use(shared);
}

// Brings two events, as each new ring does. When the daemon has answered the next request, it has sent both.
static void cause_events(void)
{
    CHECK(quorum_trackstart(shared, CS_TRACK_CURRENT) == CS_OK);
    ask(shared);
}

static void dispatch_to_quorum_event(void)
{
    int before = callbacks;
    CHECK(quorum_dispatch(shared, CS_DISPATCH_ALL) == CS_OK && callbacks == before + 1);
}

static void fork_shares_events(void)
{
    shared = open_handle();
    cause_events();
    CHECK(quorum_dispatch(shared, CS_DISPATCH_ONE) == CS_OK && callbacks == 0);
    in_child(dispatch_to_quorum_event);
    for (int i = 0; i < 3; i++) cause_events(), dispatch_to_quorum_event();
}

static void becomes_daemon(void)
{
    shared = open_handle();
    CHECK(daemon(0, 1) == 0);
    go_on_with_inherited_handle();
}

static void is_refused(void)
{
    int quorate = 0;
    quorum_handle_t handle;
    CHECK(quorum_getquorate(shared, &quorate) == CS_ERR_LIBRARY && try_open(&handle) == CS_ERR_LIBRARY);
    CHECK(errno == ENOTRECOVERABLE);
}

static void fork_beside_threads(void)
{
    start_dispatching();
    in_child(is_refused);
    ask(shared);
}

static void small_stacks(void)
{
    // The first call, which starts .NET, is on a small stack too.
    pthread_t first = start(collect_garbage), second = start(collect_garbage);
    join(first), join(second);
}

static void on_other_stack(void) { collect_garbage(NULL); }

static void coroutine(void)
{
    static char stack[65536];
    ucontext_t caller, other;
    shared = open_handle();
    getcontext(&other);
    other.uc_stack = (stack_t){ .ss_sp = stack, .ss_size = sizeof stack };
    other.uc_link = &caller;
    makecontext(&other, on_other_stack, 0);
    CHECK(swapcontext(&caller, &other) == 0);
    use(shared);
}

static void threads_on_one_handle(void)
{
    pthread_t threads[8];
    shared = open_handle();
    for (int i = 0; i < 8; i++) threads[i] = start(keep_asking), sem_wait(&is_ready);
    collect_garbage(NULL);
    is_over = 1;
    for (int i = 0; i < 8; i++) join(threads[i]);
}

static void exit_beside_threads(void)
{
    start_dispatching();
    start(keep_asking);
    sem_wait(&is_ready);
}

static void finalize_shared(void) { CHECK(quorum_finalize(shared) == CS_OK); }
static void end_of_thread(void *unused) { finalize_shared(), callbacks++; }

static void *finalize_at_end(void *unused)
{
    pthread_key_t key;
    shared = open_handle();
    CHECK(pthread_key_create(&key, end_of_thread) == 0 && pthread_setspecific(key, &key) == 0);
    return NULL;
}

static void finalize_in_destructors(void)
{
    atexit(finalize_shared);
    join(start(finalize_at_end));
    CHECK(callbacks == 1);
    shared = open_handle();
}

static void keeps_errno(void)
{
    errno = EDOM;
    shared = open_handle();
    use(shared);
    CHECK(quorum_dispatch(shared, CS_DISPATCH_ONE_NONBLOCKING) == CS_ERR_TRY_AGAIN && quorum_finalize(shared) == CS_OK);
    CHECK(errno == EDOM);
}

static void (*before_wait)(struct pollfd *);

// Takes the place of the C library's, in which quorum_dispatch waits.
int poll(struct pollfd *descriptors, nfds_t length, int limit)
{
    if (before_wait) before_wait(descriptors);
    struct timespec time = { limit / 1000, limit % 1000 * 1000000 };
    return ppoll(descriptors, length, limit < 0 ? NULL : &time, NULL);
}

// If the descriptor were ready without an event, or not ready with one, dispatch would spin or be late.
static void check_wait(struct pollfd *descriptor)
{
    before_wait = NULL;
    CHECK(poll(descriptor, 1, 0) == 0);
    cause_events();
    CHECK(poll(descriptor, 1, 0) == 1 && descriptor->revents == POLLIN);
}

static void closed_descriptor(void)
{
    for (int is_reused = 0; is_reused <= 1; is_reused++) {
        int number, file = open("/dev/null", O_RDONLY);
        shared = open_handle();
        CHECK(quorum_fd_get(shared, &number) == CS_OK && (is_reused ? dup2(file, number) : close(number)) >= 0);
        before_wait = check_wait;
        CHECK(quorum_dispatch(shared, CS_DISPATCH_ONE) == CS_OK && !before_wait);
        CHECK(quorum_finalize(shared) == CS_OK && (fcntl(number, F_GETFD) >= 0) == is_reused);
    }
}

// Each step of connecting fails once, and the first attempt has no descriptor even to start .NET with.
static void few_descriptors(void)
{
    int open_before = entries("/proc/self/fd");
    struct rlimit limit, low;
    getrlimit(RLIMIT_NOFILE, &limit);
    low = (struct rlimit){ 0, limit.rlim_max };
    for (; setrlimit(RLIMIT_NOFILE, &low) == 0 && try_open(&shared) != CS_OK; low.rlim_cur++) CHECK(low.rlim_cur < 100);

    // An event can be awaited without a new descriptor.
    low.rlim_cur = 3;
    CHECK(setrlimit(RLIMIT_NOFILE, &low) == 0 && quorum_trackstart(shared, CS_TRACK_CURRENT) == CS_OK);
    CHECK(quorum_dispatch(shared, CS_DISPATCH_ONE) == CS_OK && quorum_finalize(shared) == CS_OK);
    CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0 && entries("/proc/self/fd") == open_before);
}

static void start_under_rising_limit(int resource, rlim_t first, rlim_t step)
{
    struct rlimit limit = { first, RLIM_INFINITY };
    for (cs_error_t error; setrlimit(resource, &limit) == 0 && (error = try_open(&shared)) != CS_OK;) {
        CHECK(error == CS_ERR_NO_MEMORY && (limit.rlim_cur += step) <= 100 << 20);
    }
    collect_garbage(NULL);
}

static void little_address_space(void) { start_under_rising_limit(RLIMIT_AS, 20 << 20, 1 << 20); }
static void little_data(void) { start_under_rising_limit(RLIMIT_DATA, 64 << 10, 64 << 10); }

// Connections and errors make garbage, so the first collection comes while there is no memory.
static void *call_without_memory(void *unused)
{
    sem_wait(&is_ready);
    for (int i = 0; i < 1000; i++) {
        quorum_handle_t handle;
        int quorate = 0;
        cs_error_t error = try_open(&handle);
        CHECK(error == CS_ERR_NO_MEMORY || (error == CS_OK && quorum_finalize(handle) == CS_OK));
        error = quorum_trackstop(shared);
        CHECK(error == CS_ERR_NO_MEMORY || error == CS_ERR_NOT_EXIST || error == CS_OK);
        error = quorum_getquorate(shared, &quorate);
        CHECK(error == CS_ERR_NO_MEMORY || (error == CS_OK && quorate == 1));
    }
    return NULL;
}

static void fill_memory(int resource)
{
    CHECK(setrlimit(resource, &(struct rlimit){ 200 << 20, RLIM_INFINITY }) == 0);
    for (size_t size = 1 << 24; size >= 16; size /= 2) {
        for (void *volatile block; (block = malloc(size));) {}
    }
}

static void use_up_memory(int resource)
{
    shared = open_handle();
    pthread_t newcomer = start(call_without_memory);
    fill_memory(resource);
    sem_post(&is_ready);
    join(newcomer);
    sem_post(&is_ready);
    call_without_memory(NULL);
    CHECK(setrlimit(resource, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }) == 0);
    use(shared);
    collect_garbage(NULL);
}

static void no_address_space_left(void) { use_up_memory(RLIMIT_AS); }
static void no_data_left(void) { use_up_memory(RLIMIT_DATA); }

static cs_error_t try_open_first_model(quorum_handle_t *handle)
{
    uint32_t type;
    return quorum_initialize(handle, NULL, &type);
}

static void connect_and_ask(void)
{
    quorum_handle_t handle;
    int quorate;
    cs_error_t error = try_open_first_model(&handle);
    if (error == CS_OK) {
        error = quorum_getquorate(handle, &quorate);
        CHECK(quorum_finalize(handle) == CS_OK);
    }

    CHECK(error == CS_OK || error == CS_ERR_NO_MEMORY);
}

// COUNT kilobytes are left. They decide which allocation of a connect is the first to fail.
static void connect_with_little_memory(void)
{
    CHECK(try_open_first_model(&shared) == CS_OK);
    fill_memory(RLIMIT_DATA);
    while (mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED) {}
    CHECK(setrlimit(RLIMIT_DATA, &(struct rlimit){ (200 << 20) + (count << 10), RLIM_INFINITY }) == 0);
    for (int i = 0; i < 60; i++) connect_and_ask();
    CHECK(setrlimit(RLIMIT_DATA, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }) == 0);
    ask(shared);
}

// The handles stay open, so .NET's heap is full at the library's first exception. COUNT of them are opened before
// memory is limited. When memory is free again, calls succeed or fail as if nothing had happened.
static void first_failure_without_memory(void)
{
    quorum_handle_t handle;
    cs_error_t error;
    for (long i = 0; i < count; i++) CHECK(try_open_first_model(&shared) == CS_OK);
    fill_memory(RLIMIT_DATA);
    while ((error = try_open_first_model(&handle)) == CS_OK) {}
    CHECK(error == CS_ERR_NO_MEMORY);
    for (int i = 0; i < 20; i++) connect_and_ask();
    CHECK(setrlimit(RLIMIT_DATA, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }) == 0);
    ask(shared);
    use_new_handle(NULL);
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, 0 }) == 0 && try_open_first_model(&handle) == CS_ERR_LIBRARY);
}

static int works_or_lacks_memory(cs_error_t error) { return error == CS_OK || error == CS_ERR_NO_MEMORY; }

// Each function is first called when .NET's heap is full. COUNT kilobytes decide how full it is.
static void first_calls_without_memory(void)
{
    quorum_handle_t handle;
    cs_error_t error;
    const void *context;
    int value;
    CHECK(try_open_first_model(&shared) == CS_OK);
    fill_memory(RLIMIT_DATA);
    while (mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED) {}
    CHECK(setrlimit(RLIMIT_DATA, &(struct rlimit){ (200 << 20) + (count << 10), RLIM_INFINITY }) == 0);
    while ((error = try_open_first_model(&handle)) == CS_OK) {}
    CHECK(error == CS_ERR_NO_MEMORY);
    CHECK(works_or_lacks_memory(quorum_getquorate(shared, &value)));
    CHECK(works_or_lacks_memory(quorum_fd_get(shared, &value)));
    CHECK(works_or_lacks_memory(quorum_context_set(shared, NULL)));
    CHECK(works_or_lacks_memory(quorum_context_get(shared, &context)));
    cs_error_t started = quorum_trackstart(shared, CS_TRACK_CHANGES);
    CHECK(works_or_lacks_memory(started) && works_or_lacks_memory(quorum_dispatch(shared, CS_DISPATCH_ALL)));
    CHECK(started != CS_OK || works_or_lacks_memory(quorum_trackstop(shared)));
    CHECK(works_or_lacks_memory(quorum_finalize(shared)));
}

// A program that forgets quorum_finalize. It ends each connection behind the library's back, because corosync exits
// when it has no descriptor left. It also frees the sockets' names, because corosync draws those at random, and may
// give the name of an ended connection to a new one.
static void many_handles(void)
{
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 16384, 16384 }) == 0);
    int nameless = socket(AF_UNIX, SOCK_DGRAM, 0);
    for (int i = 0; i < 4096; i++) {
        int lowest = dup(0);
        close(lowest);
        shared = open_handle();
        for (int fd = lowest; fd < lowest + 8; fd++) {
            if (shutdown(fd, SHUT_RDWR) == 0) CHECK(dup2(nameless, fd) == fd);
        }
    }

    quorum_handle_t handle;
    CHECK(try_open(&handle) == CS_ERR_NO_MEMORY && quorum_finalize(shared) == CS_OK);
    collect_garbage(NULL);
    CHECK(try_open(&handle) == CS_OK && try_open(&handle) == CS_ERR_NO_MEMORY);
}

// As cluster daemons do.
static void locked_memory(void)
{
    int descriptors = entries("/proc/self/fd");
    CHECK(mlockall(MCL_CURRENT | MCL_FUTURE) == 0);
    collect_garbage(NULL);
    CHECK(entries("/proc/self/fd") == descriptors);
}

// Root's threads are not counted, so this runs as another user.
static void no_more_threads(void)
{
    CHECK(setrlimit(RLIMIT_NPROC, &(struct rlimit){ 0, 0 }) == 0 && fork() < 0);
    collect_garbage(NULL);
}

static void without_proc(void)
{
    CHECK(access("/proc/self", F_OK) != 0);
    collect_garbage(NULL);
}

static void *ask_once(void *unused) { return ask(shared), NULL; }

static void work(long connections)
{
    for (long i = 0; i < connections; i++) {
        use_new_handle(NULL);
        join(start(ask_once));
        for (int k = 0; k < 10; k++) ask(shared);
    }
}

// COUNT connections, as many threads, and ten times as many calls. In a child, where a thread of .NET would be missing.
static void work_without_leak(void)
{
    work(500);
    long memory = private_memory();
    int descriptors = entries("/proc/self/fd");
    work(count);
    fprintf(stderr, "%ld KB, and %ld KB after %ld connections\n", memory, private_memory(), count);
    CHECK(private_memory() < memory + 768 && entries("/proc/self/fd") == descriptors);
}

static void no_leak(void)
{
    shared = open_handle();
    in_child(work_without_leak);
}

#define CASE(name) { #name, name }

int main(int length, char **arguments)
{
    static const struct { const char *name; void (*run)(void); } cases[] = {
        CASE(signals), CASE(own_handlers), CASE(longjmp_from_callback), CASE(cancel), CASE(finalize_while_dispatching),
        CASE(call_from_handler), CASE(forks), CASE(becomes_daemon), CASE(fork_beside_threads), CASE(small_stacks),
        CASE(coroutine), CASE(threads_on_one_handle), CASE(exit_beside_threads), CASE(finalize_in_destructors),
        CASE(keeps_errno), CASE(closed_descriptor), CASE(few_descriptors), CASE(little_address_space),
        CASE(little_data), CASE(no_address_space_left), CASE(no_data_left), CASE(many_handles), CASE(locked_memory),
        CASE(no_more_threads), CASE(without_proc), CASE(no_leak), CASE(process_stays_as_it_was),
        CASE(fork_shares_events), CASE(connect_with_little_memory), CASE(first_failure_without_memory),
        CASE(first_calls_without_memory),
    };
    setvbuf(stdout, NULL, _IONBF, 0);
    sem_init(&is_ready, 0, 0);
    count = length > 2 ? atol(arguments[2]) : 0;
    for (size_t i = 0; length > 1 && i < sizeof cases / sizeof *cases; i++) {
        if (strcmp(arguments[1], cases[i].name) == 0) return cases[i].run(), puts("ok"), 0;
    }
    return 64;
}
