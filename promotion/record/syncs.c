#include "promotion/record/syncs.h"

#include "base/assert.h"
#include "promotion/record/promotion.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

/* TABLE_PROMOTIONS, "syncs" target digest -> the id of the promotion. */

static struct table_key sync_key(struct bytes target, const struct digest *digest)
{
    struct table_key key = key_of_names(BYTES_LITERAL("syncs"), target);

    table_key_add_digest(&key, digest);
    return key;
}

void syncs_store(struct catalog_txn *txn, const struct promotion *promotion)
{
    if (!promotion_is(promotion, KIND_SYNC) || catalog_level(txn) < LEVEL_12) {
        return;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct table_key key = sync_key(promotion->items[i].target, &promotion->items[i].root);

        table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), promotion->id);
    }
}

void syncs_delete(struct catalog_txn *txn, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items && promotion_is(promotion, KIND_SYNC); i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct table_key key = sync_key(item->target, &item->root);

        if (bytes_equal(sync_find(txn, item->target, &item->root), promotion->id)) {
            CHECK(table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key)) == OK);
        }
    }
}

struct bytes sync_find(struct catalog_txn *txn, struct bytes target, const struct digest *digest)
{
    struct table_key key = sync_key(target, digest);
    struct bytes id;

    return table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &id) == OK ? id : BYTES_NONE;
}
