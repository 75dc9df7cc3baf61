#ifndef STORE_CATALOG_CONTENT_NEWEST_H
#define STORE_CATALOG_CONTENT_NEWEST_H

#include "base/bytes.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Tags and repositories by the time of their last change, newest first, for lists that show a few
 * of many: the cost of a walk depends only on the visited entries.
 *
 * The order is kept from LEVEL_6 on. Tags that were set before are older than all others.
 * The leader adds them to the order with tag.order, some in each command. Until then, a walk that
 * reaches them has to read and sort all tags of the repository, and repositories that are not in
 * the order yet come last, by name. */

struct command_id;

/* An entry, to continue after it. Without a time: a repository without a change since
 * LEVEL_6; without both: the start of a walk. */
struct newest_place {
    uint64_t since_ms;
    struct bytes name;
};

/* Negative if the tag at a comes before that at b in a walk, and 0 if they are the same. */
int newest_compare(const struct newest_place *a, const struct newest_place *b);

/* The tags of a repository after a place, by tag_order_ms(). Names are borrowed
 * from the transaction. */
#define NEWEST_TAG_FOR_EACH(place, txn, repository, after)                                         \
    WALK_FOR_EACH (place, newest_tags, newest_tags(txn, repository, after))
struct newest_tags {
    /* Private. */
    struct catalog_txn *txn;
    struct bytes repository;
    struct newest_place after;
    struct table_cursor ordered;
    uint64_t end_ms;          /* Later tags are in the order; 0: the order is still empty. */
    bool has_old;             /* Earlier ones are not all in it, and are taken from old instead. */
    bool is_in_old;           /* The walk has reached them. */
    struct newest_place *old; /* Sorted. */
    size_t n_old, next_old;
};
struct newest_tags newest_tags(struct catalog_txn *txn, struct bytes repository,
                               const struct newest_place *after);
bool newest_tags_next(struct newest_tags *walk, struct newest_place *out);
void newest_tags_close(struct newest_tags *walk);

/* The same for repositories, by the time of their newest tag. */
#define NEWEST_REPOSITORY_FOR_EACH(place, txn, after)                                              \
    WALK_FOR_EACH (place, newest_repositories, newest_repositories(txn, after))
struct newest_repositories {
    /* Private. */
    struct table_cursor ordered, by_name;
};
struct newest_repositories newest_repositories(struct catalog_txn *txn,
                                               const struct newest_place *after);
bool newest_repositories_next(struct newest_repositories *walk, struct newest_place *out);
void newest_repositories_close(struct newest_repositories *walk);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* In apply: the tag was set at since_ms, or no longer has that time. */
void newest_add(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                uint64_t since_ms);
void newest_remove(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                   uint64_t since_ms);
/* The repository was renamed, and its tags are already in the order under the new name. */
void newest_rename(struct catalog_txn *txn, struct bytes from, struct bytes to);

#endif
