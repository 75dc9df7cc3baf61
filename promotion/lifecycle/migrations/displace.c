#include "promotion/lifecycle/migrations/displace.h"

#include "base/memory.h"
#include "promotion/lifecycle/replan.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/build_name.h"
#include "promotion/releases/migrations/stage_channel.h"
#include "promotion/releases/migrations/succession.h"
#include "promotion/releases/objection.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>

enum fate {
    FATE_STAYS,
    FATE_DELIVERED, /* The commit brings the same image with all its tags. */
    FATE_REPLACED,
};

struct displaced {
    struct promotion promotion;
    enum fate fates[PROMOTION_ITEMS_MAX]; /* One for each of its items. */
};

/* Writes the commit ID of the item's image if that is a current release, and the item has none. */
static void find_commit_tag(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char out[TAG_MAX_SIZE + 1])
{
    struct releases target UNCLEARED;

    releases_open_stored(txn, stage, item->target, &target);
    if (release_list_find(&target.list, &item->root) != NULL &&
        build_name_of(txn, stage, item).tag.size == 0) {
        tag_copy(out, releases_commit_tag_of(&target, &item->root));
    }
    releases_close(&target);
}

bool replan_repeat_version(struct catalog_txn *txn, const struct stage *stage,
                           struct promotion_item *item, char name[TAG_MAX_SIZE + 1])
{
    struct promotion_tag tag = {.expect = item->root};
    struct tag_record record;
    struct reason why;
    const char *code;

    releases_version_after(txn, stage, item, name);
    if (name[0] == '\0' && stage_is_forward_only(txn, stage) && !replays_below(txn, LEVEL_11)) {
        find_commit_tag(txn, stage, item, name);
    }
    tag.name = bytes_of_string(name);
    return tag.name.size > 0 && item_tag(item, tag.name) == NULL &&
           catalog_tag(txn, item->target, tag.name, &record) == OK &&
           digest_equal(&record.digest, &item->root) &&
           stage_tag_check(txn, stage, item, tag.name, &code, &why) == OK &&
           item_add_tag(item, &tag);
}

/* --- before the commit ------------------------------------------------------------------------ */

static bool may_replace(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *commit, const struct promotion_item *entering,
                        const struct promotion *waiting, const struct promotion_item *item)
{
    bool is_older = waiting->created_ms < commit->created_ms;

    if (!stage_keeps_order(txn, stage)) {
        return is_older || promotion_is(commit, KIND_PROMOTE);
    }
    /* What was requested before a rollback probably has the same defect. */
    return (is_older && promotion_is(commit, KIND_ROLLBACK)) ||
           !item_follows(txn, stage, waiting, item, commit, entering);
}

/* A lower version that was requested after the commit's is a hotfix, and not an outdated build. It
 * can enter without the tags that both want, unless its requester has asked for them. */
static bool is_hotfix(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *commit, const struct promotion_item *entering,
                      const struct promotion *waiting, const struct promotion_item *item)
{
    struct build_name name = build_name_of(txn, stage, item);

    if (name.tag.size == 0 || name.commit.size > 0 || item_tag(entering, name.tag) != NULL ||
        !promotion_is_release(commit) || waiting->created_ms < commit->created_ms) {
        return false;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;

        if (item_tag(entering, tag) != NULL &&
            !stage_channel_yields(txn, stage, promotion_is(waiting, KIND_AUTOMATIC), tag)) {
            return false;
        }
    }
    return succession_compare(txn, stage, item, entering) < 0;
}

static enum fate fate_by_tags(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion *commit, const struct promotion *waiting,
                              const struct promotion_item *item)
{
    for (size_t i = 0; i < commit->n_items; i++) {
        const struct promotion_item *entering = &commit->items[i];

        if (item_includes(entering, item)) {
            return FATE_DELIVERED;
        }
        if (items_compete(entering, item) &&
            may_replace(txn, stage, commit, entering, waiting, item) &&
            !is_hotfix(txn, stage, commit, entering, waiting, item)) {
            return FATE_REPLACED;
        }
    }
    return FATE_STAYS;
}

/* A person's request keeps all its items, or ends like any promotion whose tag has moved. Returns
 * false in that case. */
static bool keeps_all_items(struct displaced *displaced)
{
    bool has_rest = false, loses_item = false;

    for (size_t i = 0; i < displaced->promotion.n_items; i++) {
        has_rest |= displaced->fates[i] == FATE_STAYS;
        loses_item |= displaced->fates[i] == FATE_REPLACED;
        displaced->fates[i] = FATE_STAYS;
    }
    return has_rest && !loses_item;
}

static bool is_affected_by(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *commit, const struct promotion *waiting)
{
    if (promotion_is(waiting, KIND_PROMOTE)) {
        return stage_keeps_order(txn, stage);
    }
    return !promotion_is(commit, KIND_ROLLBACK) &&
           supersede_is_automatic_neighbour(commit, waiting);
}

bool displacement_spares(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *commit, const struct promotion *waiting)
{
    bool is_spared = stage_keeps_order(txn, stage) && is_affected_by(txn, stage, commit, waiting);

    for (size_t i = 0; i < waiting->n_items && is_spared; i++) {
        is_spared = fate_by_tags(txn, stage, commit, waiting, &waiting->items[i]) == FATE_STAYS;
    }
    return is_spared;
}

static void add_displaced(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *commit, struct bytes id, struct displacement *out)
{
    struct displaced displaced;
    struct promotion *waiting = &displaced.promotion;
    bool is_manual, is_affected;

    if (promotion_load(txn, id, waiting) != OK) {
        return;
    }
    is_manual = promotion_is(waiting, KIND_PROMOTE);
    is_affected = is_affected_by(txn, stage, commit, waiting);
    for (size_t i = 0; i < waiting->n_items && is_affected; i++) {
        displaced.fates[i] = fate_by_tags(txn, stage, commit, waiting, &waiting->items[i]);
    }
    if (!is_affected || (is_manual && !keeps_all_items(&displaced))) {
        promotion_destroy(waiting);
        return;
    }
    out->list = memory_resize_array(out->list, out->n + 1, sizeof *out->list);
    out->list[out->n++] = displaced;
}

static void find_succeeded(const struct command_context *context, const struct stage *stage,
                           const struct promotion *commit, struct bytes repository,
                           struct displacement *displacement)
{
    struct releases releases;
    bool is_open = false; /* Most commits have nothing to compare. */

    for (size_t i = 0; i < displacement->n; i++) {
        struct displaced *displaced = &displacement->list[i];
        const struct promotion *waiting = &displaced->promotion;

        for (size_t k = 0; k < waiting->n_items && waiting->created_ms < commit->created_ms; k++) {
            const struct promotion_item *item = &waiting->items[k];

            if (!promotion_is(waiting, KIND_AUTOMATIC) || displaced->fates[k] != FATE_STAYS ||
                !bytes_equal(item->target, repository)) {
                continue;
            }
            if (!is_open) {
                releases_open(context->txn, stage, repository, &ENVIRONMENT_NOW, &releases);
                is_open = true;
            }
            if (succession_would_succeed(&releases, commit, waiting, item, context->stamp_ms)) {
                displaced->fates[k] = FATE_REPLACED;
            }
        }
    }
    if (is_open) {
        releases_close(&releases);
    }
}

void displacement_find(const struct command_context *context, const struct pipeline *pipeline,
                       const struct promotion *promotion, struct displacement *out)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    bool is_automatic = promotion_is(promotion, KIND_AUTOMATIC);
    struct bytes id;

    *out = (struct displacement){.n = 0};
    if (replays_below(context->txn, LEVEL_9) || catalog_level(context->txn) >= LEVEL_12 ||
        promotion_is(promotion, KIND_SYNC) ||
        !(is_automatic || stage_keeps_order(context->txn, stage) ||
          (stage->is_automatic && promotion_is(promotion, KIND_PROMOTE)))) {
        return;
    }
    OPEN_PROMOTION_FOR_EACH (id, context->txn) {
        if (!bytes_equal(id, promotion->id) &&
            promotion_leads_to(context->txn, id, promotion->pipeline, promotion->to)) {
            add_displaced(context->txn, stage, promotion, id, out);
        }
    }
    for (size_t i = 0; i < promotion->n_items && is_automatic; i++) {
        if (promotion_begins_target(promotion, i)) {
            find_succeeded(context, stage, promotion, promotion->items[i].target, out);
        }
    }
}

/* --- after the commit ------------------------------------------------------------------------- */

/* Take from a hotfix the tags that the commit has set. Returns false if nothing changed. */
static bool yield_tags(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *commit, const struct promotion *waiting,
                       struct promotion_item *item)
{
    size_t n_before = item->n_tags;

    for (size_t i = 0; i < commit->n_items; i++) {
        const struct promotion_item *entered = &commit->items[i];

        if (!items_compete(entered, item) ||
            !is_hotfix(txn, stage, commit, entered, waiting, item)) {
            continue;
        }
        for (size_t k = item->n_tags; k-- > 0;) {
            if (item_tag(entered, item->tags[k].name) != NULL) {
                item_remove_tag(item, k);
            }
        }
    }
    return item->n_tags < n_before;
}

/* Expect the commit's images under the tags that it has set. Returns false if nothing changed. */
static bool follow_tags(const struct promotion *commit, struct promotion_item *item)
{
    bool has_changed = false;

    for (size_t i = 0; i < commit->n_items; i++) {
        const struct promotion_item *entered = &commit->items[i];

        for (size_t k = 0; k < item->n_tags && bytes_equal(entered->target, item->target); k++) {
            const struct promotion_tag *set = item_tag(entered, item->tags[k].name);
            struct digest *expect = &item->tags[k].expect;

            /* If it expected something else, another change has moved the tag before. */
            if (set != NULL && digest_equal(expect, &set->expect) &&
                !digest_equal(expect, &entered->root)) {
                *expect = entered->root;
                has_changed = true;
            }
        }
    }
    return has_changed;
}

/* Returns false if all items stay. */
static bool remove_items(const struct command_context *context, const struct promotion *commit,
                         struct displaced *displaced)
{
    struct promotion *waiting = &displaced->promotion;
    size_t n = 0, n_before = waiting->n_items;
    char text[80];

    snprintf(text, sizeof text, "promotion " BYTES_FMT " brought an image that replaces it",
             BYTES_ARG(commit->id));
    for (size_t i = 0; i < n_before; i++) {
        const struct promotion_item *item = &waiting->items[i];

        if (displaced->fates[i] == FATE_STAYS) {
            waiting->items[n++] = *item; /* An item that was only loaded owns no closure. */
        }
        for (size_t k = 0; k < item->n_tags && displaced->fates[i] == FATE_REPLACED; k++) {
            audit_left_out(context, waiting->pipeline, waiting->to, item->source,
                           item->tags[k].name, "SUPERSEDED", text);
        }
    }
    waiting->n_items = n;
    return n < n_before;
}

static void keep_rest(const struct command_context *context, const struct pipeline *pipeline,
                      const struct promotion *commit, struct displaced *displaced)
{
    const struct stage *stage = pipeline_stage(pipeline, commit->to);
    struct promotion *waiting = &displaced->promotion;
    char (*versions)[TAG_MAX_SIZE + 1] = memory_alloc_array(waiting->n_items, sizeof *versions);
    bool has_changed = remove_items(context, commit, displaced);
    struct reason why;
    char text[96];

    for (size_t i = 0; i < waiting->n_items; i++) {
        has_changed |= yield_tags(context->txn, stage, commit, waiting, &waiting->items[i]);
        has_changed |= follow_tags(commit, &waiting->items[i]);
        has_changed |= promotion_is(waiting, KIND_AUTOMATIC) &&
                       replan_repeat_version(context->txn, stage, &waiting->items[i], versions[i]);
    }
    if (has_changed) {
        /* Without a plan, it must not keep the hash that people approved. Its evaluation then says
         * what is wrong. */
        if (plan_again(context->txn, pipeline, waiting, &why) != OK) {
            digest_of(DIGEST_SHA256, commit->id, &waiting->plan_hash);
        }
        snprintf(text, sizeof text, "promotion " BYTES_FMT " changed one of its repositories",
                 BYTES_ARG(commit->id));
        replan_save(context, pipeline, waiting, "RELEASE_CHANGED", text);
    }
    free(versions);
}

void displacement_apply(const struct command_context *context, const struct pipeline *pipeline,
                        const struct promotion *promotion, struct displacement *displacement)
{
    for (size_t i = 0; i < displacement->n; i++) {
        struct displaced *displaced = &displacement->list[i];
        bool has_rest = false;

        for (size_t k = 0; k < displaced->promotion.n_items; k++) {
            has_rest |= displaced->fates[k] == FATE_STAYS;
        }
        /* After a manual commit, one without a rest ends like any promotion whose tag has moved. */
        if (has_rest) {
            keep_rest(context, pipeline, promotion, displaced);
        } else if (promotion_is(promotion, KIND_AUTOMATIC)) {
            supersede_one(context, displaced->promotion.id, promotion, "brought a newer image");
        }
    }
}

void displacement_release(struct displacement *displacement)
{
    for (size_t i = 0; i < displacement->n; i++) {
        promotion_destroy(&displacement->list[i].promotion);
    }
    free(displacement->list);
}
