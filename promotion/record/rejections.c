#include "promotion/record/rejections.h"

#include "base/assert.h"
#include "promotion/record/promotion.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_PROMOTIONS, "j" target digest -> the id of the promotion. */

static struct table_key rejection_key(struct bytes target, const struct digest *digest)
{
    struct table_key key = key_of_names(BYTES_LITERAL("j"), target);

    table_key_add_digest(&key, digest);
    return key;
}

void rejections_store(struct catalog_txn *txn, const struct promotion *promotion)
{
    if (replays_below(txn, LEVEL_9) || promotion_is(promotion, KIND_ROLLBACK) ||
        promotion_is(promotion, KIND_SYNC)) {
        return;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct table_key key = rejection_key(promotion->items[i].target, &promotion->items[i].root);

        table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), promotion->id);
    }
}

void rejections_delete(struct catalog_txn *txn, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items && promotion->state == PROMOTION_REJECTED; i++) {
        struct table_key key = rejection_key(promotion->items[i].target, &promotion->items[i].root);
        struct bytes id;

        if (table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &id) == OK &&
            bytes_equal(id, promotion->id)) {
            CHECK(table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key)) == OK);
        }
    }
}

enum error rejection_load(struct catalog_txn *txn, struct bytes target, const struct digest *digest,
                          struct promotion *out)
{
    struct table_key key = rejection_key(target, digest);
    struct bytes id;
    enum error error = table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &id);

    return error != OK ? error : promotion_load(txn, id, out);
}

struct bytes rejection_actor(const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_approvals; i++) {
        if (!promotion->approvals[i].is_approval) {
            return promotion->approvals[i].actor;
        }
    }
    return BYTES_NONE;
}
