#include "promotion/changes/import.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/changes/vote.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/link.h"
#include "promotion/evaluation/storage.h"
#include "promotion/gates/gates.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/name.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/virtuals.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

/* The limit for one import, which happens once in a repository's life and cannot be done in parts:
 * afterwards the repository takes only promotions. */
constexpr size_t EDGES_MAX = (size_t)5 * CLOSURE_EDGES_MAX;
#define ADVICE "delete old tags there and at the source, then import again"

/* stage.import: [id, source, target].
 *
 *   check target --> plan: an item for each tag of source --> vote --> stage_enter() -->
 *   record a committed promotion, which is the stage's next revision
 *
 * No gates apply: the images passed those of the other registry. The record lists at most as many
 * images as any promotion; the history of the tags has all of them. */

struct import_tag {
    char name[TAG_MAX_SIZE + 1];
    struct digest digest;
};

struct import {
    const struct command_context *context;
    struct bytes id, source, target;
    struct pipeline *pipeline;
    const struct stage *stage;
    struct import_tag *tags;
    size_t n_tags;
    struct promotion record;
    struct pending_change pending;
    struct vote vote;
    char text[128]; /* The record's reason. */
};

void command_stage_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes promotion, struct bytes source, struct bytes target)
{
    command_begin(out, COMMAND_STAGE_IMPORT, id, actor);
    pack_array(out, 3);
    pack_string(out, promotion);
    pack_string(out, source);
    pack_string(out, target);
}

/* --- the target ------------------------------------------------------------------------------- */

static enum error check_target(struct import *import, struct reason *why)
{
    struct virtual_record virtual;
    struct write_rule rule;
    struct bytes name;
    struct table_key first;
    enum error error;

    if (virtual_of_repository(import->context->txn, import->target, &virtual, &name)) {
        return fail(why, ERROR_INVALID,
                    "%.*s is in the virtual repository %.*s, which stores no content: import into "
                    "a repository outside of it",
                    BYTES_ARG(import->target), BYTES_ARG(virtual.name));
    }
    catalog_write_rule(import->context->txn, import->target, &rule);
    if (write_rule_is_of_receipts(&rule, import->target, why)) {
        return ERROR_INVALID;
    }
    if (rule.mode != WRITE_PROMOTION_ONLY) {
        return fail(why, ERROR_INVALID,
                    "%.*s is not in a promotion-only stage: import into it without --as-release",
                    BYTES_ARG(import->target));
    }
    /* An import with --as-release is allowed only into a repository that has never had a tag. An
     * empty tag history does not prove this, because the history may have been deleted. The import
     * therefore also refuses a repository that has a prune mark, which records up to when its
     * history was deleted. */
    if (table_first_key(tag_interval_cursor(import->context->txn, import->target, BYTES_NONE),
                        &first) ||
        catalog_prune_mark(import->context->txn, HISTORY_TAGS, import->target).n > 0) {
        return fail(
            why, ERROR_EXISTS,
            "%.*s has already had images: after the first import, it accepts only promotions",
            BYTES_ARG(import->target));
    }
    error = policy_load(import->context->txn, rule.pipeline, &import->pipeline, why);
    if (error == OK) {
        import->stage = pipeline_stage(import->pipeline, rule.stage);
        CHECK(import->stage != NULL); /* The rule is made from the pipeline. */
    }
    return error;
}

/* --- the tags --------------------------------------------------------------------------------- */

static enum error find_tags(struct import *import, struct reason *why)
{
    struct tag_record record;
    struct bytes name;

    TAG_RECORD_FOR_EACH (name, record, import->context->txn, import->source) {
        struct import_tag *tag;

        if (attachment_tag_is(name)) { /* It comes along with its image. */
            continue;
        }
        if (import->n_tags == IMPORT_TAGS_MAX) {
            return fail(why, ERROR_TOO_LARGE, "%.*s has more than %u tags: " ADVICE,
                        BYTES_ARG(import->source), IMPORT_TAGS_MAX);
        }
        if (import->n_tags % 64 == 0) {
            import->tags =
                memory_resize_array(import->tags, import->n_tags + 64, sizeof import->tags[0]);
        }
        tag = &import->tags[import->n_tags++];
        snprintf(tag->name, sizeof tag->name, "%.*s", BYTES_ARG(name));
        tag->digest = record.digest;
    }
    return import->n_tags > 0 ? OK
                              : fail(why, ERROR_NOT_FOUND, "%.*s has no tags to import",
                                     BYTES_ARG(import->source));
}

/* --- the work --------------------------------------------------------------------------------- */

static enum error add_item(struct import *import, const struct import_tag *tag, struct reason *why)
{
    struct catalog_txn *txn = import->context->txn;
    struct promotion_item *item;
    struct closure closure;
    enum error error = closure_find(txn, import->source, &tag->digest, &closure, why);

    if (error != OK) {
        return error;
    }
    item = &import->record.items[import->record.n_items++];
    *item = (struct promotion_item){.source = import->source,
                                    .target = import->target,
                                    .root = tag->digest,
                                    .closure_hash = closure.hash,
                                    .closure_n = closure.n,
                                    .closure_bytes = closure.bytes,
                                    .tags = {{.name = bytes_of_string(tag->name)}},
                                    .n_tags = 1,
                                    .closure = closure};
    return replays_below(txn, LEVEL_7)
               ? OK
               : closure_check_images(txn, item->source, item->target, &item->root, &item->closure,
                                      NULL, why);
}

/* Each tag with its digest; from LEVEL_7 on with its closure, too: all that enters. */
static void hash_plan(struct import *import)
{
    bool has_closures = !replays_below(import->context->txn, LEVEL_7);
    struct hasher hasher;

    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, import->target);
    for (size_t i = 0; i < import->n_tags; i++) {
        const struct promotion_item *item = &import->record.items[i];
        uint8_t packed[DIGEST_RAW_MAX + 1];

        hasher_update(&hasher, bytes_of(import->tags[i].name, strlen(import->tags[i].name) + 1));
        hasher_update(&hasher, bytes_of(packed, digest_pack(&item->root, packed)));
        if (has_closures) {
            hasher_update(&hasher, bytes_of(packed, digest_pack(&item->closure_hash, packed)));
        }
    }
    hasher_peek(&hasher, &import->record.plan_hash);
}

static enum error add_items(struct import *import, struct reason *why)
{
    struct promotion *record = &import->record;
    enum error error = OK;
    size_t edges = 0;

    promotion_init(record, 0);
    record->items = memory_resize_array(record->items, import->n_tags, sizeof record->items[0]);
    record->id = import->id;
    record->kind = bytes_of_string(promotion_kind_name(KIND_IMPORT));
    record->pipeline = bytes_of_string(import->pipeline->name);
    record->from = record->to = bytes_of_string(import->stage->name);
    for (size_t i = 0; i < import->n_tags && error == OK; i++) {
        error = add_item(import, &import->tags[i], why);
        edges += error == OK ? record->items[i].closure.edges : 0;
        if (edges > EDGES_MAX) {
            error = fail(why, ERROR_TOO_LARGE, "%.*s has too many images for one import: " ADVICE,
                         BYTES_ARG(import->source));
        }
    }
    return error;
}

static enum error plan(struct import *import, struct reason *why)
{
    enum error error = check_target(import, why);

    error = error != OK ? error : find_tags(import, why);
    error = error != OK ? error : add_items(import, why);
    if (error == OK) {
        hash_plan(import);
    }
    return error;
}

static void import_release(struct import *import)
{
    vote_release(&import->vote);
    promotion_destroy(&import->record);
    free(import->tags);
    pipeline_release(import->pipeline);
}

/* The people of the pipeline who agreed, for the receipt. */
static void add_approvals(struct import *import)
{
    const struct people_rule *rule = &import->pipeline->changes;
    const struct policy_change *change = &import->vote.change;
    struct promotion *record = &import->record;

    record->approvals = memory_zero_array(CHANGE_PEOPLE_MAX, sizeof record->approvals[0]);
    for (size_t i = 0; i < change->n_people && rule->min > 0; i++) {
        if (approvers_include(import->context->txn, rule, change->people[i])) {
            record->approvals[record->n_approvals++] =
                (struct approval){.actor = change->people[i],
                                  .is_approval = true,
                                  .plan_hash = record->plan_hash,
                                  .time_ms = change->agreed_ms[i]};
        }
    }
}

static void save(struct import *import)
{
    const struct command_context *context = import->context;
    struct promotion *record = &import->record;

    snprintf(import->text, sizeof import->text, "imported %zu tags from another registry",
             import->n_tags);
    while (record->n_items > PROMOTION_ITEMS_MAX) {
        closure_release(&record->items[--record->n_items].closure);
    }
    record->requester = import->vote.change.author;
    record->committer = context->actor;
    record->reason = bytes_of_string(import->text);
    record->state = PROMOTION_COMMITTED;
    record->created_ms = record->updated_ms = record->committed_ms = context->stamp_ms;
    record->policy_revision = import->pipeline->revision;
    record->plans = 1;
    add_approvals(import);
    record->gates = BYTES_LITERAL("[]");
    record->commit_index = context->index;
    record->stage_revision = promotion_stage_advance(context->txn, record);
    promotion_save(context->txn, record);
    audit_append(context, "stage.imported", record->pipeline, record->id,
                 json_pack("{s:s, s:s%, s:s%, s:I, s:I}", "stage", import->stage->name,
                           "repository", import->target.data, import->target.size, "from",
                           import->source.data, import->source.size, "tags",
                           (json_int_t)import->n_tags, "revision",
                           (json_int_t)record->stage_revision));
}

/* An import replaces no tag, since its target never had one, so it does not wait for copies. But a
 * repository has only one import, which must not be spent on an image that is lost. */
static enum error check_content(struct import *import, struct reason *why)
{
    struct gate_outcome check = {.result = GATE_PASS, .code = ""};
    char text[sizeof why->text];

    if (replays_below(import->context->txn, LEVEL_8)) {
        return OK;
    }
    storage_check(import->context->txn, &import->record, &check);
    if (check.result != GATE_FAIL) {
        return OK;
    }
    message_append_written(check.text, sizeof check.text, check.next);
    return fail(why, ERROR_CONFLICT, "%s",
                sentence_write(bytes_of_string(check.text), text, sizeof text));
}

/* Everything that can refuse the import, so that nobody votes on one that cannot happen. */
static enum error prepare(struct import *import, struct reason *why)
{
    const struct command_context *context = import->context;
    enum error error = plan(import, why);

    error = error != OK ? error : check_content(import, why);
    error = error != OK ? error : plan_check_read(&import->record, why);
    return error != OK
               ? error
               : stage_admit(context->txn, import->stage, &import->record, context->now_ms, why);
}

static bool concerns(const void *data, const struct stage *stage)
{
    const struct import *import = data;

    return repository_glob_match(stage->repos.text, import->target);
}

static bool passes(struct import *import, struct bytes body, const struct digest *approved,
                   struct outcome *outcome)
{
    struct pending_change *pending = &import->pending;

    *pending = (struct pending_change){.kind = COMMAND_STAGE_IMPORT,
                                       .body = body,
                                       .revision = import->record.plan_hash,
                                       .approved = approved,
                                       .concerns = concerns,
                                       .data = import};
    snprintf(pending->subject, sizeof pending->subject, "import " BYTES_FMT,
             BYTES_ARG(import->target));
    return vote_passes(import->context, pending, &import->vote, outcome);
}

static bool read_body(struct bytes body, struct import *out)
{
    struct unpacker in;

    unpack_start(&in, body);
    unpack_array_of(&in, 3);
    out->id = unpack_string(&in, PROMOTION_ID_SIZE);
    out->source = unpack_string(&in, NAME_MAX_SIZE);
    out->target = unpack_string(&in, NAME_MAX_SIZE);
    return unpack_end(&in) == OK && out->id.size == PROMOTION_ID_SIZE &&
           bytes_find(out->id, 0) < 0 && repository_name_is_valid(out->source) &&
           repository_name_is_valid(out->target);
}

void import_apply(const struct command_context *context, struct bytes body,
                  const struct digest *approved, struct outcome *outcome)
{
    struct import import = {.context = context};
    struct promotion existing;

    if (!read_body(body, &import)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "stage.import: malformed command");
        return;
    }
    if (promotion_load(context->txn, import.id, &existing) == OK) {
        promotion_destroy(&existing);
        (void)outcome_fail(outcome, ERROR_EXISTS, "this promotion id is already in use");
        return;
    }
    outcome->error = prepare(&import, &outcome->why);
    if (outcome->error == OK && passes(&import, body, approved, outcome)) {
        outcome->error = stage_enter(context, import.stage, &import.record, &outcome->why);
        if (outcome->error == OK) {
            save(&import);
            apply_answer(outcome, import.id, OK, "", "", false);
        }
    }
    import_release(&import);
}

void apply_stage_import(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    import_apply(context, unpack_raw(body), NULL, outcome);
}

json_t *import_view(struct catalog_txn *txn, struct bytes body, const struct digest *revision)
{
    struct import import = {.context = &(struct command_context){.txn = txn}};
    json_t *tags = json_null();
    struct reason why;

    if (read_body(body, &import) && plan(&import, &why) == OK &&
        digest_equal(&import.record.plan_hash, revision)) {
        tags = json_object();
        for (size_t i = 0; i < import.n_tags; i++) {
            json_object_set_new(tags, import.tags[i].name, json_of_digest(&import.tags[i].digest));
        }
    }
    import_release(&import);
    return json_pack("{s:o, s:o}", "from", json_of_text(import.source), "tags", tags);
}

void import_find_unread(struct catalog_txn *txn, struct bytes source, struct bytes target,
                        struct evidence_wanted *out)
{
    struct import import = {
        .context = &(struct command_context){.txn = txn}, .source = source, .target = target};
    struct reason why;

    *out = (struct evidence_wanted){};
    if (plan(&import, &why) == OK) {
        evidence_wanted_find_layers(txn, &import.record, out);
    }
    import_release(&import);
}
