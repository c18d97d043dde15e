// The descriptors that quorum_fd_get gives to the program. Each is a duplicate of the one on which quorum_dispatch
// waits. If they were the same and the program closed it, dispatch would spin, or wait on one of the program's files.
//
// These functions run between runtime_enter and runtime_leave. So no signal handler, cancellation or fork meets the
// lock while it is held.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "boundary.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int count;
static struct given {
    uint64_t handle;
    int descriptor;
    ino_t file;
} given[MOST_HANDLES];

// Returns count if the handle has no descriptor yet.
static int find(uint64_t handle)
{
    int index = 0;
    while (index < count && given[index].handle != handle) index++;
    return index;
}

// Returns 0 for a number that is not open.
static ino_t file_of(int descriptor)
{
    struct stat status;
    return fstat(descriptor, &status) == 0 ? status.st_ino : 0;
}

struct result give_descriptor(uint64_t handle, int *fd)
{
    int own;
    pthread_mutex_lock(&lock);
    struct result result = managed_fd_get(handle, fd ? &own : NULL);
    int index = find(handle);
    if (result.error == OK && index == count) {
        // Above 2, because a daemon may close its standard streams and open them again later.
        int copy = fcntl(own, F_DUPFD_CLOEXEC, 3);
        if (copy >= 0) given[count++] = (struct given){ handle, copy, file_of(copy) };
        else result = (struct result){ ERR_LIBRARY, errno };
    }

    if (result.error == OK) *fd = given[index].descriptor;
    pthread_mutex_unlock(&lock);
    return result;
}

struct result finalize_with_descriptor(uint64_t handle)
{
    pthread_mutex_lock(&lock);
    struct result result = managed_finalize(handle);
    int index = find(handle);
    if (index < count) {
        // The program may have closed it, and have another file under this number. Over sockets the descriptor is an
        // epoll, which this cannot tell from another epoll, eventfd or timerfd: they share one inode.
        if (file_of(given[index].descriptor) == given[index].file) close(given[index].descriptor);
        given[index] = given[--count];
    }

    pthread_mutex_unlock(&lock);
    return result;
}
