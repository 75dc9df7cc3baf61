#ifndef STORE_CATALOG_CONTENT_HISTORY_MOVE_H
#define STORE_CATALOG_CONTENT_HISTORY_MOVE_H

#include "base/bytes.h"

#include <stddef.h>

/* The history of a renamed repository: what its tags named before, and its deleted manifests.
 * Nobody can make it shorter, so what does not fit into the renaming's entry follows in further
 * entries (from LEVEL_7 on). The cluster moves one history at a time. */

struct catalog_txn;
struct command_context;
struct command_id;

constexpr unsigned HISTORY_MOVE_MAX = 5000; /* Records per history.move. */

/* Is a part of a history still under its old name? */
bool catalog_history_is_due(struct catalog_txn *txn);
/* Move the next part; changes nothing if none is left. */
void command_history_move(struct buffer *out, const struct command_id *id, struct bytes actor);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Call this when the tags have their new name: moves their present intervals, and at most max other
 * records. */
void history_move_begin(const struct command_context *context, struct bytes from, struct bytes to,
                        size_t max);

#endif
