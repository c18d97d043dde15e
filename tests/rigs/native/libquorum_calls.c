// Calls each function of libquorum and prints the results. LibquorumTests runs it with corosync's library and with
// ours, and compares the two texts.
//
//   libquorum_calls functions    every function, flag and error of a daemon that runs
//   libquorum_calls changes      callbacks through a cut and a heal, a daemon that hangs, and a daemon that dies
//   libquorum_calls connect      one attempt with each model
//   libquorum_calls nulls        a null pointer for each pointer, in a child that may crash
//
// After a line that begins with "?", the program waits for a line of input, so that the test can do what it asks for.
#define _GNU_SOURCE
#include <corosync/quorum.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) printf("%s = %d\n", #call, (int)(call))

static uint32_t last_members, last_quorate;
static void (*in_callback)(quorum_handle_t);

static void print_list(const char *name, uint32_t count, const uint32_t *nodes)
{
    printf(" %s%s", name, nodes ? "" : " (null)");
    for (uint32_t i = 0; i < count; i++) printf(" %u", nodes[i]);
}

static void end_callback(quorum_handle_t handle)
{
    const void *context = NULL;
    cs_error_t error = quorum_context_get(handle, &context);
    printf(", context %d %p\n", error, context);
    void (*once)(quorum_handle_t) = in_callback;
    in_callback = NULL;
    if (once) once(handle);
}

static void on_v0(quorum_handle_t handle, uint32_t quorate, uint64_t ring, uint32_t count, uint32_t *members)
{
    printf("  v0: quorate %u, ring %" PRIx64 ",", last_quorate = quorate, ring);
    print_list("members", last_members = count, members);
    end_callback(handle);
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id ring, uint32_t count,
                      const uint32_t *members)
{
    printf("  quorum: quorate %u, ring %x.%" PRIx64 ",", last_quorate = quorate, ring.nodeid, ring.seq);
    print_list("members", last_members = count, members);
    end_callback(handle);
}

static void on_nodes(quorum_handle_t handle, struct quorum_ring_id ring, uint32_t count, const uint32_t *members,
                     uint32_t joined_count, const uint32_t *joined, uint32_t left_count, const uint32_t *left)
{
    printf("  nodes: ring %x.%" PRIx64 ",", ring.nodeid, ring.seq);
    print_list("members", count, members);
    print_list("joined", joined_count, joined);
    print_list("left", left_count, left);
    end_callback(handle);
}

static void ask(const char *request)
{
    char line[16];
    printf("? %s\n", request);
    if (!fgets(line, sizeof line, stdin)) exit(1);
}

enum way { OLD, OLD_WITHOUT_CALLBACKS, V0, V1, V1_ONLY_QUORUM, V1_ONLY_NODES, V1_WITHOUT_DATA, WAYS };

static quorum_handle_t open_handle(enum way way)
{
    quorum_handle_t handle = 0;
    uint32_t type = 99;
    quorum_callbacks_t old = { on_v0 };
    quorum_model_v0_data_t v0 = { .quorum_notify_fn = on_v0 };
    quorum_model_v1_data_t v1 = {
        .quorum_notify_fn = way == V1_ONLY_NODES ? NULL : on_quorum,
        .nodelist_notify_fn = way == V1_ONLY_QUORUM ? NULL : on_nodes,
    };
    void *data = way == V0 ? (void *)&v0 : way == V1_WITHOUT_DATA ? NULL : &v1;
    cs_error_t error = way < V0
        ? quorum_initialize(&handle, way == OLD ? &old : NULL, &type)
        : quorum_model_initialize(&handle, way == V0 ? QUORUM_MODEL_V0 : QUORUM_MODEL_V1, data, &type, (void *)0x1234);
    printf("initialize in way %d = %d, type %u, errno %d\n", way, error, type, error == CS_OK ? 0 : errno);
    // The library must have copied them.
    explicit_bzero(&old, sizeof old), explicit_bzero(&v0, sizeof v0), explicit_bzero(&v1, sizeof v1);
    return handle;
}

static int is_readable(quorum_handle_t handle)
{
    struct pollfd events = { .events = POLLIN };
    return quorum_fd_get(handle, &events.fd) == CS_OK ? poll(&events, 1, 0) : -1;
}

// The daemon works in order. So when it has answered this request, it has sent the events of all earlier ones.
static void print_quorate(quorum_handle_t handle)
{
    int quorate = 99;
    cs_error_t error = quorum_getquorate(handle, &quorate);
    printf("getquorate = %d, quorate %d\n", error, quorate);
}

static void call_all(quorum_handle_t handle)
{
    const void *context = NULL;
    int fd;
    print_quorate(handle);
    SHOW(quorum_trackstart(handle, CS_TRACK_CHANGES_ONLY));
    SHOW(quorum_trackstop(handle));
    SHOW(quorum_fd_get(handle, &fd));
    SHOW(quorum_context_set(handle, (void *)0x5678));
    SHOW(quorum_context_get(handle, &context));
    printf("context %p\n", context);
    SHOW(quorum_dispatch(handle, CS_DISPATCH_ALL));
    SHOW(quorum_dispatch(handle, CS_DISPATCH_ONE_NONBLOCKING));
    SHOW(quorum_dispatch(handle, 0));
    SHOW(quorum_dispatch(handle, 5));
}

static void finalize(quorum_handle_t handle) { SHOW(quorum_finalize(handle)); }

static void functions(void)
{
    for (enum way way = 0; way < WAYS; way++) {
        quorum_handle_t handle = open_handle(way);
        for (unsigned flags = 0; flags <= 9; flags++) {
            printf("flags %u\n", flags);
            SHOW(quorum_trackstart(handle, flags));
            SHOW(quorum_trackstart(handle, flags));
            print_quorate(handle);
            SHOW(is_readable(handle));
            SHOW(quorum_dispatch(handle, CS_DISPATCH_ONE_NONBLOCKING));
            SHOW(is_readable(handle));
            SHOW(quorum_dispatch(handle, CS_DISPATCH_ALL));
            SHOW(is_readable(handle));
            SHOW(quorum_trackstop(handle));
        }

        call_all(handle);
        finalize(handle);
    }

    for (int flags = CS_DISPATCH_ONE; flags <= CS_DISPATCH_ONE_NONBLOCKING; flags++) {
        printf("a callback calls every function, then one finalizes; flags %d\n", flags);
        quorum_handle_t handle = open_handle(V1);
        SHOW(quorum_trackstart(handle, CS_TRACK_CURRENT));
        print_quorate(handle);
        in_callback = call_all;
        SHOW(quorum_dispatch(handle, CS_DISPATCH_ONE));
        SHOW(quorum_trackstart(handle, CS_TRACK_CURRENT));
        print_quorate(handle);
        in_callback = finalize;
        SHOW(quorum_dispatch(handle, flags));
        call_all(handle);
        finalize(handle);
    }

    puts("handles that never were");
    call_all(0), finalize(0), call_all(UINT64_MAX), finalize(UINT64_MAX);

    quorum_handle_t handle;
    uint32_t type;
    SHOW(quorum_model_initialize(&handle, 2, NULL, &type, NULL));
    SHOW(quorum_model_initialize(&handle, -1, NULL, &type, NULL));

    int first, second;
    handle = open_handle(V1);
    SHOW(quorum_fd_get(handle, &first) == CS_OK && quorum_fd_get(handle, &second) == CS_OK && first == second);
    SHOW(fcntl(first, F_GETFD));
    finalize(handle);
    SHOW(fcntl(first, F_GETFD));

    // The program is not linked with libcorosync_common, which has this function for corosync's library.
    const char *(*text)(int) = dlsym(RTLD_DEFAULT, "cs_strerror");
    for (int error = -1; error <= 101; error++) printf("%d: %s\n", error, text ? text(error) : "no cs_strerror");
}

static void leave(int number) { _exit(128 + number); }

#define SHOW_IN_CHILD(call) ({ \
    int status; \
    if (fork() == 0) { \
        signal(SIGSEGV, leave); \
        _exit(quorum_initialize(&handle, NULL, &type) == CS_OK ? (int)(call) : 0); \
    } \
    wait(&status); \
    if (WEXITSTATUS(status) == 128 + SIGSEGV) printf("%s crashes\n", #call); \
    else printf("%s = %d\n", #call, WEXITSTATUS(status)); \
})

static void nulls(void)
{
    quorum_handle_t handle;
    uint32_t type;
    SHOW_IN_CHILD(quorum_initialize(NULL, NULL, &type));
    SHOW_IN_CHILD(quorum_initialize(&handle, NULL, NULL));
    for (int model = QUORUM_MODEL_V0; model <= QUORUM_MODEL_V1; model++) {
        SHOW_IN_CHILD(quorum_model_initialize(NULL, model, NULL, &type, NULL));
        SHOW_IN_CHILD(quorum_model_initialize(&handle, model, NULL, NULL, NULL));
    }

    SHOW_IN_CHILD(quorum_getquorate(handle, NULL));
    SHOW_IN_CHILD(quorum_fd_get(handle, NULL));
    SHOW_IN_CHILD(quorum_context_get(handle, NULL));
    SHOW_IN_CHILD(quorum_context_set(handle, NULL));
    SHOW_IN_CHILD(quorum_getquorate(0, NULL));
    SHOW_IN_CHILD(quorum_fd_get(0, NULL));
    SHOW_IN_CHILD(quorum_context_get(0, NULL));
}

static void follow(quorum_handle_t handle, uint32_t members, uint32_t quorate)
{
    cs_error_t error;
    last_members = 0;
    do error = quorum_dispatch(handle, CS_DISPATCH_ONE);
    while (error == CS_OK && (last_members != members || last_quorate != quorate));
    printf("dispatch = %d\n", error);
}

static void do_nothing(int number) { (void)number; }

// Runs on one of two nodes that need each other.
static void changes(void)
{
    quorum_handle_t old = open_handle(OLD), new = open_handle(V1), idle = open_handle(V1);
    SHOW(quorum_trackstart(old, CS_TRACK_CHANGES_ONLY));
    SHOW(quorum_trackstart(new, CS_TRACK_CHANGES_ONLY));

    // Signals interrupt each wait from now on.
    sigaction(SIGALRM, &(struct sigaction){ .sa_handler = do_nothing, .sa_flags = SA_RESTART }, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 20000 }, { 0, 20000 } }, NULL);
    ask("cut");
    follow(new, 1, 0), follow(old, 1, 0);
    print_quorate(new);
    ask("heal");
    follow(new, 2, 1), follow(old, 2, 1);
    ask("pause");
    puts("! continue");
    print_quorate(idle);
    ask("nothing");
    puts("! kill");
    SHOW(quorum_dispatch(idle, CS_DISPATCH_BLOCKING));
    ask("nothing");
    call_all(idle);
    finalize(idle), finalize(old), finalize(new);
    open_handle(OLD), open_handle(V1);
}

int main(int count, char **arguments)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    const char *what = count == 2 ? arguments[1] : "";
    if (strcmp(what, "functions") == 0) functions();
    else if (strcmp(what, "changes") == 0) changes();
    else if (strcmp(what, "connect") == 0) open_handle(OLD), open_handle(V1);
    else if (strcmp(what, "nulls") == 0) nulls();
    else return 64;
    return 0;
}
