// Keeps .NET from crashing the program when memory is short. .NET reports most failed allocations by an exception,
// which becomes CS_ERR_NO_MEMORY. This file is for those that it does not survive.
#define _GNU_SOURCE
#include <stdalign.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "boundary.h"

// The heap's range from the project file with what .NET maps besides, and the part that it makes writable at once.
enum { ADDRESS_SPACE = (64 + 16) << 20, WRITABLE = 4 << 20 };

static bool can_map(size_t size, int protection)
{
    void *range = mmap(NULL, size, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return range != MAP_FAILED && munmap(range, size) == 0;
}

// .NET aborts if it cannot make its heap, as under a low ulimit -v or ulimit -d.
bool has_memory_to_start(void)
{
    return can_map(ADDRESS_SPACE, PROT_NONE) && can_map(WRITABLE, PROT_READ | PROT_WRITE);
}

// .NET aborts if pthread_getattr_np, which allocates, cannot tell it the stack of a new thread.
bool has_memory_for_thread(void)
{
    void *volatile block = malloc(16 << 10);
    bool has_memory = block != NULL;
    free(block);
    return has_memory;
}

// The garbage collector allocates small tables with C++'s new[] in the middle of a collection, and uses them even if
// that has failed. So it gets them from this reserve when malloc has nothing. The tables only grow, by doubling, and
// the reserve holds all their sizes for our heap. It is therefore never given back.
enum { LARGEST_TABLE = 16 << 10 };
static alignas(max_align_t) char reserve[4 * LARGEST_TABLE];
static atomic_size_t reserve_used;

// operator new[](size_t, std::nothrow_t)
void *__wrap__ZnamRKSt9nothrow_t(size_t size, const void *nothrow)
{
    (void)nothrow;
    void *block = malloc(size);
    if (block || size > LARGEST_TABLE) return block;
    size_t rounded = (size / alignof(max_align_t) + 1) * alignof(max_align_t);
    size_t start = atomic_fetch_add(&reserve_used, rounded);
    return start + rounded <= sizeof reserve ? reserve + start : NULL;
}

// operator delete[](void *)
void __wrap__ZdaPv(void *block)
{
    if ((uintptr_t)block - (uintptr_t)reserve >= sizeof reserve) free(block);
}
