#include "promotion/record/size.h"

#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"

/* Costs, roughly in microseconds. */
constexpr unsigned VISIT_COST = 50;
constexpr unsigned DIGEST_COST = 3; /* A manifest or blob that moves. */
constexpr unsigned LAYER_COST = 1;
constexpr unsigned LARGE_COST = 50000;

static void add_visit(void *data, const struct image_manifest *manifest)
{
    *(size_t *)data += VISIT_COST + manifest->layers * LAYER_COST;
}

bool promotion_is_large(struct catalog_txn *txn, const struct promotion *promotion)
{
    size_t cost = 0;

    for (size_t i = 0; i < promotion->n_items && cost <= LARGE_COST; i++) {
        const struct promotion_item *item = &promotion->items[i];

        cost += item->closure_n * DIGEST_COST;
        (void)image_walk(txn, item->source, &item->root, add_visit, &cost);
    }
    return cost > LARGE_COST;
}
