#include "store/catalog/content/migrations/tag_order.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* In TABLE_META: the last key of TABLE_TAGS that tag.order has handled. No record: it is done. */
#define TAG_ORDER_KEY BYTES_LITERAL("tag-order-cursor")
constexpr unsigned ORDER_MAX = 256; /* Tags of one tag.order. */

void tag_order_begin(const struct command_context *context, unsigned former_level)
{
    if (former_level < LEVEL_6 && !replays_below(context->txn, LEVEL_6) &&
        table_count(context->txn, TABLE_TAGS) > 0) {
        table_put(context->txn, TABLE_META, TAG_ORDER_KEY, BYTES_NONE);
    }
}

bool catalog_order_is_due(struct catalog_txn *txn)
{
    struct bytes value;

    return table_get(txn, TABLE_META, TAG_ORDER_KEY, &value) == OK;
}

void command_tag_order(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_begin(out, COMMAND_TAG_ORDER, id, actor);
    pack_nil(out);
}

/* Tags set since end_ms are already in the order. */
static void order_key(struct catalog_txn *txn, struct bytes key, uint64_t end_ms)
{
    struct bytes tag = key, repository = key_take_name(&tag);
    struct tag_record record;
    enum error error = catalog_tag(txn, repository, tag, &record);

    CHECK(error == OK);
    if (record.time_ms <= end_ms) {
        newest_add(txn, repository, tag, record.time_ms);
    }
}

void apply_tag_order(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    uint64_t end_ms = catalog_level_since(txn, LEVEL_6);
    struct table_key key;
    struct bytes last;

    (void)unpack_nil(body);
    if (!body_check(body, outcome) || table_get(txn, TABLE_META, TAG_ORDER_KEY, &last) != OK) {
        return; /* Another node's proposal has finished it. */
    }
    for (size_t n = 0; n < ORDER_MAX; n++) {
        if (!table_first_key(table_cursor_after(txn, TABLE_TAGS, last, 0), &key)) {
            enum error error = table_delete(txn, TABLE_META, TAG_ORDER_KEY);

            CHECK(error == OK);
            return;
        }
        last = table_key_view(&key);
        order_key(txn, last, end_ms);
    }
    table_put(txn, TABLE_META, TAG_ORDER_KEY, last);
}
