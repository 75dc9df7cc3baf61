#include "promotion/releases/quarantined.h"

#include "promotion/policy/pipeline.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/rules.h"

static bool is_quarantine(const void *, const struct hold *hold)
{
    return hold->kind == HOLD_QUARANTINE;
}

bool image_is_quarantined(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, const struct digest *digest, uint64_t now_ms)
{
    struct promotion_item item = {.source = repository, .target = repository, .root = *digest};
    struct promotion alone = {.to = bytes_of_string(stage->name), .items = &item, .n_items = 1};
    struct write_rule rule;
    struct reason why;
    struct hold hold;
    bool is_so;

    if (table_count(txn, TABLE_HOLDS) == 0 ||
        closure_find(txn, repository, digest, &item.closure, &why) != OK) {
        return false;
    }
    catalog_write_rule(txn, repository, &rule);
    alone.pipeline = rule.pipeline;
    is_so = hold_find_among(txn, &alone, now_ms, is_quarantine, NULL, &hold);
    closure_release(&item.closure);
    return is_so;
}
