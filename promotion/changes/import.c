#include "promotion/changes/import.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/grow.h"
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
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/virtuals.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t EDGES_MAX = (size_t)5 * CLOSURE_EDGES_MAX;

/* stage.import: [id, source, target(, [untagged digest, ...])].
 *
 *   check target --> plan: an item for each image that brings something new --> vote -->
 *   stage_enter() --> record a committed promotion, which is the stage's next revision
 *
 * No gates apply: the images passed those of the other registry. The record lists at most as many
 * images as any promotion; the history of the tags has all of them. */

struct import {
    const struct command_context *context;
    struct bytes id;
    struct import_request request;
    struct digest *unpacked; /* Owns the request's untagged images, if it comes from a body. */
    struct pipeline *pipeline;
    const struct stage *stage;
    /* Tags, untagged images, then the tags of attachments. Once planned, one for each item. */
    struct import_image *images;
    size_t n_images, capacity;
    struct promotion record;
    struct pending_change pending;
    struct vote vote;
    char text[128]; /* The record's reason. */
};

void command_stage_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes promotion, const struct import_request *request)
{
    command_begin(out, COMMAND_STAGE_IMPORT, id, actor);
    pack_array(out, request->n_untagged > 0 ? 4 : 3);
    pack_string(out, promotion);
    pack_string(out, request->source);
    pack_string(out, request->target);
    if (request->n_untagged > 0) {
        pack_array(out, request->n_untagged);
    }
    for (size_t i = 0; i < request->n_untagged; i++) {
        pack_digest(out, &request->untagged[i]);
    }
}

/* --- the target ------------------------------------------------------------------------------- */

/* An empty history does not prove that a repository never had a tag, because it may have been cut.
 */
static bool had_tags(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key first;

    return table_first_key(tag_interval_cursor(txn, repository, BYTES_NONE), &first) ||
           catalog_prune_mark(txn, HISTORY_TAGS, repository).n > 0;
}

/* The first promotion is recorded only from LEVEL_12 on, and only while the repository exists. */
enum error import_check_unpromoted(struct catalog_txn *txn, struct bytes target, struct reason *why)
{
    struct repository_record record;
    bool exists = catalog_repository(txn, target, &record) == OK;

    if (exists && record.promoted_ms != 0) {
        return fail(why, ERROR_EXISTS,
                    "%.*s has had its first promotion, and now accepts only promotions: import "
                    "into the pipeline's first stage with --map, and promote from there",
                    BYTES_ARG(target));
    }
    if ((exists && catalog_level(txn) >= LEVEL_12 &&
         record.created_ms >= catalog_level_since(txn, LEVEL_12)) ||
        !had_tags(txn, target)) {
        return OK;
    }
    return fail(why, ERROR_EXISTS,
                "%.*s has already had images: after the first import, it accepts only promotions",
                BYTES_ARG(target));
}

static enum error check_target(struct import *import, struct reason *why)
{
    struct virtual_record virtual;
    struct write_rule rule;
    struct bytes name;
    enum error error;

    if (virtual_of_repository(import->context->txn, import->request.target, &virtual, &name)) {
        return fail(why, ERROR_INVALID,
                    "%.*s is in the virtual repository %.*s, which stores no content: import into "
                    "a repository outside of it",
                    BYTES_ARG(import->request.target), BYTES_ARG(virtual.name));
    }
    catalog_write_rule(import->context->txn, import->request.target, &rule);
    if (write_rule_is_of_receipts(&rule, import->request.target, why)) {
        return ERROR_INVALID;
    }
    if (rule.mode != WRITE_PROMOTION_ONLY) {
        return fail(why, ERROR_INVALID,
                    "%.*s is not in a promotion-only stage: import into it without --as-release",
                    BYTES_ARG(import->request.target));
    }
    error = import_check_unpromoted(import->context->txn, import->request.target, why);
    error = error != OK ? error
                        : policy_load(import->context->txn, rule.pipeline, &import->pipeline, why);
    if (error == OK) {
        import->stage = pipeline_stage(import->pipeline, rule.stage);
        CHECK(import->stage != NULL); /* The rule is made from the pipeline. */
    }
    return error;
}

/* --- the images ------------------------------------------------------------------------------- */

/* For an import that is too large. */
static const char *advice(const struct import *import)
{
    return catalog_level(import->context->txn) >= LEVEL_12
               ? "import them in parts, as with --repositories 'NAME:1.*'"
               : "delete old tags there and at the source, then import again";
}

static void add_image(struct import *import, struct bytes tag, const struct digest *digest)
{
    struct import_image *image;

    import->images =
        array_grow(import->images, import->n_images, &import->capacity, sizeof *import->images);
    image = &import->images[import->n_images++];
    snprintf(image->tag, sizeof image->tag, BYTES_FMT, BYTES_ARG(tag));
    image->digest = *digest;
}

static enum error add_tags(struct import *import, bool of_attachments, struct reason *why)
{
    size_t n = 0, max = of_attachments ? ATTACHMENT_TAGS * IMPORT_TAGS_MAX : IMPORT_TAGS_MAX;
    struct tag_record record;
    struct bytes name;

    TAG_RECORD_FOR_EACH (name, record, import->context->txn, import->request.source) {
        if (attachment_tag_is(name) != of_attachments) {
            continue;
        }
        if (n++ == max) {
            return fail(why, ERROR_TOO_LARGE, "%.*s has more than %zu tags: %s",
                        BYTES_ARG(import->request.source), max, advice(import));
        }
        add_image(import, name, &record.digest);
    }
    return OK;
}

static enum error find_images(struct import *import, struct reason *why)
{
    enum error error = add_tags(import, false, why);

    for (size_t i = 0; i < import->request.n_untagged; i++) {
        add_image(import, BYTES_NONE, &import->request.untagged[i]);
    }
    /* An attachment may be newer than the import of its image, or have outlived that image. */
    if (error == OK && catalog_level(import->context->txn) >= LEVEL_12) {
        error = add_tags(import, true, why);
    }
    return error != OK || import->n_images > 0
               ? error
               : fail(why, ERROR_NOT_FOUND, "%.*s has no tags to import",
                      BYTES_ARG(import->request.source));
}

/* --- the plan --------------------------------------------------------------------------------- */

static bool target_has_tag(const struct import *import, const char *tag,
                           const struct digest *digest)
{
    struct tag_record record;

    return catalog_tag(import->context->txn, import->request.target, bytes_of_string(tag),
                       &record) == OK &&
           digest_equal(&record.digest, digest);
}

static bool target_has_closure(const struct import *import, const struct closure *closure)
{
    struct manifest_record manifest;

    for (size_t i = 0; i < closure->n; i++) {
        if ((closure->entries[i].roles & CLOSURE_MANIFEST) != 0 &&
            catalog_manifest(import->context->txn, import->request.target,
                             &closure->entries[i].digest, &manifest) != OK) {
            return false;
        }
    }
    for (size_t i = 0; i < closure->n_tags; i++) {
        if (!target_has_tag(import, closure->tags[i].name, &closure->tags[i].digest)) {
            return false;
        }
    }
    return true;
}

struct planning {
    struct digest_set attached; /* The hashes of the tags that have come along with an image. */
    size_t edges;
};

static struct digest hash_of_tag(const char *tag)
{
    struct digest hash;

    digest_of(DIGEST_SHA256, bytes_of_string(tag), &hash);
    return hash;
}

/* Add an item, unless the image brings nothing new. */
static enum error plan_image(struct import *import, const struct import_image *image,
                             struct planning *planning, struct reason *why)
{
    struct catalog_txn *txn = import->context->txn;
    bool is_attachment = attachment_tag_is(bytes_of_string(image->tag));
    bool sets_tag = image->tag[0] != '\0' && !is_attachment &&
                    !target_has_tag(import, image->tag, &image->digest);
    struct digest hash = hash_of_tag(image->tag);
    struct import_image *kept;
    struct promotion_item *item;
    struct closure closure;
    enum error error;

    if (digest_set_has(&planning->attached, &hash)) {
        return OK;
    }
    error = closure_find(txn, import->request.source, &image->digest, &closure, why);
    if (error != OK) {
        return error;
    }
    planning->edges += closure.edges;
    for (size_t i = 0; i < closure.n_tags; i++) {
        hash = hash_of_tag(closure.tags[i].name);
        digest_set_add(&planning->attached, &hash);
    }
    if (is_attachment) {
        closure_add_tag(&closure, image->tag, &image->digest);
    }
    if (!sets_tag && target_has_closure(import, &closure)) {
        closure_release(&closure);
        return OK;
    }
    kept = &import->images[import->record.n_items];
    *kept = *image;
    item = &import->record.items[import->record.n_items++];
    *item = (struct promotion_item){.source = import->request.source,
                                    .target = import->request.target,
                                    .root = image->digest,
                                    .closure_hash = closure.hash,
                                    .closure_n = closure.n,
                                    .closure_bytes = closure.bytes,
                                    .tags = {{.name = bytes_of_string(kept->tag)}},
                                    .n_tags = sets_tag,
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
    hasher_update(&hasher, import->request.target);
    for (size_t i = 0; i < import->n_images; i++) {
        const struct promotion_item *item = &import->record.items[i];
        uint8_t packed[DIGEST_RAW_MAX + 1];

        hasher_update(&hasher, bytes_of(import->images[i].tag, strlen(import->images[i].tag) + 1));
        hasher_update(&hasher, bytes_of(packed, digest_pack(&item->root, packed)));
        if (has_closures) {
            hasher_update(&hasher, bytes_of(packed, digest_pack(&item->closure_hash, packed)));
        }
    }
    hasher_peek(&hasher, &import->record.plan_hash);
}

/* The record gets room for this many items. */
static void begin_record(struct import *import, size_t n)
{
    struct promotion *record = &import->record;

    promotion_init(record, 0);
    record->items = memory_resize_array(record->items, n, sizeof record->items[0]);
    record->id = import->id;
    record->kind = bytes_of_string(promotion_kind_name(KIND_IMPORT));
    record->pipeline = bytes_of_string(import->pipeline->name);
    record->from = record->to = bytes_of_string(import->stage->name);
}

static enum error add_items(struct import *import, struct reason *why)
{
    struct planning planning = {};
    enum error error = OK;

    begin_record(import, import->n_images);
    for (size_t i = 0; i < import->n_images && error == OK; i++) {
        error = plan_image(import, &import->images[i], &planning, why);
        if (error == OK && planning.edges > EDGES_MAX) {
            error = fail(why, ERROR_TOO_LARGE, "%.*s has too many images for one import: %s",
                         BYTES_ARG(import->request.source), advice(import));
        }
    }
    import->n_images = import->record.n_items;
    digest_set_release(&planning.attached);
    return error;
}

static enum error plan(struct import *import, struct reason *why)
{
    enum error error = check_target(import, why);

    error = error != OK ? error : find_images(import, why);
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
    free(import->images);
    free(import->unpacked);
    pipeline_release(import->pipeline);
}

/* --- the work --------------------------------------------------------------------------------- */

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
    size_t n_tags = 0, n_untagged = 0;

    for (size_t i = 0; i < import->n_images; i++) {
        n_tags += record->items[i].n_tags;
        n_untagged += import->images[i].tag[0] == '\0';
    }
    snprintf(import->text, sizeof import->text, "imported %zu tags from another registry", n_tags);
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
                 json_pack("{s:s, s:s%, s:s%, s:I, s:o*, s:I}", "stage", import->stage->name,
                           "repository", import->request.target.data, import->request.target.size,
                           "from", import->request.source.data, import->request.source.size, "tags",
                           (json_int_t)n_tags, "untagged",
                           n_untagged > 0 ? json_integer((json_int_t)n_untagged) : NULL, "revision",
                           (json_int_t)record->stage_revision));
}

/* An import does not wait for copies, because the other registry still has its images. But a tag
 * must not move to an image that is lost. */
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

    if (error != OK || import->n_images == 0) {
        return error;
    }
    error = check_content(import, why);
    error = error != OK ? error : plan_check_read(&import->record, why);
    return error != OK
               ? error
               : stage_admit(context->txn, import->stage, &import->record, context->now_ms, why);
}

static bool concerns(const void *data, const struct stage *stage)
{
    const struct import *import = data;

    return repository_glob_match(stage->repos.text, import->request.target);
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
             BYTES_ARG(import->request.target));
    return vote_passes(import->context, pending, &import->vote, outcome);
}

static void read_untagged(struct unpacker *in, struct import *out)
{
    size_t n = unpack_array(in);

    if (n == 0 || n > IMPORT_UNTAGGED_MAX) {
        in->error = ERROR_INVALID;
        return;
    }
    out->request.untagged = out->unpacked = memory_zero_array(n, sizeof *out->unpacked);
    out->request.n_untagged = n;
    for (size_t i = 0; i < n; i++) {
        unpack_digest(in, &out->unpacked[i]);
        if (out->unpacked[i].algorithm == 0) {
            in->error = ERROR_INVALID;
        }
    }
}

static bool read_body(struct bytes body, struct import *out)
{
    struct import_request *request = &out->request;
    struct unpacker in;
    size_t n;

    unpack_start(&in, body);
    n = unpack_array(&in);
    if (n != 3 && (n != 4 || catalog_level(out->context->txn) < LEVEL_12)) {
        return false;
    }
    out->id = unpack_string(&in, PROMOTION_ID_SIZE);
    request->source = unpack_string(&in, NAME_MAX_SIZE);
    request->target = unpack_string(&in, NAME_MAX_SIZE);
    if (n == 4) {
        read_untagged(&in, out);
    }
    return unpack_end(&in) == OK && out->id.size == PROMOTION_ID_SIZE &&
           bytes_find(out->id, 0) < 0 && repository_name_is_valid(request->source) &&
           repository_name_is_valid(request->target);
}

static void carry_out(struct import *import, struct bytes body, const struct digest *approved,
                      struct outcome *outcome)
{
    outcome->error = prepare(import, &outcome->why);
    if (outcome->error != OK) {
        return;
    }
    /* A vote that has lost its images must not count as carried out. */
    if (import->n_images > 0 || approved != NULL) {
        if (!passes(import, body, approved, outcome)) {
            return;
        }
        outcome->error =
            stage_enter(import->context, import->stage, &import->record, &outcome->why);
        if (outcome->error != OK) {
            return;
        }
        save(import);
    }
    apply_answer(outcome, import->id, OK, "", "", false);
}

void import_apply(const struct command_context *context, struct bytes body,
                  const struct digest *approved, struct outcome *outcome)
{
    struct import import = {.context = context};
    struct promotion existing;

    if (!read_body(body, &import)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "stage.import: malformed command");
    } else if (promotion_load(context->txn, import.id, &existing) == OK) {
        promotion_destroy(&existing);
        (void)outcome_fail(outcome, ERROR_EXISTS, "this promotion id is already in use");
    } else {
        carry_out(&import, body, approved, outcome);
    }
    import_release(&import);
}

void apply_stage_import(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    import_apply(context, unpack_raw(body), NULL, outcome);
}

/* --- questions -------------------------------------------------------------------------------- */

static void describe_images(const struct import *import, json_t *view)
{
    json_t *tags = json_object(), *untagged = json_array(), *replaces = json_object();
    struct tag_record present;

    for (size_t i = 0; i < import->n_images; i++) {
        const struct import_image *image = &import->images[i];

        if (image->tag[0] == '\0') {
            json_array_append_new(untagged, json_of_digest(&image->digest));
            continue;
        }
        json_object_set_new(tags, image->tag, json_of_digest(&image->digest));
        if (catalog_tag(import->context->txn, import->request.target, bytes_of_string(image->tag),
                        &present) == OK &&
            !digest_equal(&present.digest, &image->digest)) {
            json_object_set_new(replaces, image->tag, json_of_digest(&present.digest));
        }
    }
    json_object_update_new(view,
                           json_pack("{s:o, s:O*, s:O*}", "tags", tags, "untagged",
                                     json_array_size(untagged) > 0 ? untagged : NULL, "replaces",
                                     json_object_size(replaces) > 0 ? replaces : NULL));
    json_decref(untagged);
    json_decref(replaces);
}

json_t *import_view(struct catalog_txn *txn, struct bytes body, const struct digest *revision)
{
    struct import import = {.context = &(struct command_context){.txn = txn}};
    struct reason why;
    bool is_current = read_body(body, &import) && plan(&import, &why) == OK &&
                      digest_equal(&import.record.plan_hash, revision);
    json_t *view = json_pack("{s:o, s:n}", "from", json_of_text(import.request.source), "tags");

    if (is_current) {
        describe_images(&import, view);
    }
    import_release(&import);
    return view;
}

void import_find_unread(struct catalog_txn *txn, const struct import_request *request,
                        struct evidence_wanted *out)
{
    struct import import = {.context = &(struct command_context){.txn = txn}, .request = *request};
    struct reason why;

    *out = (struct evidence_wanted){};
    if (plan(&import, &why) == OK && import.n_images > 0) {
        evidence_wanted_find_layers(txn, &import.record, out);
    }
    import_release(&import);
}

static int compare_images(const void *left, const void *right)
{
    const struct import_image *a = left, *b = right;

    return digest_compare(&a->digest, &b->digest);
}

/* The tags of one image share an item, because 1.2 may be allowed only beside 1.2.4. */
static void add_bare_item(struct import *import, const struct import_image *image)
{
    struct promotion *record = &import->record;
    struct promotion_item *item = &record->items[record->n_items > 0 ? record->n_items - 1 : 0];
    struct bytes tag = bytes_of_string(image->tag);

    if (record->n_items == 0 || !digest_equal(&item->root, &image->digest) ||
        item->n_tags == PROMOTION_TAGS_MAX) {
        const struct closure_entry entry = {.digest = image->digest};

        item = &record->items[record->n_items++];
        *item = (struct promotion_item){
            .source = import->request.target,
            .target = import->request.target,
            .root = image->digest,
            .closure = {.entries = memory_copy(&entry, sizeof entry), .n = 1}};
    }
    if (tag.size > 0 && !attachment_tag_is(tag)) {
        item->tags[item->n_tags++].name = tag;
    }
}

enum error import_check(struct catalog_txn *txn, struct bytes target, struct import_image *images,
                        size_t n, uint64_t now_ms, bool *needs_vote, struct reason *why)
{
    struct import import = {.context = &(struct command_context){.txn = txn},
                            .request.target = target};
    enum error error = check_target(&import, why);
    size_t n_tags = 0;

    if (error == OK) {
        *needs_vote = import.pipeline->changes.min > 0;
        qsort(images, n, sizeof *images, compare_images);
        begin_record(&import, n + 1);
        /* Freezes stop an item whatever its image is. */
        add_bare_item(&import, &(const struct import_image){.tag = ""});
        for (size_t i = 0; i < n; i++) {
            add_bare_item(&import, &images[i]);
        }
        for (size_t i = 0; i < import.record.n_items; i++) {
            n_tags += import.record.items[i].n_tags;
        }
        error = n_tags > IMPORT_TAGS_MAX
                    ? fail(why, ERROR_TOO_LARGE, "%.*s would get more than %u tags: %s",
                           BYTES_ARG(target), IMPORT_TAGS_MAX, advice(&import))
                    : stage_admit(txn, import.stage, &import.record, now_ms, why);
    }
    import_release(&import);
    return error;
}
