#ifndef STORE_CATALOG_BACKUP_LINEAGE_H
#define STORE_CATALOG_BACKUP_LINEAGE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Where a cluster's state comes from. A restore, a recovery and a take-over each make a new cluster
 * from the state of another one, its ancestor, and continue that one's log indexes. */

struct catalog_txn;

constexpr int LINEAGE_ID_SIZE = 33;       /* A cluster's id and its NUL. */
constexpr int LINEAGE_ANCESTORS_MAX = 32; /* Earlier ones are left out. */

struct ancestor {
    char cluster[LINEAGE_ID_SIZE];
    uint64_t index; /* Its last log entry that was inherited. It may have written more. */
};

struct lineage {
    char cluster[LINEAGE_ID_SIZE];                    /* "": unknown. */
    struct ancestor ancestors[LINEAGE_ANCESTORS_MAX]; /* The nearest first. */
    size_t n_ancestors;
};

/* Reads the whole audit trail, so do not call it on an event loop. Ancestors whose records were
 * pruned are left out. */
void catalog_lineage(struct catalog_txn *txn, struct lineage *out);

/* True if the state that a cluster had at this log index is part of the lineage's history. */
bool lineage_includes(const struct lineage *lineage, const char *cluster, uint64_t index);

/* Set the members "cluster" and, if there are any, "ancestors": [{"cluster", "index"}, ...]. */
void lineage_write(const struct lineage *lineage, json_t *object);
/* Read these members. The object may be NULL, and may lack them. */
void lineage_read(const json_t *object, struct lineage *out);

#endif
