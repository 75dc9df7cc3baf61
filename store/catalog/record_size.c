#include "store/catalog/record_size.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdio.h>

static void refuse(const struct undo_change *change, size_t size, bool is_new,
                   struct outcome *outcome)
{
    char advice[256] = "Split the change into smaller ones, each with fewer images or entries";

    if (change->table == TABLE_HOLDS && is_new) {
        snprintf(advice, sizeof advice,
                 "A quarantine stores every image of its index. Quarantine the nested indexes one "
                 "by one instead");
    } else if (change->table == TABLE_HOLDS) {
        snprintf(advice, sizeof advice,
                 "The quarantine " BYTES_FMT " covers too many images. Quarantine its nested "
                 "indexes one by one, and then lift it",
                 BYTES_ARG(change->key));
    }
    (void)outcome_fail(outcome, ERROR_TOO_LARGE,
                       "this change needs a record of %zu bytes in the table %s, but the limit is "
                       "%u bytes, so nothing was changed. %s",
                       size, table_name(change->table), RECORD_SIZE_MAX, advice);
}

void record_size_check(struct catalog_txn *txn, struct outcome *outcome)
{
    const struct undo *undo = &txn->catalog->undo;
    bool may_have_one = txn->catalog->has_put_large_record;
    struct undo_change change;

    txn->catalog->has_put_large_record = false;
    if (!may_have_one || replays_below(txn, LEVEL_9)) {
        return;
    }
    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        struct bytes value, old;
        bool is_new;

        if (table_get(txn, change.table, change.key, &value) != OK ||
            value.size <= RECORD_SIZE_MAX) {
            continue;
        }
        is_new = !undo_get_original(undo, txn, change.table, change.key, &old);
        if (is_new || value.size > old.size) {
            refuse(&change, value.size, is_new, outcome);
            return;
        }
    }
}
