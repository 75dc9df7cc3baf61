#ifndef CLI_DRILL_MEASURE_H
#define CLI_DRILL_MEASURE_H

#include <stdint.h>

/* Figures of a checked history, whose operations are sorted by their starts. */

struct drill_history;

/* Microseconds since the drill's start. */
struct drill_span {
    uint64_t from_us, to_us;
};

/* The longest time without an acknowledged write, or without an answered tag read, at any node: the
 * longest wait of a client behind a load balancer. A gap belongs, in full, to the span in which it
 * ends. is_last: no span follows, so a gap that is still open at the end belongs to this one. */
struct drill_span drill_write_gap(const struct drill_history *history, struct drill_span span,
                                  bool is_last);
struct drill_span drill_read_gap(const struct drill_history *history, struct drill_span span,
                                 bool is_last);

/* Mark as expected the failed operations at this node that overlap the time in which it was
 * broken. */
void drill_expect_errors(struct drill_history *history, unsigned node, struct drill_span broken);

struct drill_counts {
    uint64_t writes, reads, lists; /* Acknowledged, answered. */
    uint64_t refused;              /* Refused swaps, which are not errors. */
    uint64_t layers_pushed, layers_pulled;
    uint64_t errors, expected_errors; /* The first includes the second. */
    uint64_t write_p50_us, write_p99_us, read_p50_us, read_p99_us;
    uint64_t balancer_slowest_us; /* The longest request through a load balancer, or 0. */
};

void drill_count(const struct drill_history *history, struct drill_counts *out);
/* The failed operations that ended in the span: the expected ones, or the others. */
uint64_t drill_errors_in(const struct drill_history *history, struct drill_span span,
                         bool is_expected);

constexpr int DRILL_BUCKETS = 160;

/* The run in equal time slices; operations count where they ended. */
struct drill_timeline {
    uint64_t bucket_us;
    uint64_t writes[DRILL_BUCKETS], reads[DRILL_BUCKETS], errors[DRILL_BUCKETS];
    uint64_t expected_errors[DRILL_BUCKETS]; /* Part of errors. */
    uint64_t slowest_us[DRILL_BUCKETS];      /* The slowest acknowledged write. */
};

void drill_timeline(const struct drill_history *history, uint64_t to_us,
                    struct drill_timeline *out);

#endif
