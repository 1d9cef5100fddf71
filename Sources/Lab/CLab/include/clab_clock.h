// The page that holds a lab host's clock rate, one file per host. The supervisor
// writes it. The host's programs read it through CLabClock whenever they read the clock.
#pragma once
#include <stdint.h>
#include <time.h>

/// shown = shown_anchor + (real - real_anchor) x (1 + parts_per_billion / 10^9), all of CLOCK_MONOTONIC_RAW,
/// which the daemons count by.
struct clab_clock_page {
    uint64_t version;      // odd during an update
    int64_t real_anchor;   // nanoseconds of the machine's clock
    int64_t shown_anchor;  // what the host's clock showed then
    int64_t parts_per_billion;
};

/// Converts the machine's time to the host's time.
static inline int64_t clab_clock_shown(const struct clab_clock_page *page, int64_t real) {
    int64_t passed = real - page->real_anchor;
    return page->shown_anchor + passed + (int64_t)((__int128)passed * page->parts_per_billion / 1000000000);
}

/// Changes the clock's rate without a jump.
///
/// Creates the file if it is missing. Returns 0 or a negated errno.
int clab_clock_set(const char *path, int64_t parts_per_billion);
