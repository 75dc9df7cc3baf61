#ifndef PROMOTION_RETENTION_CUT_H
#define PROMOTION_RETENTION_CUT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Cutting removes history that is older than its lifetime (store/catalog/history_lifetimes.h) and
 * that nothing needs (docs/decisions/0061-cutting-history.md). The leader reads through the history
 * with cut_search(), and proposes history.cut only where that finds something. The command names a
 * place and no records: apply judges each of them itself, so it cannot be out of date. */

struct command_id;

/* The work of one search or command, in small records; large ones count as several. */
#define CUT_WORK_MAX 256u

/* A place in the history; zeros: its beginning. */
struct cut_place {
    /* Private. */
    uint64_t kind;
    struct table_key key;
};

enum cut_search {
    CUT_FOUND, /* The record at the place may go. */
    CUT_LATER, /* Nothing so far: search on from the place. */
    CUT_END,   /* Nothing is left after the place. */
};

/* The records in the tables of this part, whether or not they may go. Takes constant time. */
uint64_t history_count(struct catalog_txn *txn, enum history_part part);

/* Advance *place to the next record that may go at the time by_ms. */
enum cut_search cut_search(struct catalog_txn *txn, uint64_t by_ms, struct cut_place *place);

/* Remove what may go at by_ms, or at the entry's time if that is earlier, from the place on. */
void command_history_cut(struct buffer *out, const struct command_id *id, struct bytes actor,
                         uint64_t by_ms, const struct cut_place *place);
/* From the body of its result: the number of records that went. */
enum error cut_result_read(struct bytes body, uint64_t *n_cut) MUST_USE;

#endif
