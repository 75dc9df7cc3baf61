#ifndef PROMOTION_LIFECYCLE_DEPENDENCIES_H
#define PROMOTION_LIFECYCLE_DEPENDENCIES_H

#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

/* Tells which changes of the catalog (store/catalog/changes.h) can alter the evaluation of a
 * promotion. A topic is a hash of something that changes, such as a repository. */

struct catalog;
struct evaluation;
struct promotion;

/* What one evaluation has read. All zero: nothing. */
struct dependencies {
    uint64_t *topics;
    size_t n_topics;
    bool waits_for_copies;
};

/* What has changed between two calls of change_set_read(). It begins as all zeros. */
struct change_set {
    bool has_promotions; /* A promotion has changed, or may have. */
    bool has_all;        /* A change may concern every promotion. */
    /* Private. */
    uint64_t *slots; /* The topics; 0: an empty slot. */
    bool has_topics, has_copies;
};

/* Replaces *out with the dependencies of a promotion that was just evaluated. */
void dependencies_find(const struct promotion *promotion, const struct evaluation *evaluation,
                       struct dependencies *out);
/* Adds a repository that the evaluation itself has not read. */
void dependencies_add_repository(struct dependencies *dependencies, struct bytes repository);
void dependencies_release(struct dependencies *dependencies);
/* The earliest time after now_ms at which a gate passes by itself, or UINT64_MAX. */
uint64_t dependencies_next_ms(const struct evaluation *evaluation, uint64_t now_ms);

/* Replaces the set with the changes since *cursor, and moves that on, like catalog_changes(). */
void change_set_read(struct change_set *set, struct catalog *catalog, uint64_t *cursor);
void change_set_release(struct change_set *set);
/* These two are for a set that was read, and do not consider has_all. record_key is from
 * promotion_change_key(). */
bool change_set_has_record(const struct change_set *set, uint64_t record_key);
bool change_set_concerns(const struct change_set *set, const struct dependencies *dependencies);

#endif
