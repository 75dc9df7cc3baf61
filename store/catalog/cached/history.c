#include "store/catalog/cached/history.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr unsigned LOOKED_AT =
    16; /* More than the tags of a usual image, so that the history shrinks. */

/* In TABLE_META: the place in the remote's history where the next cleanup begins. */
static struct table_key cursor_key(struct bytes remote)
{
    return key_of_names(BYTES_LITERAL("history-cursor"), remote);
}

void history_tidy(const struct command_context *context, struct bytes repository)
{
    struct table_key prefix, cursor, from;
    struct remote_record remote;
    struct bytes value;

    if (context->stamp_ms < HISTORY_KEPT_MS ||
        !remote_of_repository(context->txn, repository, &remote)) {
        return;
    }
    prefix = from = remote_prefix(remote.name);
    cursor = cursor_key(remote.name);
    if (table_get(context->txn, TABLE_META, table_key_view(&cursor), &value) == OK) {
        CHECK(value.size <= sizeof from.data);
        memcpy(from.data, value.data, value.size);
        from.size = value.size;
    }
    if (tag_intervals_forget(context->txn, table_key_view(&prefix),
                             context->stamp_ms - HISTORY_KEPT_MS, LOOKED_AT, &from)) {
        (void)table_delete(context->txn, TABLE_META, table_key_view(&cursor));
    } else {
        table_put(context->txn, TABLE_META, table_key_view(&cursor), table_key_view(&from));
    }
}

bool history_forget(struct catalog_txn *txn, struct bytes remote, size_t max)
{
    struct table_key prefix = remote_prefix(remote), from = prefix, cursor = cursor_key(remote);

    (void)table_delete(txn, TABLE_META, table_key_view(&cursor));
    return tag_intervals_forget(txn, table_key_view(&prefix), UINT64_MAX, max, &from);
}
