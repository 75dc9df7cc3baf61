#ifndef NODE_CORE_TRAFFIC_TALLY_H
#define NODE_CORE_TRAFFIC_TALLY_H

#include "store/catalog/statistics/statistics.h"

#include <stddef.h>

/* Sums that one thread adds to and another takes away, without a lock, in memory of a fixed size.
 * They are on their way to store/catalog/statistics/statistics.h. */

struct tally;

constexpr unsigned TALLY_SLOTS = 4096;

/* A figure with room for its subject. */
struct tally_sum {
    struct figure figure;
    uint8_t text[STATISTIC_SUBJECT_MAX];
};

struct tally *tally_open(void);
void tally_close(struct tally *tally);

/* For the thread that adds. False: there is no room for the subject now; an empty one always has
 * room. */
bool tally_add(struct tally *tally, const struct figure *figure);

/* For the thread that takes: move up to max sums to out, and return their number. A subject may
 * come more than once. */
size_t tally_take(struct tally *tally, struct tally_sum *out, size_t max);
/* The number of sums that wait. From any thread. */
size_t tally_size(const struct tally *tally);

#endif
