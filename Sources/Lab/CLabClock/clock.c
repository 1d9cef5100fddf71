// A drifting clock for the programs of one lab host. CLOCK_MONOTONIC_RAW runs at the rate in the page that
// HOLDFAST_LAB_CLOCK names. All other clocks and all timers are the machine's.
#define _GNU_SOURCE
#include "clab_clock.h"
#include "clab_clock_shim.h"
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static const struct clab_clock_page *shared;
static int (*real_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void prepare(void) {
    if (real_gettime) return;
    real_gettime = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
    const char *path = getenv("HOLDFAST_LAB_CLOCK");
    if (!path) return;
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) abort(); // never run without the drift that the lab expects
    void *page = mmap(NULL, sizeof *shared, PROT_READ, MAP_SHARED, descriptor, 0);
    close(descriptor);
    if (page == MAP_FAILED) abort();
    shared = page;
}

/// Returns a consistent copy of the page.
static struct clab_clock_page look(void) {
    struct clab_clock_page copy;
    uint64_t before, after;
    do {
        before = __atomic_load_n(&shared->version, __ATOMIC_ACQUIRE);
        copy = *(const volatile struct clab_clock_page *)shared;
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        after = __atomic_load_n(&shared->version, __ATOMIC_RELAXED);
    } while (before != after || before % 2 != 0);
    return copy;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    prepare(); // another library's constructor may ask before ours has run, as that of GnuTLS does
    int result = real_gettime(clock, time);
    if (result == 0 && clock == CLOCK_MONOTONIC_RAW && shared) {
        struct clab_clock_page page = look();
        int64_t shown = clab_clock_shown(&page, (int64_t)time->tv_sec * 1000000000 + time->tv_nsec);
        *time = (struct timespec){.tv_sec = shown / 1000000000, .tv_nsec = shown % 1000000000};
    }
    return result;
}
