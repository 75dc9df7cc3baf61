#include "promotion/evaluation/evidence_route.h"

#include "base/assert.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/syncs.h"
#include "store/catalog/content/manifests.h"

#include <stdio.h>

void evidence_route_find(const struct pipeline *pipeline, const struct promotion *promotion,
                         const struct promotion_item *item, struct evidence_route *out)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->from);
    struct buffer name;
    struct reason why;

    out->pipeline = pipeline;
    out->root = item->root;
    out->n_stops = 0;
    buffer_init(&name, NAME_MAX_SIZE);
    buffer_append(&name, item->source);
    for (; stage != NULL && out->n_stops < STAGES_MAX; stage = stage->from) {
        char *repository = out->stops[out->n_stops].repository;

        out->stops[out->n_stops++].stage = stage;
        snprintf(repository, NAME_MAX_SIZE + 1, BYTES_FMT, BYTES_ARG(buffer_view(&name)));
        buffer_clear(&name);
        if (stage->from != NULL &&
            repository_pattern_map(&stage->repos, &stage->from->repos, bytes_of_string(repository),
                                   &name, &why) != OK) {
            break;
        }
    }
    buffer_release(&name);
}

static bool has_same_content(const struct promotion *sync, const struct promotion_item *item)
{
    for (size_t i = 0; i < sync->n_items; i++) {
        if (bytes_equal(sync->items[i].target, item->target) &&
            digest_equal(&sync->items[i].closure_hash, &item->closure_hash)) {
            return true;
        }
    }
    return false;
}

/* A sync that was rejected or cancelled must not come back by itself. A committed one counts too,
 * so that attachments which are deleted from the target cause no loop. */
static struct evidence_hop compare_with_latest(struct catalog_txn *txn,
                                               const struct promotion_item *item)
{
    struct bytes id = sync_find(txn, item->target, &item->root);
    struct evidence_hop hop = {.state = HOP_DUE};
    struct promotion latest;

    if (id.size == 0 || promotion_load(txn, id, &latest) != OK) {
        return hop;
    }
    if (latest.state == PROMOTION_OPEN) {
        hop.state = HOP_OPEN;
        snprintf(hop.sync, sizeof hop.sync, BYTES_FMT, BYTES_ARG(id));
    } else if (has_same_content(&latest, item)) {
        hop.state = HOP_DECLINED;
    }
    promotion_destroy(&latest);
    return hop;
}

static bool has_image(struct catalog_txn *txn, const struct evidence_route *route, size_t stop)
{
    struct manifest_record manifest;

    return catalog_manifest(txn, bytes_of_string(route->stops[stop].repository), &route->root,
                            &manifest) == OK;
}

struct evidence_hop evidence_route_hop(struct catalog_txn *txn, const struct evidence_route *route,
                                       size_t into)
{
    struct promotion_request_item item = {.root = route->root};
    struct promotion_request request = {.pipeline = bytes_of_string(route->pipeline->name),
                                        .kind = KIND_SYNC,
                                        .items = &item,
                                        .n_items = 1};
    struct evidence_hop hop = {.state = HOP_IDLE};
    struct promotion plan;
    struct reason why;

    PRE(into + 1 < route->n_stops);
    if (!has_image(txn, route, into) || !has_image(txn, route, into + 1)) {
        return (struct evidence_hop){.state = HOP_BROKEN};
    }
    item.source = bytes_of_string(route->stops[into + 1].repository);
    request.to = bytes_of_string(route->stops[into].stage->name);
    promotion_init(&plan, 1);
    if (plan_make(txn, route->pipeline, &request, &plan, &why) != OK) {
        hop.state = HOP_DECLINED;
    } else if (!plan_brings_nothing(txn, &plan)) {
        hop = compare_with_latest(txn, &plan.items[0]);
    }
    promotion_destroy(&plan);
    return hop;
}
