#ifndef BASE_TURN_RECORD_H
#define BASE_TURN_RECORD_H

#include "base/turn_cause.h"

#include <stdint.h>

/* The bookkeeping for the turns of one event loop (base/turn.h). It begins as all zeros and is not
 * thread-safe. The caller provides the time, in nanoseconds of a monotonic clock. */

constexpr int TURN_BUCKETS = 12;
constexpr int TURN_SHARES = 16; /* If a turn has more causes, the smallest shares are forgotten. */
constexpr uint64_t TURN_WINDOW_NS = 60000000000;
constexpr int TURN_TEXT_MAX = 160;

extern const unsigned turn_buckets_ms[TURN_BUCKETS];

struct turn_share {
    struct turn_cause cause;
    uint64_t ns;
};

struct turn_record {
    uint64_t buckets[TURN_BUCKETS]; /* Each turn counts only in the first bucket that it fits. */
    uint64_t count, sum_ns;
    bool is_running;
    /* Private. */
    uint64_t began_ns, switched_ns;
    struct turn_cause cause;
    struct turn_share shares[TURN_SHARES];
    unsigned n_shares;
    uint64_t window;
    struct turn_share longest[2]; /* In that window, and in the one before it. */
};

/* A turn begins, with the cause "other". */
void turn_record_begin(struct turn_record *record, uint64_t now_ns);
/* The running turn continues with another cause. */
void turn_record_switch(struct turn_record *record, struct turn_cause cause, uint64_t now_ns);
/* Ends the running turn. Returns its whole duration, and the cause that took most of it. */
struct turn_share turn_record_end(struct turn_record *record, uint64_t now_ns);
/* Returns the longest turn of the last one to two minutes, which may be the running one. */
struct turn_share turn_record_longest(const struct turn_record *record, uint64_t now_ns);

/* Compares the addresses of the strings. */
bool turn_cause_equal(struct turn_cause a, struct turn_cause b);
/* Writes "GET /v2/", "job content/repair" (a source file loses its ".c"), or "other". */
void turn_cause_format(struct turn_cause cause, char text[TURN_TEXT_MAX]);

#endif
