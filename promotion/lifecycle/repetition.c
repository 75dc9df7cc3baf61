#include "promotion/lifecycle/repetition.h"

#include "base/memory.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/source_check.h"
#include "promotion/evaluation/storage.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/replay.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned MOVES_MAX =
    64; /* The most moves of a tag that are searched for its promotion. */

/* --- open promotions -------------------------------------------------------------------------- */

static bool have_same_stage(const struct promotion *a, const struct promotion *b)
{
    return bytes_equal(a->pipeline, b->pipeline) && bytes_equal(a->to, b->to);
}

/* Plans sort their items, so identical ones have the same order. */
bool promotions_are_identical(const struct promotion *a, const struct promotion *b)
{
    bool are_same =
        have_same_stage(a, b) && a->n_items == b->n_items && a->n_leaving == b->n_leaving &&
        (promotion_is_release(a) ? promotion_is_release(b) : bytes_equal(a->kind, b->kind));

    for (size_t i = 0; i < promotion_size(a) && are_same; i++) {
        const struct promotion_item *ours = &a->items[i], *theirs = &b->items[i];

        are_same = ours->n_tags == theirs->n_tags && item_includes(ours, theirs) &&
                   ours->keeps_release == theirs->keeps_release &&
                   (i < a->n_items || bytes_equal(ours->notes, theirs->notes));
    }
    return are_same;
}

/* An open promotion leases its images, so its lease finds it without a walk over all others. The
 * lease ends if the image is deleted, which at worst lets a second promotion open. */
static bool load_holder(struct catalog_txn *txn, struct bytes holder, struct promotion *out)
{
    if (!bytes_starts_with(holder, BYTES_LITERAL(LEASE_PROMOTION)) ||
        promotion_load(txn, bytes_slice(holder, sizeof LEASE_PROMOTION - 1, holder.size), out) !=
            OK) {
        return false;
    }
    if (out->state == PROMOTION_OPEN) {
        return true;
    }
    promotion_destroy(out);
    return false;
}

static bool load_identical(struct catalog_txn *txn, const struct promotion *promotion,
                           struct bytes holder, struct promotion *out)
{
    if (!load_holder(txn, holder, out)) {
        return false;
    }
    if (!bytes_equal(out->id, promotion->id) && promotions_are_identical(promotion, out)) {
        return true;
    }
    promotion_destroy(out);
    return false;
}

bool repetition_load_identical(struct catalog_txn *txn, const struct promotion *promotion,
                               struct promotion *out)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, txn, promotion->items[0].source, &promotion->items[0].root, 0) {
        if (load_identical(txn, promotion, lease.holder, out)) {
            return true;
        }
    }
    return false;
}

/* The promotion's item for the same image. NULL: it has none. */
static const struct promotion_item *item_like(const struct promotion *promotion,
                                              const struct promotion_item *item)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *other = &promotion->items[i];

        if (digest_equal(&other->root, &item->root) && bytes_equal(other->source, item->source) &&
            bytes_equal(other->target, item->target)) {
            return other;
        }
    }
    return NULL;
}

bool repetition_find_bringing(struct catalog_txn *txn, const struct promotion_item *item,
                              char id[PROMOTION_ID_SIZE + 1])
{
    struct promotion open;
    struct lease lease;
    bool is_found = false;

    LEASE_FOR_EACH (lease, txn, item->source, &item->root, 0) {
        if (is_found || !load_holder(txn, lease.holder, &open)) {
            continue;
        }
        is_found = promotion_is_release(&open) && item_like(&open, item) != NULL;
        if (is_found) {
            snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(open.id));
        }
        promotion_destroy(&open);
    }
    return is_found;
}

static bool has_failure(const struct evaluation *evaluation, const struct gate_outcome *failure)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (gate->result == GATE_FAIL && strcmp(gate->id, failure->id) == 0 &&
            strcmp(gate->code, failure->code) == 0) {
            return true;
        }
    }
    return false;
}

/* The evaluation plans the open promotion again, so a new plan counts before it is stored. */
static bool is_as_good(struct catalog_txn *txn, const struct pipeline *pipeline,
                       struct promotion *open, const struct promotion *request, uint64_t now_ms)
{
    struct evaluation *old = memory_alloc(sizeof *old), *fresh = NULL;
    struct promotion trial = *request;
    bool is_good;

    trial.id = BYTES_NONE; /* As in a dry run. */
    evaluate_alone(txn, open, now_ms, old);
    is_good = old->result != EVALUATION_MOVED && old->result != EVALUATION_LAPSED &&
              digest_equal(&open->plan_hash, &request->plan_hash);
    for (size_t i = 0; i < old->n_gates && is_good; i++) {
        if (old->gates[i].result == GATE_FAIL && fresh == NULL) {
            fresh = memory_alloc(sizeof *fresh);
            evaluate_planned(txn, pipeline, &trial, now_ms, fresh);
        }
        is_good = old->gates[i].result != GATE_FAIL || has_failure(fresh, &old->gates[i]);
    }
    free(fresh);
    free(old);
    return is_good;
}

bool repetition_find_open(struct catalog_txn *txn, const struct pipeline *pipeline,
                          const struct promotion *request, uint64_t now_ms,
                          char id[PROMOTION_ID_SIZE + 1])
{
    struct promotion open;
    struct lease lease;
    bool is_found = false;

    if (replays_below(txn, LEVEL_10)) {
        return false;
    }
    LEASE_FOR_EACH (lease, txn, request->items[0].source, &request->items[0].root, 0) {
        if (is_found || !load_identical(txn, request, lease.holder, &open)) {
            continue;
        }
        /* The plan's hash covers the kind and the answers, but not the preview of a rollback. */
        is_found = bytes_equal(open.requester, request->requester) &&
                   bytes_equal(open.reason, request->reason) &&
                   is_as_good(txn, pipeline, &open, request, now_ms);
        if (is_found) {
            snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(open.id));
        }
        promotion_destroy(&open);
    }
    return is_found;
}

/* --- achieved states -------------------------------------------------------------------------- */

/* An image without tags is no release, and nothing records which promotion brought it. */
static bool are_tags_set(struct catalog_txn *txn, const struct promotion *request)
{
    struct tag_record record;

    for (size_t i = 0; i < request->n_items; i++) {
        const struct promotion_item *item = &request->items[i];
        size_t k = 0;

        while (k < item->n_tags &&
               catalog_tag(txn, item->target, item->tags[k].name, &record) == OK &&
               digest_equal(&record.digest, &item->root)) {
            k++;
        }
        if (k == 0 || k < item->n_tags) {
            return false;
        }
    }
    return true;
}

static bool is_current(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion_item *item)
{
    const struct release *release;
    struct releases releases;
    bool is_so;

    releases_open(txn, stage, item->target, &ENVIRONMENT_NOW, &releases);
    release = release_list_find(&releases.list, &item->root);
    is_so = release != NULL && (stage_is_forward_only(txn, stage) || !release->has_successor);
    releases_close(&releases);
    return is_so;
}

static bool is_quarantine(const void *, const struct hold *hold)
{
    return hold->kind == HOLD_QUARANTINE;
}

/* A job deploys what it has promoted, so it must not succeed with an image that is known to be bad.
 * A freeze does not count, because it only forbids changes. */
static bool are_images_sound(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion *request, uint64_t now_ms)
{
    struct gate_outcome outcome = {.result = GATE_PASS, .code = ""};
    struct hold hold;

    storage_check(txn, request, &outcome);
    return outcome.result != GATE_FAIL &&
           !hold_find_among(txn, request, now_ms, is_quarantine, NULL, &hold) &&
           (!source_check(txn, stage, request, &outcome) || outcome.result == GATE_PASS);
}

/* The promotion that pointed the tag at the image. A rollback only restored the work of an earlier
 * one. Borrowed from the transaction; empty after a push, or if the history was cut. */
static struct bytes origin_of(struct catalog_txn *txn, const struct promotion_item *item,
                              struct bytes tag)
{
    struct tag_interval interval;
    enum promotion_kind kind;

    INTERVAL_FOR_EACH_BACK (interval, txn, item->target, tag, MOVES_MAX) {
        if (digest_equal(&interval.digest, &item->root) &&
            (promotion_read_kind(txn, interval.from_promotion, &kind) != OK ||
             kind != KIND_ROLLBACK)) {
            return interval.from_promotion;
        }
    }
    return BYTES_NONE;
}

/* Replaces *last by the tag's promotion if that is later. Returns false if the tag has none. If the
 * request expects another image under the tag, that promotion must have expected it too. */
static bool trace_tag(struct catalog_txn *txn, const struct promotion *request,
                      const struct promotion_item *item, const struct promotion_tag *tag,
                      struct promotion *last)
{
    struct bytes id = origin_of(txn, item, tag->name);
    struct promotion loaded = {};
    const struct promotion *origin = bytes_equal(id, last->id) ? last : &loaded;
    const struct promotion_item *brought;
    const struct promotion_tag *set;
    bool is_traced;

    if (id.size == 0 || (origin == &loaded && promotion_load(txn, id, &loaded) != OK)) {
        return false;
    }
    brought = item_like(origin, item);
    set = brought != NULL ? item_tag(brought, tag->name) : NULL;
    is_traced =
        set != NULL && promotion_is_release(origin) && have_same_stage(origin, request) &&
        (digest_equal(&tag->expect, &item->root) || digest_equal(&tag->expect, &set->expect));
    if (loaded.stage_revision > last->stage_revision) {
        promotion_destroy(last);
        *last = loaded;
    } else {
        promotion_destroy(&loaded);
    }
    return is_traced;
}

bool repetition_find_achieved(struct catalog_txn *txn, const struct pipeline *pipeline,
                              const struct promotion *request, uint64_t now_ms,
                              char id[PROMOTION_ID_SIZE + 1])
{
    const struct stage *stage = pipeline_stage(pipeline, request->to);
    struct promotion last = {};
    /* A new release ends at its first tag. */
    bool is_achieved = !replays_below(txn, LEVEL_10) && promotion_is(request, KIND_PROMOTE) &&
                       are_tags_set(txn, request) && plan_brings_nothing(txn, request) &&
                       are_images_sound(txn, stage, request, now_ms);

    for (size_t i = 0; i < request->n_items && is_achieved; i++) {
        const struct promotion_item *item = &request->items[i];

        is_achieved = is_current(txn, stage, item);
        for (size_t k = 0; k < item->n_tags && is_achieved; k++) {
            is_achieved = trace_tag(txn, request, item, &item->tags[k], &last);
        }
    }
    /* The requester can wait only for the receipts of the promotion in the answer. */
    for (size_t i = 0; i < request->n_items && is_achieved; i++) {
        is_achieved =
            stage_receipts_cover(txn, request, i, item_like(&last, &request->items[i]) != NULL);
    }
    if (is_achieved) {
        snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(last.id));
    }
    promotion_destroy(&last);
    return is_achieved;
}
