#ifndef STORE_CATALOG_TABLE_WALK_H
#define STORE_CATALOG_TABLE_WALK_H

#include "base/error.h"
#include "store/catalog/table.h"

/* A walk over all records of a view that verifies them, because LMDB has no checksums. The records
 * must match the state hash, be in order, be as many as their table counts, and be found by their
 * keys.
 *
 * Damage to the structure of LMDB's pages can also end the process during the walk, by fail_stop(),
 * a signal, or an assertion of LMDB. The next start then rebuilds the catalog, as after a crash. */

struct table_walk {
    enum table table;        /* The table of the current record. */
    struct table_cursor row; /* Its key and value, which are borrowed from the view. */
    uint64_t n, n_in_table;  /* The records so far, including the current one. */
    /* Private. */
    struct catalog_txn *txn;
    uint64_t hash[4];
    uintptr_t page_mask;
    const char *damage; /* What is wrong with the current table, or NULL. */
};

/* txn is borrowed until table_walk_close(). The walk may move between threads. */
struct table_walk table_walk(struct catalog_txn *txn);
/* Moves to the next record. Returns false after the last one, or when it finds damage. */
bool table_walk_next(struct table_walk *walk);
/* Call this after table_walk_next() has returned false. Returns OK or ERROR_CORRUPT. */
enum error table_walk_result(const struct table_walk *walk, struct reason *why);
/* Like table_walk_result(), for a running node: damage stops it with fail_stop(). */
void table_walk_require_intact(const struct table_walk *walk);
void table_walk_close(struct table_walk *walk);

/* Makes a whole walk at once, which takes seconds in a large catalog. OK or ERROR_CORRUPT. */
enum error table_walk_all(struct catalog_txn *txn, struct reason *why);

/* Returns how many walks have found the catalog intact since it was opened. Any thread. */
uint64_t table_walks_passed(struct catalog *catalog);

#endif
