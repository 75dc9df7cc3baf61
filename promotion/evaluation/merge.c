#include "promotion/evaluation/merge.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evaluation/link.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"

/* attachment.merge: [promotion, source, target, tag, ours, theirs, digest, size, media type,
 * artifact type, annotations, subject, references, [holder, ...], as of].
 *
 *   merge_find() --> a node writes the union (node/promoter/attachments.c) --> attachment.merge
 *
 * Apply checks all of it: both tags must still name the merged manifests, and the new manifest must
 * be the union of both. Otherwise nothing changes, and the promotion's next evaluation finds the
 * tag again. */

constexpr size_t FACTS_TEXT_MAX = 256 * 1024;
constexpr size_t FACTS_REFS_MAX = 4 * 1024 * 1024;

bool merge_find(struct catalog_txn *txn, const struct promotion *promotion,
                struct attachment_merge *out)
{
    size_t i, k;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (k = 0; k < item->closure.n_tags; k++) {
            const struct closure_tag *tag = &item->closure.tags[k];
            struct tag_record theirs;

            if (attachment_decide(txn, item->source, item->target, bytes_of_string(tag->name),
                                  &tag->digest) == ATTACHMENT_CONFLICT &&
                catalog_tag(txn, item->target, bytes_of_string(tag->name), &theirs) == OK) {
                *out = (struct attachment_merge){.source = item->source,
                                                 .target = item->target,
                                                 .tag = bytes_of_string(tag->name),
                                                 .ours = tag->digest,
                                                 .theirs = theirs.digest};
                return true;
            }
        }
    }
    return false;
}

void command_attachment_merge(struct buffer *out, const struct command_id *id, struct bytes actor,
                              const struct attachment_merge *merge)
{
    const struct manifest_put *put = merge->put;
    struct buffer references;
    size_t i;

    buffer_init(&references, FACTS_REFS_MAX);
    references_pack(&references, put->references, put->n_references);
    command_begin(out, COMMAND_ATTACHMENT_MERGE, id, actor);
    pack_array(out, 15);
    pack_string(out, merge->promotion);
    pack_string(out, merge->source);
    pack_string(out, merge->target);
    pack_string(out, merge->tag);
    pack_digest(out, &merge->ours);
    pack_digest(out, &merge->theirs);
    pack_digest(out, &put->digest);
    pack_uint(out, put->size);
    pack_string(out, put->media_type);
    pack_string(out, put->artifact_type);
    pack_string(out, put->annotations);
    pack_digest(out, &put->subject);
    pack_bin(out, buffer_view(&references));
    pack_array(out, put->n_holders);
    for (i = 0; i < put->n_holders; i++) {
        pack_uint(out, put->holders[i]);
    }
    pack_uint(out, put->as_of_ms);
    buffer_release(&references);
}

static bool is_promotion_only(const struct pipeline *pipeline, struct bytes name)
{
    const struct stage *stage = pipeline_stage(pipeline, name);

    return stage != NULL && stage->is_promotion_only;
}

struct parts {
    bool has_config, has_layer; /* That an engine may accept. */
    bool may_run;               /* With layers of any type. */
};

static struct parts parts_of(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest)
{
    struct parts parts = {};
    struct manifest_record record;
    struct reference ref;

    if (catalog_manifest(txn, repository, digest, &record) != OK) {
        return parts;
    }
    parts.may_run = closure_has_image_config(&record);
    REFERENCE_FOR_EACH (ref, &record) {
        if (ref.kind == REFERENCE_CONFIG) { /* Next to an image's layers, all but "{}" will do. */
            parts.has_config = ref.is_runnable || ref.size > strlen("{}");
        } else if (ref.kind == REFERENCE_LAYER && ref.is_runnable) {
            parts.has_layer = true;
        }
    }
    return parts;
}

/* No gate of the source looks at a merge, so it must neither bring an image nor make one: the union
 * has our config and the layers of both. */
static enum error check_images(struct catalog_txn *txn, const struct attachment_merge *merge,
                               struct closure *theirs, struct reason *why)
{
    struct parts ours = parts_of(txn, merge->source, &merge->ours);
    struct parts other = parts_of(txn, merge->target, &merge->theirs);
    /* The layers of an attachment are read on its way into a stage only if it has such a config. */
    bool has_unread_layers = ours.may_run && !other.may_run && catalog_level(txn) >= LEVEL_12;

    if (has_unread_layers || (ours.has_config && (ours.has_layer || other.has_layer))) {
        return fail(why, ERROR_INVALID,
                    "merged, they would be an image that no gate has looked at: build the image "
                    "anew, and promote that");
    }
    return closure_check_images(txn, merge->target, merge->source, NULL, theirs, NULL, why);
}

enum error merge_admit(struct catalog_txn *txn, const struct promotion *promotion,
                       const struct attachment_merge *merge, uint64_t now_ms, struct reason *why)
{
    struct promotion_item item = {
        .source = merge->target, .target = merge->source, .root = merge->theirs};
    const struct promotion back = {.kind = bytes_of_string(promotion_kind_name(KIND_SYNC)),
                                   .pipeline = promotion->pipeline,
                                   .to = promotion->from,
                                   .items = &item,
                                   .n_items = 1};
    struct pipeline *pipeline = NULL;
    enum error error;

    if (replays_below(txn, LEVEL_7)) {
        return OK;
    }
    error = policy_load(txn, promotion->pipeline, &pipeline, why);
    if (error != OK || !is_promotion_only(pipeline, promotion->from)) {
        pipeline_release(pipeline);
        return error;
    }
    if (!is_promotion_only(pipeline, promotion->to)) {
        error = fail(why, ERROR_GATE,
                     "delete that tag in " BYTES_FMT ": what is pushed there passes no gate, so it "
                     "cannot be merged into stage " BYTES_FMT,
                     BYTES_ARG(merge->target), BYTES_ARG(promotion->from));
    } else {
        error = closure_find(txn, item.source, &item.root, &item.closure, why);
    }
    if (error == OK) {
        error = check_images(txn, merge, &item.closure, why);
        if (error == OK) {
            error = stage_admit(txn, pipeline_stage(pipeline, promotion->from), &back, now_ms, why);
        }
        closure_release(&item.closure);
    }
    pipeline_release(pipeline);
    return error;
}

/* --- apply ------------------------------------------------------------------------------------ */

struct merging {
    const struct command_context *context;
    struct bytes source, target, tag;
    struct digest ours, theirs;
    struct made_manifest made;
};

static void read_merging(struct unpacker *in, struct merging *out)
{
    size_t i, n;

    out->source = unpack_string(in, NAME_MAX_SIZE);
    out->target = unpack_string(in, NAME_MAX_SIZE);
    out->tag = unpack_string(in, TAG_MAX_SIZE);
    unpack_digest(in, &out->ours);
    unpack_digest(in, &out->theirs);
    unpack_digest(in, &out->made.digest);
    out->made.facts.size = unpack_uint(in);
    out->made.facts.media_type = unpack_string(in, 255);
    out->made.facts.artifact_type = unpack_string(in, 255);
    out->made.facts.annotations = unpack_string(in, FACTS_TEXT_MAX);
    unpack_digest(in, &out->made.facts.subject);
    out->made.facts.references = unpack_bin(in, FACTS_REFS_MAX);
    n = unpack_array(in);
    out->made.n_holders = n > HOLDERS_MAX ? 0 : n; /* Too many: the end check fails. */
    for (i = 0; i < out->made.n_holders; i++) {
        out->made.holders[i] = unpack_uint(in);
    }
    out->made.as_of_ms = unpack_uint(in);
}

static bool names(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                  const struct digest *digest)
{
    struct tag_record record;

    return catalog_tag(txn, repository, tag, &record) == OK && digest_equal(&record.digest, digest);
}

static bool is_between(const struct promotion *promotion, const struct merging *merging)
{
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].source, merging->source) &&
            bytes_equal(promotion->items[i].target, merging->target)) {
            return true;
        }
    }
    return false;
}

/* Link the references of the target's manifest into the source, with their closures. */
static enum error bring_theirs(const struct merging *merging, struct reason *why)
{
    const struct command_context *context = merging->context;
    struct closure closure;
    enum error error = closure_find(context->txn, merging->target, &merging->theirs, &closure, why);
    size_t i;

    if (error != OK) {
        return error;
    }
    for (i = 0; i < closure.n; i++) {
        const struct closure_entry *entry = &closure.entries[i];

        if ((entry->roles & CLOSURE_MANIFEST) != 0 &&
            !digest_equal(&entry->digest, &merging->theirs)) {
            catalog_force_manifest(context->txn, merging->source, &entry->digest, context,
                                   merging->target);
        }
        if ((entry->roles & (CLOSURE_CONFIG | CLOSURE_LAYER)) != 0) {
            catalog_force_link(context->txn, merging->source, &entry->digest, context->stamp_ms);
        }
    }
    closure_release(&closure);
    return OK;
}

static void merge(const struct merging *merging, const struct promotion *promotion,
                  struct outcome *outcome)
{
    const struct command_context *context = merging->context;
    const struct attachment_merge wanted = {.source = merging->source,
                                            .target = merging->target,
                                            .ours = merging->ours,
                                            .theirs = merging->theirs};
    struct command_context acting = *context;
    char digest[DIGEST_TEXT_MAX];
    struct read_only read_only;
    struct reason why = {""};

    /* Before anything changes: see is_writable() in promotion/lifecycle/commit.c. */
    if (catalog_is_read_only(context->txn, merging->source, &read_only)) {
        outcome->error = read_only_refuse(merging->source, &read_only, &outcome->why);
        return;
    }
    if (remote_of_repository(context->txn, merging->source, NULL)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           BYTES_FMT " belongs to a remote, which has only its upstream's "
                                     "attachments",
                           BYTES_ARG(merging->source));
        return;
    }
    if (!names(context->txn, merging->source, merging->tag, &merging->ours) ||
        !names(context->txn, merging->target, merging->tag, &merging->theirs)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "something was attached meanwhile");
        return;
    }
    if (!is_between(promotion, merging) ||
        !attachment_is_union(context->txn, merging->source, &merging->ours, merging->target,
                             &merging->theirs, &merging->made.facts)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "attachment.merge: the manifest is not what both stages have");
        return;
    }
    if (merge_admit(context->txn, promotion, &wanted, context->now_ms, &why) != OK ||
        bring_theirs(merging, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "%s", why.text);
        return;
    }
    acting.promotion = promotion->id;
    if (!catalog_force_put(&acting, merging->source, &merging->made, outcome)) {
        return;
    }
    catalog_force_tag(context->txn, merging->source, merging->tag, &merging->made.digest, &acting);
    digest_format(&merging->made.digest, digest);
    audit_append(context, "attachment.merged", promotion->pipeline, promotion->id,
                 json_pack("{s:s%, s:s%, s:s%, s:s}", "source", merging->source.data,
                           merging->source.size, "target", merging->target.data,
                           merging->target.size, "tag", merging->tag.data, merging->tag.size,
                           "digest", digest));
    apply_answer(outcome, promotion->id, OK, "", "", false);
}

void apply_attachment_merge(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct merging merging = {.context = context};
    struct promotion promotion;
    struct digest subject;
    struct bytes id;

    unpack_array_of(body, 15);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    read_merging(body, &merging);
    if (unpack_end(body) != OK || merging.made.digest.algorithm == 0 ||
        !attachment_subject(merging.tag, &subject)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "attachment.merge: malformed command");
        return;
    }
    if (apply_load_open(context, id, &promotion, outcome)) {
        merge(&merging, &promotion, outcome);
        promotion_destroy(&promotion);
    }
}
