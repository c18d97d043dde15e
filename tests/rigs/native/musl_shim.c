// What glibc's builds of libstdc++ and libgcc want of glibc and musl lacks. With it, under the name of glibc's loader,
// .NET's programs for musl run on a root directory that has Debian's musl and Debian's libstdc++. See
// tests/rigs/versions/make-musl-root.sh.
#include <locale.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

char __libc_single_threaded = 0;

// libgcc defines these two for old programs only, which musl takes for undefined. No processor feature is told.
struct
{
    unsigned vendor, type, subtype, features[1];
} __cpu_model;

int __cpu_indicator_init(void)
{
    return 0;
}

// By the destructors of thread-local objects, .NET learns that a thread has ended.
struct destruction
{
    void (*destructor)(void *);
    void *object;
    struct destruction *earlier;
};

static pthread_key_t destructions;

static void destroy(void *newest)
{
    for (struct destruction *one = newest, *earlier; one; one = earlier)
    {
        one->destructor(one->object);
        earlier = one->earlier;
        free(one);
    }
}

static void create_key(void)
{
    pthread_key_create(&destructions, destroy);
}

int __cxa_thread_atexit_impl(void (*destructor)(void *), void *object, void *module)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_key);
    struct destruction *one = malloc(sizeof *one);
    if (!one) return -1;
    *one = (struct destruction){destructor, object, pthread_getspecific(destructions)};
    return pthread_setspecific(destructions, one);
}

// Not found: libgcc then asks dl_iterate_phdr.
int _dl_find_object(void *address, void *result)
{
    return -1;
}

size_t __strftime_l(char *text, size_t size, const char *format, const struct tm *time, locale_t locale)
{
    return strftime_l(text, size, format, time, locale);
}

unsigned arc4random(void)
{
    unsigned value = 0;
    (void)getrandom(&value, sizeof value, 0);
    return value;
}
