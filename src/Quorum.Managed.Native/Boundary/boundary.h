// What the C files and Libquorum.cs have in common.
#include <stdbool.h>
#include <stdint.h>

// The values of cs_error_t that are returned from C.
enum { OK = 1, ERR_LIBRARY = 2, ERR_TRY_AGAIN = 6, ERR_INVALID_PARAM = 7, ERR_NO_MEMORY = 8, ERR_BUSY = 10 };

// About 8,000 handles fill .NET's heap, and the garbage collector crashes when it is full.
enum { MOST_HANDLES = 4096 };

// Result.cs
struct result {
    int error, cause;
};

// Notification.cs
struct ring {
    uint32_t node;
    uint64_t sequence;
};

struct list {
    uint32_t count, nodes[384];
};

struct notification {
    void (*callback)(void);
    enum { QUORUM_V0, QUORUM_V1, NODE_LIST } kind;
    uint32_t quorate;
    struct ring ring;
    struct list members, joined, left;
};

// Libquorum.cs
struct result managed_initialize(uint64_t *handle, int model, void *quorum, void *node_list, uint32_t *type,
                                 void *context);
struct result managed_finalize(uint64_t handle);
struct result managed_getquorate(uint64_t handle, int *quorate);
struct result managed_trackstart(uint64_t handle, unsigned flags);
struct result managed_trackstop(uint64_t handle);
struct result managed_fd_get(uint64_t handle, int *fd);
struct result managed_context_get(uint64_t handle, void **context);
struct result managed_context_set(uint64_t handle, void *context);
struct result managed_take(uint64_t handle, struct notification *next);

// descriptors.c: managed_fd_get and managed_finalize, with a descriptor of the program's own.
struct result give_descriptor(uint64_t handle, int *fd);
struct result finalize_with_descriptor(uint64_t handle);

// memory.c
bool has_memory_to_start(void);
bool has_memory_for_thread(void);

// What the program's thread was like before it entered .NET.
struct visit {
    int error_number, cancel_state;
};

// Each call into .NET stands between these two. If enter does not return OK, the call must not be made.
int runtime_enter(struct visit *visit);
int runtime_leave(const struct visit *visit, struct result result);
