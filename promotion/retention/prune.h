#ifndef PROMOTION_RETENTION_PRUNE_H
#define PROMOTION_RETENTION_PRUNE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Pruning removes history that is older than its lifetime (store/catalog/history_lifetimes.h) and
 * that nothing needs (docs/decisions/0061-cutting-history.md). The leader reads through the history
 * with prune_search(), and proposes history.cut only where that finds something. The command names
 * a place and no records: apply judges each of them itself, so it cannot be out of date. */

struct command_id;

/* The work of one search or command, in small records; large ones count as several. */
constexpr unsigned PRUNE_WORK_MAX = 256;

/* A place in the history; zeros: its beginning. */
struct prune_place {
    /* Private. */
    uint64_t kind;
    struct table_key key;
};

enum prune_search {
    PRUNE_FOUND, /* The record at the place may go. */
    PRUNE_LATER, /* Nothing so far: search on from the place. */
    PRUNE_END,   /* Nothing is left after the place. */
};

/* The records in the tables of this part, whether or not they may go. Takes constant time. */
uint64_t history_count(struct catalog_txn *txn, enum history_part part);

/* Advance *place to the next record that may go at the time by_ms. */
enum prune_search prune_search(struct catalog_txn *txn, uint64_t by_ms, struct prune_place *place);

/* Remove what may go at by_ms, or at the entry's time if that is earlier, from the place on. */
void command_history_prune(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t by_ms, const struct prune_place *place);
/* From the body of its result: the number of records that went. */
enum error prune_result_read(struct bytes body, uint64_t *n_pruned);

#endif
