#ifndef STORE_CATALOG_MACHINE_INVENTORY_H
#define STORE_CATALOG_MACHINE_INVENTORY_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/backup/lineage.h"

#include <stdint.h>

/* The inventory of a state lists all content that a backup of it must have. A node sends it with
 * the state, so that a program can back up a cluster whose catalog it cannot open. It is text:
 *
 *   {"version": 1, "cluster", "level", "time", "state", "keep_deleted_ms" (only with a bucket),
 *    "ancestors" (store/catalog/backup/lineage.h; version 0.9 leaves them out)}
 *   DIGEST SIZE FLAGS     for each item; r: replaceable, b: in the bucket, -: neither
 *   DIGEST                of all lines before
 *
 * Programs of earlier levels read it, and ignore unknown members of the first line. If such a
 * program could not make a complete backup from it any more, raise the version, which it refuses.
 */

struct catalog_txn;

struct inventory_head {
    struct lineage lineage;
    unsigned level;
    uint64_t time_ms;    /* The cluster's time of day when the state was taken. */
    struct digest state; /* The SHA-256 of the state's file. */
    bool has_bucket;
    uint64_t keep_deleted_ms; /* How long the bucket keeps deleted objects. */
};

struct inventory_item {
    struct digest digest;
    uint64_t size;
    bool is_replaceable; /* It can be fetched or made again. */
    bool is_in_bucket;
    bool is_cold; /* It may leave the disks. Only inventory_list() sets this. */
};

typedef void (*inventory_visit)(void *data, const struct inventory_item *item);

/* Visit all content of the state, each digest once. Backups and restores know no other content, so
 * a level that keeps content in a new way must add it here. */
void inventory_list(struct catalog_txn *txn, inventory_visit visit, void *data);

/* Pass the inventory to sink in pieces, and return the first error of sink. */
enum error inventory_write(struct catalog_txn *txn, uint64_t time_ms, const struct digest *state,
                           enum error (*sink)(void *data, struct bytes piece), void *data);
/* ERROR_CORRUPT: the text is damaged or incomplete. ERROR_UNSUPPORTED: it is intact, but this
 * program does not understand all of it; some items may have been visited by then. */
enum error inventory_read(struct bytes text, struct inventory_head *head, inventory_visit visit,
                          void *data, struct reason *why);

#endif
