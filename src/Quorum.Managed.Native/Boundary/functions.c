// The ten functions of corosync/quorum.h. Libquorum.cs does their work.
//
// They begin in C so that no code of the program ever runs above a frame of .NET. A callback may therefore leave by
// longjmp or by a C++ exception, and a thread that waits for an event may be cancelled. .NET survives none of these.
#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stddef.h>

#include "boundary.h"

#define CALL(function, ...) ({ \
    struct visit visit; \
    int entered = runtime_enter(&visit); \
    entered == OK ? runtime_leave(&visit, function(__VA_ARGS__)) : entered; \
})

enum { MODEL_V0, MODEL_V1 };
enum { DISPATCH_ONE = 1, DISPATCH_ALL, DISPATCH_BLOCKING, DISPATCH_ONE_NONBLOCKING };

// quorum_model_v1_data_t. quorum_model_v0_data_t ends after the first callback.
struct model_data {
    int model;
    void *quorum, *node_list;
};

static atomic_int open_handles;

static int initialize(uint64_t *handle, int model, void *quorum, void *node_list, uint32_t *type, void *context)
{
    uint32_t unwanted;
    if (!handle) return ERR_INVALID_PARAM;
    int error = ++open_handles > MOST_HANDLES
        ? ERR_NO_MEMORY
        : CALL(managed_initialize, handle, model, quorum, node_list, type ? type : &unwanted, context);
    if (error != OK) open_handles--;
    return error;
}

int quorum_initialize(uint64_t *handle, void **callbacks, uint32_t *type)
{
    return initialize(handle, MODEL_V0, callbacks ? *callbacks : NULL, NULL, type, NULL);
}

int quorum_model_initialize(uint64_t *handle, int model, struct model_data *data, uint32_t *type, void *context)
{
    if (model != MODEL_V0 && model != MODEL_V1) return ERR_INVALID_PARAM;
    void *node_list = data && model == MODEL_V1 ? data->node_list : NULL;
    return initialize(handle, model, data ? data->quorum : NULL, node_list, type, context);
}

int quorum_finalize(uint64_t handle)
{
    int error = CALL(finalize_with_descriptor, handle);
    if (error == OK) open_handles--;
    return error;
}

int quorum_getquorate(uint64_t handle, int *quorate) { return CALL(managed_getquorate, handle, quorate); }
int quorum_trackstart(uint64_t handle, unsigned flags) { return CALL(managed_trackstart, handle, flags); }
int quorum_trackstop(uint64_t handle) { return CALL(managed_trackstop, handle); }
int quorum_fd_get(uint64_t handle, int *fd) { return CALL(give_descriptor, handle, fd); }
int quorum_context_get(uint64_t handle, void **context) { return CALL(managed_context_get, handle, context); }
int quorum_context_set(uint64_t handle, void *context) { return CALL(managed_context_set, handle, context); }

static void call_back(uint64_t handle, struct notification *n)
{
    typedef void quorum_v0(uint64_t, uint32_t, uint64_t, uint32_t, uint32_t *);
    typedef void quorum_v1(uint64_t, uint32_t, struct ring, uint32_t, uint32_t *);
    typedef void node_list(uint64_t, struct ring, uint32_t, uint32_t *, uint32_t, uint32_t *, uint32_t, uint32_t *);

    if (n->kind == QUORUM_V0) {
        ((quorum_v0 *)n->callback)(handle, n->quorate, n->ring.sequence, n->members.count, n->members.nodes);
    } else if (n->kind == QUORUM_V1) {
        ((quorum_v1 *)n->callback)(handle, n->quorate, n->ring, n->members.count, n->members.nodes);
    } else {
        ((node_list *)n->callback)(handle, n->ring, n->members.count, n->members.nodes, n->joined.count,
                                   n->joined.nodes, n->left.count, n->left.nodes);
    }
}

// May return early. If another thread finalizes the handle just now, the descriptor's number can already belong to
// something else, so the wait has a limit. If the process has no descriptor left, the limit is short.
static void wait_for_event(uint64_t handle)
{
    int before = errno;
    struct pollfd events = { .fd = -1, .events = POLLIN };
    int limit = CALL(managed_fd_get, handle, &events.fd) == OK ? 2000 : 10;
    poll(&events, 1, limit);
    errno = before;
}

int quorum_dispatch(uint64_t handle, int flags)
{
    if (flags < DISPATCH_ONE || flags > DISPATCH_ONE_NONBLOCKING) return ERR_INVALID_PARAM;
    for (;;) {
        struct notification next;
        int error = CALL(managed_take, handle, &next);
        if (error == OK) {
            if (next.callback) call_back(handle, &next);
            // The callback may have finalized the handle, which the result must show.
            void *unused;
            if (flags == DISPATCH_ONE || flags == DISPATCH_ONE_NONBLOCKING) {
                return CALL(managed_context_get, handle, &unused);
            }
        } else if (error != ERR_TRY_AGAIN || flags == DISPATCH_ONE_NONBLOCKING) {
            return error;
        } else if (flags == DISPATCH_ALL) {
            return OK;
        } else {
            wait_for_event(handle);
        }
    }
}
