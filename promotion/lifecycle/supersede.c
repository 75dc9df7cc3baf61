#include "promotion/lifecycle/supersede.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/grow.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/lifecycle/migrations/displace.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/objection.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An open promotion has rivals: others of its pipeline that lead to the same stage and set one of
 * its tags, or, for automatic ones, a tag in one of its repositories. They are found first and
 * ended afterwards, since the list of open promotions must not change while it is read. One that
 * has lapsed is nobody's rival: it cannot commit. */

#define SAME_TAG "asks for the same tag"

typedef bool (*rival_test)(const struct promotion *promotion, const struct promotion *other);

struct rivals {
    char (*ids)[PROMOTION_ID_SIZE + 1]; /* Oldest first. */
    size_t n, capacity;
};

static bool share_tag(const struct promotion *a, const struct promotion *b)
{
    for (size_t i = 0; i < a->n_items; i++) {
        for (size_t k = 0; k < b->n_items; k++) {
            if (items_share_tag(&a->items[i], &b->items[k])) {
                return true;
            }
        }
    }
    return false;
}

static bool is_rival(const struct promotion *promotion, const struct promotion *other)
{
    return !promotion_is(other, KIND_ROLLBACK) && share_tag(promotion, other);
}

static bool is_manual_rival(const struct promotion *promotion, const struct promotion *other)
{
    return !promotion_is(other, KIND_AUTOMATIC) && is_rival(promotion, other);
}

static bool takes_place_of(const struct promotion *promotion, const struct promotion_item *item)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (items_compete(&promotion->items[i], item) ||
            item_includes(&promotion->items[i], item)) {
            return true;
        }
    }
    return false;
}

static bool is_stored(const struct promotion *promotion)
{
    return promotion->plans > 0;
}

static bool is_outdated_request(const struct promotion *promotion, const struct promotion *other)
{
    bool is_outdated = promotion_is(other, KIND_AUTOMATIC) &&
                       (!is_stored(promotion) || other->created_ms < promotion->created_ms);

    for (size_t i = 0; i < other->n_items && is_outdated; i++) {
        is_outdated = takes_place_of(promotion, &other->items[i]);
    }
    return is_outdated;
}

static bool asks_for_tag(const struct promotion *promotion, struct bytes target, struct bytes tag)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, target) &&
            item_tag(&promotion->items[i], tag) != NULL) {
            return true;
        }
    }
    return false;
}

/* Where images have to wait, one with a tag of its own stays. Otherwise nothing would ever arrive
 * while builds with "latest" come faster than the soak time. */
static bool is_outdated_in_all_tags(const struct promotion *promotion,
                                    const struct promotion *other)
{
    bool is_outdated = is_outdated_request(promotion, other);

    for (size_t i = 0; i < other->n_items && is_outdated; i++) {
        for (size_t k = 0; k < other->items[i].n_tags && is_outdated; k++) {
            is_outdated =
                asks_for_tag(promotion, other->items[i].target, other->items[i].tags[k].name);
        }
    }
    return is_outdated;
}

bool supersede_is_automatic_neighbour(const struct promotion *promotion,
                                      const struct promotion *other)
{
    size_t i, k;

    for (i = 0; i < promotion->n_items && promotion_is(other, KIND_AUTOMATIC); i++) {
        for (k = 0; k < other->n_items; k++) {
            if (bytes_equal(promotion->items[i].target, other->items[k].target)) {
                return true;
            }
        }
    }
    return false;
}

static void add_rival(struct rivals *rivals, struct bytes id)
{
    rivals->ids = array_grow(rivals->ids, rivals->n, &rivals->capacity, sizeof *rivals->ids);
    snprintf(rivals->ids[rivals->n++], PROMOTION_ID_SIZE + 1, "%.*s", BYTES_ARG(id));
}

/* Returns the other open promotions to the same stage. This walks over those of all pipelines, so
 * do it only once for a promotion. The caller frees the ids of the result. */
static struct rivals find_candidates(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct rivals candidates = {.n = 0};
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, txn) {
        if (promotion_leads_to(txn, id, promotion->pipeline, promotion->to) &&
            !bytes_equal(id, promotion->id)) {
            add_rival(&candidates, id);
        }
    }
    return candidates;
}

/* Does one of its items belong after an item of the promotion that wants the same tag? */
static bool follows(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *other, const struct promotion *promotion)
{
    for (size_t i = 0; i < other->n_items; i++) {
        for (size_t k = 0; k < promotion->n_items; k++) {
            if (items_compete(&other->items[i], &promotion->items[k]) &&
                item_follows(txn, stage, other, &other->items[i], promotion,
                             &promotion->items[k])) {
                return true;
            }
        }
    }
    return false;
}

bool supersede_spares(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *commit, const struct promotion *waiting)
{
    bool is_spared = stage_keeps_order(txn, stage);

    if (catalog_level(txn) < LEVEL_12) {
        return displacement_spares(txn, stage, commit, waiting);
    }
    if (promotion_is(waiting, KIND_ROLLBACK)) {
        return true;
    }
    if (promotion_is(commit, KIND_ROLLBACK)) {
        return is_spared && waiting->created_ms > commit->created_ms;
    }
    for (size_t i = 0; i < waiting->n_items && is_spared; i++) {
        const struct promotion_item *item = &waiting->items[i];

        for (size_t k = 0; k < commit->n_items && is_spared; k++) {
            /* A lower version gives up the stage's channel, and enters without it. */
            is_spared = !item_includes(&commit->items[k], item) &&
                        (!items_compete(item, &commit->items[k]) ||
                         item_follows(txn, stage, waiting, item, commit, &commit->items[k]) ||
                         (stage->channel != NULL && promotion_is(waiting, KIND_PROMOTE) &&
                          words_have(item->notes, NOTE_ADDED, bytes_of_string(stage->channel))));
        }
    }
    return is_spared;
}

static bool compete(const struct promotion *a, const struct promotion *b)
{
    for (size_t i = 0; i < a->n_items; i++) {
        for (size_t k = 0; k < b->n_items; k++) {
            if (items_compete(&a->items[i], &b->items[k])) {
                return true;
            }
        }
    }
    return false;
}

bool supersede_foresee(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *request, const struct promotion *waiting)
{
    const bool keeps_order = stage_keeps_order(txn, stage);

    if (stage->supersede == SUPERSEDE_PENDING && is_rival(request, waiting)) {
        return !keeps_order || !follows(txn, stage, waiting, request);
    }
    /* Where the order is kept, it is the check "history" that ends the waiting one. Without
     * forward_only, that check only warns. */
    return compete(request, waiting) && !supersede_spares(txn, stage, request, waiting) &&
           (!keeps_order || stage_is_forward_only(txn, stage));
}

/* An old job or a hotfix neither ends a later release nor keeps it from being requested. */
static void drop_spared(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, struct rivals *candidates)
{
    size_t n = 0;

    for (size_t i = 0; i < candidates->n; i++) {
        struct promotion other;
        bool may_refuse;

        CHECK(promotion_load(txn, bytes_of_string(candidates->ids[i]), &other) == OK);
        may_refuse =
            stage->supersede == SUPERSEDE_FAIL &&
            !(promotion_is(promotion, KIND_AUTOMATIC) && promotion_is(&other, KIND_AUTOMATIC));
        if (may_refuse ? !history_check_fails(txn, stage, &other)
                       : !follows(txn, stage, &other, promotion)) {
            memmove(candidates->ids[n++], candidates->ids[i], sizeof *candidates->ids);
        }
        promotion_destroy(&other);
    }
    candidates->n = n;
}

/* Skips the candidates that have ended meanwhile. The caller frees the ids of the result. */
static struct rivals find_rivals(struct catalog_txn *txn, const struct promotion *promotion,
                                 const struct rivals *candidates, rival_test test)
{
    struct rivals rivals = {.n = 0};
    struct promotion other;

    for (size_t i = 0; i < candidates->n; i++) {
        if (promotion_load(txn, bytes_of_string(candidates->ids[i]), &other) != OK) {
            continue;
        }
        if (other.state == PROMOTION_OPEN && test(promotion, &other) &&
            !promotion_has_lapsed(txn, &other)) {
            add_rival(&rivals, other.id);
        }
        promotion_destroy(&other);
    }
    return rivals;
}

void supersede_one(const struct command_context *context, struct bytes id,
                   const struct promotion *by, const char *why)
{
    struct promotion other;
    char text[128];

    if (promotion_load(context->txn, id, &other) != OK) {
        return;
    }
    CHECK(other.state == PROMOTION_OPEN);
    snprintf(text, sizeof text, "promotion %.*s %s", BYTES_ARG(by->id), why);
    other.state = PROMOTION_SUPERSEDED;
    other.code = BYTES_LITERAL("SUPERSEDED");
    other.text = bytes_of_string(text);
    other.updated_ms = context->stamp_ms;
    promotion_save(context->txn, &other);
    audit_append(context, "promotion.superseded", other.pipeline, other.id,
                 json_pack("{s:s, s:s%}", "code", "SUPERSEDED", "by", by->id.data, by->id.size));
    other.text = BYTES_NONE;
    promotion_destroy(&other);
}

static void end_rivals(const struct command_context *context, const struct promotion *promotion,
                       const struct rivals *candidates, rival_test test, const char *why)
{
    struct rivals rivals = find_rivals(context->txn, promotion, candidates, test);
    size_t i;

    for (i = 0; i < rivals.n; i++) {
        supersede_one(context, bytes_of_string(rivals.ids[i]), promotion, why);
    }
    free(rivals.ids);
}

/* The oldest promotion stays open when too many are waiting. A soak gate makes each promotion wait,
 * for example for a day. If the oldest were closed, frequent pushes would let no promotion wait
 * that long. */
static void make_room(const struct command_context *context, const struct promotion *promotion,
                      const struct rivals *candidates)
{
    struct rivals waiting =
        find_rivals(context->txn, promotion, candidates, supersede_is_automatic_neighbour);

    if (waiting.n >= AUTOMATIC_WAITING_MAX) {
        supersede_one(context, bytes_of_string(waiting.ids[waiting.n - 1]), promotion, "is newer");
    }
    free(waiting.ids);
}

static enum error refuse_second(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *promotion, const struct rivals *candidates,
                                rival_test test, struct reason *why)
{
    struct rivals rivals = find_rivals(txn, promotion, candidates, test);
    enum error error = OK;

    if (rivals.n > 0) {
        error = fail(why, ERROR_CONFLICT,
                     "promotion %s waits to set the same tag in stage %s: wait for its end, or "
                     "cancel it",
                     rivals.ids[0], stage->name);
    }
    free(rivals.ids);
    return error;
}

static bool refuses_second(const struct stage *stage, const struct promotion *promotion)
{
    return stage->supersede == SUPERSEDE_FAIL && !promotion_is(promotion, KIND_ROLLBACK);
}

static enum error follow_manual_rule(const struct command_context *context,
                                     const struct stage *stage, const struct promotion *promotion,
                                     const struct rivals *candidates, struct reason *why)
{
    if (stage->supersede == SUPERSEDE_PENDING) {
        end_rivals(context, promotion, candidates, is_rival, SAME_TAG);
    }
    return refuses_second(stage, promotion)
               ? refuse_second(context->txn, stage, promotion, candidates, is_rival, why)
               : OK;
}

static enum error follow_automatic_rule(const struct command_context *context,
                                        const struct stage *stage,
                                        const struct promotion *promotion,
                                        const struct rivals *candidates, struct reason *why)
{
    enum error error =
        stage->supersede == SUPERSEDE_FAIL
            ? refuse_second(context->txn, stage, promotion, candidates, is_manual_rival, why)
            : OK;

    if (error == OK) {
        end_rivals(context, promotion, candidates,
                   stage_has_time_gate(stage) ? is_outdated_in_all_tags : is_outdated_request,
                   SAME_TAG);
    }
    if (error == OK && !is_stored(promotion)) {
        make_room(context, promotion, candidates);
    }
    return error;
}

/* --- frozen: the rules for automatic promotions below LEVEL_9 -------------------------- */

static bool is_automatic_rival(const struct promotion *promotion, const struct promotion *other)
{
    return promotion_is(other, KIND_AUTOMATIC) && share_tag(promotion, other);
}

static bool is_older_neighbour(const struct promotion *promotion, const struct promotion *other)
{
    return other->created_ms < promotion->created_ms &&
           supersede_is_automatic_neighbour(promotion, other);
}

static enum error follow_level_8_rule(const struct command_context *context,
                                      const struct stage *stage, const struct promotion *promotion,
                                      const struct rivals *candidates, struct reason *why)
{
    end_rivals(context, promotion, candidates, is_automatic_rival, SAME_TAG);
    make_room(context, promotion, candidates);
    return stage->supersede == SUPERSEDE_FAIL
               ? refuse_second(context->txn, stage, promotion, candidates, is_rival, why)
               : OK;
}

void supersede_older_at_level_8(const struct command_context *context,
                                const struct promotion *promotion)
{
    struct rivals candidates = find_candidates(context->txn, promotion);

    end_rivals(context, promotion, &candidates, is_older_neighbour, "brought a newer image");
    free(candidates.ids);
}

/* --- a new request ---------------------------------------------------------------------------- */

/* The open promotions that the stage's rule is about. */
static struct rivals find_unspared(struct catalog_txn *txn, const struct stage *stage,
                                   const struct promotion *promotion)
{
    struct rivals candidates = find_candidates(txn, promotion);

    if (stage_keeps_order(txn, stage) && !promotion_is(promotion, KIND_ROLLBACK)) {
        drop_spared(txn, stage, promotion, &candidates);
    }
    return candidates;
}

enum error stage_supersede_check(struct catalog_txn *txn, const struct stage *stage,
                                 const struct promotion *promotion, struct reason *why)
{
    struct rivals candidates;
    enum error error;

    if (!refuses_second(stage, promotion)) {
        return OK;
    }
    candidates = find_unspared(txn, stage, promotion);
    error = refuse_second(txn, stage, promotion, &candidates, is_rival, why);
    free(candidates.ids);
    return error;
}

enum error stage_supersede(const struct command_context *context, const struct stage *stage,
                           const struct promotion *promotion, struct reason *why)
{
    struct rivals candidates;
    enum error error;

    if (stage->supersede == SUPERSEDE_NOTHING && !promotion_is(promotion, KIND_AUTOMATIC)) {
        return OK;
    }
    candidates = find_unspared(context->txn, stage, promotion);
    if (!promotion_is(promotion, KIND_AUTOMATIC)) {
        error = follow_manual_rule(context, stage, promotion, &candidates, why);
    } else if (!replays_below(context->txn, LEVEL_9)) {
        error = follow_automatic_rule(context, stage, promotion, &candidates, why);
    } else {
        error = follow_level_8_rule(context, stage, promotion, &candidates, why);
    }
    free(candidates.ids);
    return error;
}
