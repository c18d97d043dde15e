// Prints one figure of the libquorum that it runs with. LibquorumMeasure.cs runs it with both libraries in turn.
//
//   measure calls N      median of N calls back to back, in us
//   measure pauses N     median of N calls, each after a pause of 5 ms, in us
//   measure connects N   median of N connections, in ms
//   measure threads MS   calls per second of 8 threads with a handle each, during MS milliseconds
//   measure memory 1     resident memory after the first connection, in bytes
#include <corosync/quorum.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { THREADS = 8, WARM_UP = 1000 };

static atomic_long calls;
static atomic_bool is_over;

static double microseconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1e6 + now.tv_nsec / 1e3;
}

static quorum_handle_t open_handle(void)
{
    quorum_handle_t handle;
    uint32_t type;
    if (quorum_model_initialize(&handle, QUORUM_MODEL_V1, NULL, &type, NULL) != CS_OK) exit(1);
    return handle;
}

static void ask(quorum_handle_t handle)
{
    int quorate;
    if (quorum_getquorate(handle, &quorate) != CS_OK) exit(1);
}

static int compare(const void *one, const void *other)
{
    double a = *(const double *)one, b = *(const double *)other;
    return (a > b) - (a < b);
}

static double median(double *times, int count)
{
    qsort(times, count, sizeof *times, compare);
    return times[count / 2];
}

static double time_calls(int count, int pause)
{
    double *times = calloc(count, sizeof *times);
    quorum_handle_t handle = open_handle();
    for (int i = 0; i < WARM_UP; i++) ask(handle);
    for (int i = 0; i < count; i++) {
        if (pause) usleep(pause);
        double start = microseconds();
        ask(handle);
        times[i] = microseconds() - start;
    }
    return median(times, count);
}

static double time_connects(int count)
{
    double *times = calloc(count, sizeof *times);
    for (int i = 0; i < count; i++) {
        double start = microseconds();
        quorum_handle_t handle = open_handle();
        times[i] = microseconds() - start;
        quorum_finalize(handle);
        // The daemon removes the connection's files meanwhile.
        usleep(3000);
    }
    return median(times, count) / 1000;
}

static void *keep_asking(void *handle)
{
    long own = 0;
    for (; !is_over; own++) ask((quorum_handle_t)handle);
    calls += own;
    return NULL;
}

static double count_calls(int milliseconds)
{
    pthread_t threads[THREADS];
    quorum_handle_t handles[THREADS];
    for (int i = 0; i < THREADS; i++) handles[i] = open_handle();
    double start = microseconds();
    for (int i = 0; i < THREADS; i++) pthread_create(&threads[i], NULL, keep_asking, (void *)handles[i]);
    usleep(milliseconds * 1000);
    is_over = 1;
    for (int i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
    return calls * 1e6 / (microseconds() - start);
}

static double resident_bytes(void)
{
    ask(open_handle());
    char line[256];
    long size = 0;
    FILE *file = fopen("/proc/self/smaps_rollup", "r");
    while (fgets(line, sizeof line, file)) sscanf(line, "Rss: %ld", &size);
    return size * 1024.0;
}

int main(int length, char **arguments)
{
    int count = length == 3 ? atoi(arguments[2]) : 0;
    if (count <= 0) return 64;
    const char *what = arguments[1];
    if (strcmp(what, "calls") == 0) printf("%f\n", time_calls(count, 0));
    else if (strcmp(what, "pauses") == 0) printf("%f\n", time_calls(count, 5000));
    else if (strcmp(what, "connects") == 0) printf("%f\n", time_connects(count));
    else if (strcmp(what, "threads") == 0) printf("%f\n", count_calls(count));
    else if (strcmp(what, "memory") == 0) printf("%f\n", resident_bytes());
    else return 64;
    return 0;
}
