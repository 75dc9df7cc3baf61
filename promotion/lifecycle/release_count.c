#include "promotion/lifecycle/release_count.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/statistics/statistics.h"

/* When the item's image first came into a stage before the last one. */
static uint64_t arrival_ms(const struct command_context *context, const struct stage *last,
                           const struct promotion_item *item)
{
    const struct stage *earlier[STAGES_MAX];
    size_t n = stage_list_earlier(last, earlier);
    uint64_t first_ms = context->stamp_ms;
    struct manifest_record manifest;
    struct buffer name;
    struct reason why;

    buffer_init(&name, (size_t)2 * NAME_MAX_SIZE);
    for (size_t i = 0; i < n; i++) {
        const struct stage *stage = earlier[i];

        buffer_clear(&name);
        if (repository_pattern_map(&last->repos, &stage->repos, item->target, &name, &why) == OK &&
            catalog_manifest(context->txn, buffer_view(&name), &item->root, &manifest) == OK &&
            manifest.since_ms < first_ms) {
            first_ms = manifest.since_ms;
        }
    }
    buffer_release(&name);
    return first_ms;
}

void release_count(const struct command_context *context, const struct pipeline *pipeline,
                   const struct promotion *promotion)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    struct bytes name = promotion->pipeline;
    uint64_t lead_ms = UINT64_MAX;

    if (!stage_is_final(pipeline, stage) || promotion_is(promotion, KIND_SYNC) ||
        promotion_size(promotion) == 0) {
        return;
    }
    if (promotion_is(promotion, KIND_ROLLBACK)) {
        if (promotion->rollback.hold != ROLLBACK_HOLDS_NONE) { /* Not `image withdraw`. */
            statistics_add(context, &(struct figure){STATISTIC_ROLLBACKS, name, 1});
        }
        return;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        uint64_t ms = stamp_age(context->txn, arrival_ms(context, stage, &promotion->items[i]),
                                context->now_ms);

        lead_ms = ms < lead_ms ? ms : lead_ms;
    }
    statistics_add(context, &(struct figure){STATISTIC_RELEASES, name, 1});
    statistics_add(context, &(struct figure){STATISTIC_LEAD, name, lead_ms / 1000});
}
