#include "promotion/plans/plan.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/plans/migrations/plan_channel.h"
#include "promotion/plans/plan_heads.h"
#include "promotion/plans/plan_leaving.h"
#include "promotion/plans/plan_restoring.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/objection.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdlib.h>

static enum error find_stages(const struct pipeline *pipeline, struct bytes to,
                              const struct stage **out, struct reason *why)
{
    const struct stage *stage = pipeline_stage(pipeline, to);
    char names[400];

    if (stage == NULL) {
        pipeline_stage_names(pipeline, names, sizeof names);
        return fail(why, ERROR_INVALID, "pipeline %s has no stage \"%.*s\"; its stages: %s",
                    pipeline->name, to.size > 64 ? 64 : (int)to.size, (const char *)to.data, names);
    }
    if (stage->from == NULL) {
        return fail(why, ERROR_INVALID,
                    "nothing is promoted into stage %s of pipeline %s: images are pushed there",
                    stage->name, pipeline->name);
    }
    *out = stage;
    return OK;
}

/* Find the item's target: a rollback stays in its repository. */
static enum error map_item(const struct stage *stage, const struct promotion *promotion,
                           const struct promotion_item *item, struct buffer *name,
                           struct reason *why)
{
    struct bytes capture;

    if (!promotion_is(promotion, KIND_ROLLBACK)) {
        return repository_pattern_map(&stage->from->repos, &stage->repos, item->source, name, why);
    }
    if (!repository_pattern_match(&stage->repos, item->source, &capture)) {
        return fail(why, ERROR_INVALID,
                    "%.*s is no repository of stage %s: a rollback names what the stage had itself",
                    BYTES_ARG(item->source), stage->name);
    }
    buffer_append(name, item->source);
    return OK;
}

/* Find the promotion's source stage and the targets of all items, in memory that the promotion
 * owns. */
static enum error map_items(const struct stage *stage, struct promotion *promotion,
                            struct reason *why)
{
    const char *from = promotion_is(promotion, KIND_ROLLBACK) ? stage->name : stage->from->name;
    enum error error = OK;
    struct buffer name;
    size_t size = promotion_size(promotion), i;

    free(promotion->targets);
    promotion->targets = memory_alloc_array(size + 1, NAME_MAX_SIZE);
    memcpy(promotion->targets + size * NAME_MAX_SIZE, from, strlen(from));
    promotion->from = bytes_of(promotion->targets + size * NAME_MAX_SIZE, strlen(from));
    buffer_init(&name, NAME_MAX_SIZE);
    for (i = 0; i < size && error == OK; i++) {
        struct promotion_item *item = &promotion->items[i];
        uint8_t *memory = promotion->targets + i * NAME_MAX_SIZE;

        buffer_clear(&name);
        error = map_item(stage, promotion, item, &name, why);
        if (error != OK) {
            error = ERROR_INVALID;
            break;
        }
        memcpy(memory, name.data, name.size);
        item->target = bytes_of(memory, name.size);
    }
    buffer_release(&name);
    return error;
}

static bool has_tag(const struct promotion_item *item, struct bytes tag)
{
    size_t i;

    for (i = 0; i < item->n_tags && !bytes_equal(item->tags[i].name, tag); i++) {
    }
    return i < item->n_tags;
}

static enum error check_item_tags(const struct promotion *promotion, size_t number,
                                  struct reason *why)
{
    const struct promotion_item *item = &promotion->items[number];
    size_t k, other;

    for (k = 0; k < item->n_tags; k++) {
        struct bytes tag = item->tags[k].name;

        if (k > 0 && bytes_equal(tag, item->tags[k - 1].name)) {
            return fail(why, ERROR_INVALID, "tag %.*s is given twice for %.*s", BYTES_ARG(tag),
                        BYTES_ARG(item->source));
        }
        /* Items are sorted, so those of the same repository are adjacent. */
        for (other = number;
             other > 0 && bytes_equal(promotion->items[other - 1].source, item->source); other--) {
            if (has_tag(&promotion->items[other - 1], tag)) {
                return fail(why, ERROR_INVALID, "two images of %.*s cannot both become tag %.*s",
                            BYTES_ARG(item->source), BYTES_ARG(tag));
            }
        }
    }
    return OK;
}

/* Many promotions may have moved more tags away from an image than one item holds, so a rollback
 * may name it in several. */
static enum error check_duplicates(struct catalog_txn *txn, const struct promotion *promotion,
                                   struct reason *why)
{
    bool may_repeat = promotion_is(promotion, KIND_ROLLBACK) && !replays_below(txn, LEVEL_7);
    enum error error = OK;
    size_t i;

    for (i = 0; i < promotion->n_items && error == OK; i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (i > 0 && bytes_equal(item->source, item[-1].source) &&
            digest_equal(&item->root, &item[-1].root) && (!may_repeat || item[-1].n_tags == 0)) {
            return fail(why, ERROR_INVALID, "the same image of %.*s is given twice",
                        BYTES_ARG(item->source));
        }
        error = check_item_tags(promotion, i, why);
    }
    return error;
}

/* The root's digest covers all parts of the image; the closure's hash covers its attachments,
 * too. */
static void hash_plan(struct catalog_txn *txn, const struct stage *stage,
                      struct promotion *promotion)
{
    static const struct digest none = {};
    struct buffer packed;
    size_t i, k;

    buffer_init(&packed, PROMOTION_RECORD_MAX);
    pack_string(&packed, promotion->pipeline);
    pack_string(&packed, promotion->from);
    pack_string(&packed, promotion->to);
    pack_string(&packed, promotion->kind);
    pack_digest(&packed, &promotion->policy_revision);
    pack_string(&packed, promotion->answers);
    pack_array(&packed, promotion->n_items);
    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        pack_string(&packed, item->source);
        pack_string(&packed, item->target);
        pack_digest(&packed, &item->root);
        pack_digest(&packed, stage->includes_late ? &none : &item->closure_hash);
        pack_array(&packed, item->n_tags);
        for (k = 0; k < item->n_tags; k++) {
            pack_string(&packed, item->tags[k].name);
            pack_digest(&packed, &item->tags[k].expect);
        }
    }
    plan_leaving_pack(txn, promotion, &packed);
    CHECK(buffer_status(&packed) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&packed), &promotion->plan_hash);
    buffer_release(&packed);
}

/* Find all content that moves, and hash the plan. */
static enum error close_plan(struct catalog_txn *txn, const struct stage *stage,
                             struct promotion *promotion, struct reason *why)
{
    size_t edges = 0, visits = 0, i;

    for (i = 0; i < promotion->n_items; i++) {
        struct promotion_item *item = &promotion->items[i];
        struct closure closure;
        enum error error = closure_find(txn, item->source, &item->root, &closure, why);

        if (error != OK) {
            return error;
        }
        closure_release(&item->closure);
        item->closure = closure;
        item->closure_hash = closure.hash;
        item->closure_n = closure.n;
        item->closure_bytes = closure.bytes;
        edges += closure.edges;
        if (edges > CLOSURE_EDGES_MAX) {
            return fail(why, ERROR_TOO_LARGE,
                        "the images have more than %d references together: split the promotion",
                        CLOSURE_EDGES_MAX);
        }
        error = closure_check_images(txn, item->source, item->target, &item->root, &item->closure,
                                     &visits, why);
        if (error != OK) {
            return error;
        }
        if (visits > CLOSURE_VISITS_MAX &&
            (!replays_below(txn, LEVEL_11) || !catalog_txn_applies(txn))) {
            return fail(why, ERROR_TOO_LARGE,
                        "gates would have to check more than %d manifests of these images: split "
                        "the promotion",
                        CLOSURE_VISITS_MAX);
        }
    }
    hash_plan(txn, stage, promotion);
    return OK;
}

/* A sync moves only attachments: the image passed its gates before. */
static enum error check_sync(struct catalog_txn *txn, const struct promotion *promotion,
                             struct reason *why)
{
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct manifest_record manifest;
        char digest[DIGEST_TEXT_MAX];

        if (item->n_tags > 0) {
            return fail(why, ERROR_INVALID, "a sync sets no tags: promote %.*s for that",
                        BYTES_ARG(item->source));
        }
        if (catalog_manifest(txn, item->target, &item->root, &manifest) != OK) {
            digest_format(&item->root, digest);
            return fail(
                why, ERROR_INVALID,
                "%s is not in %.*s, and a sync only brings what was attached since: promote "
                "the image",
                digest, BYTES_ARG(item->target));
        }
    }
    return OK;
}

/* Gates would judge an attestation as an image, and a version that it took would be lost. */
static enum error check_roots(struct catalog_txn *txn, const struct promotion *promotion,
                              struct reason *why)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct manifest_record manifest;
        char digest[DIGEST_TEXT_MAX];

        if (catalog_manifest(txn, item->source, &item->root, &manifest) == OK &&
            manifest_is_build_attestation(txn, &manifest)) {
            digest_format(&item->root, digest);
            return fail(why, ERROR_INVALID,
                        "%s in %.*s is an attestation of BuildKit, not an image: promote the index "
                        "that lists it, or repeat the push if it did not finish",
                        digest, BYTES_ARG(item->source));
        }
    }
    return OK;
}

/* A remote holds only content of its upstream, and a virtual repository holds none itself. */
static enum error check_repositories(struct catalog_txn *txn, const struct promotion *promotion,
                                     struct reason *why)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct bytes source = promotion->items[i].source, target = promotion->items[i].target;
        struct virtual_record virtual;
        struct remote_record remote;
        struct bytes name;

        if (virtual_of_repository(txn, target, &virtual, &name)) {
            return fail(why, ERROR_INVALID,
                        "%.*s is a name of the virtual repository %.*s, in which nothing is "
                        "stored: change the stage's repositories",
                        BYTES_ARG(target), BYTES_ARG(virtual.name));
        }
        if (remote_of_repository(txn, target, &remote)) {
            return fail(why, ERROR_INVALID,
                        "%.*s belongs to the remote %.*s, which takes no promotions: change the "
                        "stage's repositories",
                        BYTES_ARG(target), BYTES_ARG(remote.name));
        }
        if (remote_of_repository(txn, source, NULL) && stage_overrules(txn, source)) {
            return fail(why, ERROR_INVALID,
                        "the images of %.*s came from a remote, not through the gates of their "
                        "stage: see caisson doctor",
                        BYTES_ARG(source));
        }
    }
    return OK;
}

/* For items with their targets and their final tags. */
static enum error finish_plan(struct catalog_txn *txn, const struct stage *stage,
                              struct promotion *promotion, struct reason *why)
{
    enum error error = check_repositories(txn, promotion, why);

    if (error == OK && !promotion_is(promotion, KIND_ROLLBACK) &&
        !promotion_is(promotion, KIND_SYNC)) {
        error = check_roots(txn, promotion, why);
    }
    if (error == OK && promotion_is(promotion, KIND_ROLLBACK)) {
        error = plan_restoring_check(txn, stage, promotion, why);
    }
    if (error == OK && promotion_is(promotion, KIND_SYNC)) {
        error = check_sync(txn, promotion, why);
    }
    return error != OK ? error : close_plan(txn, stage, promotion, why);
}

enum error plan_again(struct catalog_txn *txn, const struct pipeline *pipeline,
                      struct promotion *promotion, struct reason *why)
{
    const struct stage *stage;
    enum error error = find_stages(pipeline, promotion->to, &stage, why);

    if (error != OK) {
        return error;
    }
    promotion->policy_revision = pipeline->revision;
    error = map_items(stage, promotion, why);
    if (error == OK && catalog_level(txn) >= LEVEL_12) {
        error = plan_heads_follow(txn, stage, promotion, why);
    }
    return error != OK ? error : finish_plan(txn, stage, promotion, why);
}

/* from: the source stage; NULL for a rollback, or if it is unknown. */
static enum error resolve_item(struct catalog_txn *txn, const struct stage *from,
                               const struct promotion_request *request,
                               const struct promotion_request_item *requested,
                               struct promotion_item *item, struct reason *why)
{
    struct tag_record tag;
    size_t i;

    item->source = requested->source;
    item->root = requested->root;
    if (requested->root.algorithm == 0) {
        if (catalog_tag(txn, requested->source, requested->tag, &tag) != OK) {
            bool takes_pushes = from == NULL || !from->is_promotion_only;
            bool is_remote = from != NULL && from->is_remote;

            return fail(why, ERROR_MANIFEST_UNKNOWN, "there is no tag %.*s in %.*s: %s%s first",
                        BYTES_ARG(requested->tag), BYTES_ARG(requested->source),
                        is_remote      ? "ask its registry with `caisson remote refresh`"
                        : takes_pushes ? "push it"
                                       : "promote it to stage ",
                        takes_pushes ? "" : from->name);
        }
        item->root = tag.digest;
    }
    for (i = 0; i < requested->n_tags; i++) {
        item->tags[i].name = requested->tags[i];
    }
    item->n_tags = requested->n_tags;
    if (requested->n_tags == 0 && requested->tag.size > 0 && request->kind != KIND_SYNC) {
        item->tags[item->n_tags++].name = requested->tag;
    }
    return OK;
}

/* Set the digest that each tag of the target must name: the one in the request, else the current
 * one. */
static void expect_tags(struct catalog_txn *txn, const struct promotion_request *request,
                        struct promotion *promotion, struct promotion_item *item)
{
    bool has_ledger = catalog_level(txn) >= LEVEL_12;
    size_t i, k;

    for (i = 0; i < item->n_tags; i++) {
        struct promotion_tag *tag = &item->tags[i];
        const struct digest now = item_tag_now(txn, item, tag->name);
        bool is_given = false;

        for (k = 0; k < request->n_expects && !is_given; k++) {
            const struct promotion_expect *expect = &request->expects[k];

            is_given = bytes_equal(expect->target, item->target) &&
                       bytes_equal(expect->tag, tag->name);
            if (is_given) {
                tag->expect = expect->digest;
            }
        }
        /* No later change closes a rollback. An earlier part of it may have moved the tag. */
        if (!is_given || (has_ledger && request->kind == KIND_ROLLBACK &&
                          (digest_equal(&now, &tag->expect) || digest_equal(&now, &item->root)))) {
            tag->expect = now;
        } else if (has_ledger) {
            item_add_note(promotion, item, NOTE_PINNED, tag->name);
        }
    }
}

/* Refuse expectations about tags that the promotion does not set: they are mistakes and would guard
 * nothing. */
static enum error check_expects(const struct promotion_request *request,
                                const struct promotion *promotion, struct reason *why)
{
    size_t e, i, k;

    for (e = 0; e < request->n_expects; e++) {
        const struct promotion_expect *expect = &request->expects[e];
        bool is_used = false;

        for (i = 0; i < promotion->n_items; i++) {
            const struct promotion_item *item = &promotion->items[i];

            for (k = 0; k < item->n_tags; k++) {
                is_used = is_used || (bytes_equal(expect->target, item->target) &&
                                      bytes_equal(expect->tag, item->tags[k].name));
            }
        }
        if (!is_used) {
            return fail(why, ERROR_INVALID, "expect names %.*s:%.*s, which this does not set",
                        BYTES_ARG(expect->target), BYTES_ARG(expect->tag));
        }
    }
    return OK;
}

static enum error expect_all(struct catalog_txn *txn, const struct promotion_request *request,
                             struct promotion *promotion, struct reason *why)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        expect_tags(txn, request, promotion, &promotion->items[i]);
    }
    return check_expects(request, promotion, why);
}

/* The check "history" closes such a promotion, and says more than the tag rules can: who rolled the
 * release back, and how to return to it. */
static bool is_old_job(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion)
{
    struct objection objection = {.kind = OBJECTION_NONE};

    if (catalog_level(txn) < LEVEL_12 || !promotion_is_release(promotion) ||
        stage->version != NULL || !stage_is_forward_only(txn, stage) || stage->override.min > 0) {
        return false;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        objection_find(txn, stage, promotion, &promotion->items[i], &objection);
        if (objection.kind >= OBJECTION_REPLACED && objection_goes_back(&objection)) {
            return true;
        }
    }
    return false;
}

/* The item's tag if it has exactly one besides the stage's channel. Otherwise empty. */
static struct bytes only_other_tag(const struct stage *stage, const struct promotion_item *item)
{
    struct bytes other = BYTES_NONE;
    size_t n = 0;

    for (size_t i = 0; i < item->n_tags; i++) {
        if (stage->channel == NULL || !bytes_equal_string(item->tags[i].name, stage->channel)) {
            other = item->tags[i].name;
            n++;
        }
    }
    return n == 1 ? other : BYTES_NONE;
}

static enum error check_tag_rules(struct catalog_txn *txn, const struct stage *stage,
                                  const struct promotion *promotion, struct reason *why)
{
    const struct promotion_item *item = promotion->items;
    enum error error;
    const char *code;

    if (promotion_is(promotion, KIND_AUTOMATIC) && promotion->n_items == 1) {
        struct bytes tag = only_other_tag(stage, item);

        if (tag.size > 0) {
            return stage_tag_check_automatic(txn, stage, item, tag, 1, &code, why);
        }
    }
    error = stage_tags_check(txn, stage, promotion, &code, why);
    return error == ERROR_CONFLICT && is_old_job(txn, stage, promotion) ? OK : error;
}

/* Completes the tags of a request whose sorted items have their targets. A request may expect
 * something of the channel that the plan adds to a promotion. */
static enum error plan_tags(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_request *request, struct promotion *out,
                            struct reason *why)
{
    enum error error;

    if (catalog_level(txn) < LEVEL_12) {
        error = plan_channel_add(txn, stage, request, out, why);
        error = error != OK ? error : expect_all(txn, request, out, why);
        error = error != OK ? error : check_tag_rules(txn, stage, out, why);
        return error != OK ? error : plan_leaving_check(txn, stage, out, why);
    }
    error = expect_all(txn, request, out, why);
    if (request->kind == KIND_ROLLBACK) {
        error = error != OK ? error : plan_leaving_check(txn, stage, out, why);
        error = error != OK ? error : plan_heads_follow(txn, stage, out, why);
    } else {
        plan_heads_note(txn, stage, request, out);
        error = plan_heads_follow(txn, stage, out, why);
        error = error != OK ? error : expect_all(txn, request, out, why);
    }
    return error != OK ? error : check_tag_rules(txn, stage, out, why);
}

/* Replace the reason why a source is not in the stage before the target with one that names the
 * stages. Unlike other reasons of a plan, this one is never stored: the sources of an automatic
 * promotion are always in that stage. */
static void explain_wrong_stage(const struct pipeline *pipeline, const struct stage *target,
                                const struct promotion *promotion, struct reason *why)
{
    const struct stage *from = target->from;
    struct bytes capture;

    for (size_t i = 0; i < promotion->n_items; i++) {
        struct bytes source = promotion->items[i].source;

        if (repository_pattern_match(&from->repos, source, &capture)) {
            continue;
        }
        if (target->n_also_from > 0) {
            reason_set(why,
                       "cannot promote %.*s to stage %s of pipeline %s, which copies images from "
                       "the first stage in its from: specify the image in stage %s (%.*s)",
                       BYTES_ARG(source), target->name, pipeline->name, from->name,
                       BYTES_ARG(from->repos.text));
        } else {
            reason_set(why,
                       "cannot promote %.*s to stage %s of pipeline %s, which accepts images only "
                       "from stage %s (%.*s): the image must be in %s first",
                       BYTES_ARG(source), target->name, pipeline->name, from->name,
                       BYTES_ARG(from->repos.text), from->name);
        }
        return;
    }
}

enum error plan_make(struct catalog_txn *txn, const struct pipeline *pipeline,
                     const struct promotion_request *request, struct promotion *out,
                     struct reason *why)
{
    const struct stage *stage;
    enum error error = find_stages(pipeline, request->to, &stage, why);
    size_t i;

    PRE(out->n_items == request->n_items + request->n_leaving);
    if (error != OK && request->n_items == 0 && pipeline_stage(pipeline, request->to) != NULL) {
        error = fail(why, error,
                     "stage " BYTES_FMT " has no promotions to withdraw, because images are pushed "
                     "there: use caisson tag delete",
                     BYTES_ARG(request->to));
    }
    out->n_items = request->n_items;
    out->n_leaving = request->n_leaving;
    out->pipeline = request->pipeline;
    out->to = request->to;
    out->kind = bytes_of_string(promotion_kind_name(request->kind));
    out->reason = request->reason;
    out->answers = request->answers;
    for (i = 0; i < out->n_items && error == OK; i++) {
        error = resolve_item(txn, stage->from, request, &request->items[i], &out->items[i], why);
    }
    error = error != OK ? error : plan_leaving_resolve(txn, pipeline, stage, request, out, why);
    if (error == OK) {
        items_sort(out);
        error = check_duplicates(txn, out, why);
    }
    if (error == OK) {
        error = map_items(stage, out, why);
        if (error != OK && request->kind != KIND_ROLLBACK) {
            explain_wrong_stage(pipeline, stage, out, why);
        }
    }
    out->policy_revision = pipeline->revision;
    error = error != OK ? error : plan_tags(txn, stage, request, out, why);
    return error != OK ? error : finish_plan(txn, stage, out, why);
}

static bool has_all(struct catalog_txn *txn, const struct promotion_item *item)
{
    const struct closure *closure = &item->closure;
    struct manifest_record manifest;
    size_t i;

    for (i = 0; i < closure->n; i++) {
        if ((closure->entries[i].roles & CLOSURE_MANIFEST) != 0 &&
            catalog_manifest(txn, item->target, &closure->entries[i].digest, &manifest) != OK) {
            return false;
        }
    }
    for (i = 0; i < closure->n_tags; i++) {
        if (attachment_decide(txn, item->source, item->target,
                              bytes_of_string(closure->tags[i].name),
                              &closure->tags[i].digest) != ATTACHMENT_KEEP) {
            return false;
        }
    }
    return true;
}

bool plan_brings_nothing(struct catalog_txn *txn, const struct promotion *promotion)
{
    size_t i;

    for (i = 0; i < promotion->n_items && has_all(txn, &promotion->items[i]); i++) {
    }
    return i == promotion->n_items;
}

size_t plan_count_unread(const struct promotion *promotion)
{
    size_t n = 0;

    for (size_t i = 0; i < promotion->n_items; i++) {
        n += promotion->items[i].closure.n_unread;
    }
    return n;
}

enum error plan_check_read(const struct promotion *promotion, struct reason *why)
{
    return plan_count_unread(promotion) == 0
               ? OK
               : fail(why, ERROR_CONFLICT,
                      "some attachments could not be read yet, and so may be images: try again");
}
