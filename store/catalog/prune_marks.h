#ifndef STORE_CATALOG_PRUNE_MARKS_H
#define STORE_CATALOG_PRUNE_MARKS_H

#include "base/bytes.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* How far history has been pruned, so that a question about an earlier time gets no wrong answer.
 * The audit trail and the promotions have one mark each; the history of tags has one for each
 * repository, since a quiet stage stays complete while busy ones are pruned. */

struct prune_mark {
    uint64_t n; /* Records that were pruned. */
    /* The latest end of any of them, as a time and as an index of the log: from then on, the
     * history is complete. 0: it always is. */
    uint64_t time_ms, index;
};

/* repository: for HISTORY_TAGS; otherwise empty. Zeros if nothing was pruned. */
struct prune_mark catalog_prune_mark(struct catalog_txn *txn, enum history_part part,
                                     struct bytes repository);

/* The marks of all repositories whose history of tags was pruned, by name. */
#define TAG_PRUNE_FOR_EACH(repository, mark, txn)                                                  \
    PAIR_FOR_EACH (repository, mark, tag_prune_cursor(txn), tag_prune_next)
struct table_cursor tag_prune_cursor(struct catalog_txn *txn);
bool tag_prune_next(struct table_cursor *cursor, struct bytes *repository, struct prune_mark *out);

/* --- for apply functions ---------------------------------------------------------------------- */

/* Add to the number, and advance the time and the index if these are later. */
void prune_mark_add(struct catalog_txn *txn, enum history_part part, struct bytes repository,
                    struct prune_mark more);
/* The history of a repository gets another name. */
void prune_mark_rename(struct catalog_txn *txn, struct bytes from, struct bytes to);

#endif
