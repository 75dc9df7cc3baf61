#include "promotion/lifecycle/create.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/lifecycle/automatic_open.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/candidate.h"
#include "promotion/plans/linked.h"
#include "promotion/plans/plan.h"
#include "promotion/plans/plan_leaving.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/idempotency.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/access/origin_people.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* promotion.create: [id, key, request hash, kind, pipeline, to, reason, answers,
 *   [[source, root or nil, tag, [tag, ...]], ...], [[target, tag, digest or nil], ...]].
 * promotion.create-linked has one id for each stage in its first field, and appends [stage, ...].
 * promotion.create-rollback appends its terms and [[item, keeps its release, name], ...], where the
 * name is optional.
 *
 *   check the request --> plan --> look for a repetition --> supersede others --> save it as open
 *
 * A request repeated with the same key gets the promotion of the first. With another key or none,
 * see promotion/lifecycle/repetition.h. A refusal fails the command, which then stores nothing, so
 * the promotions that it would have superseded stay open. */

constexpr size_t EXPECTS_MAX = (size_t)PROMOTION_ITEMS_MAX * PROMOTION_TAGS_MAX;

/* Without this refusal, a promotion could remove a bad report from an image in a stage that is
 * closed to pushes. */
#define REFUSED_ATTACHMENT                                                                         \
    "tag %.*s holds the attachments of an image: promote that image, and its attachments are "     \
    "promoted with it"

static enum error check_item(const struct promotion_request_item *item, struct reason *why)
{
    size_t i;

    if (!repository_name_is_valid(item->source)) {
        return fail(why, ERROR_INVALID, "repo \"%.*s\" is not a valid repository name",
                    item->source.size > 80 ? 80 : (int)item->source.size,
                    (const char *)item->source.data);
    }
    if ((item->root.algorithm == 0) == (item->tag.size == 0)) {
        return fail(why, ERROR_INVALID, "%.*s: specify either a digest or a tag",
                    BYTES_ARG(item->source));
    }
    if (item->tag.size > 0 && !tag_is_valid(item->tag)) {
        return fail(why, ERROR_INVALID, "%.*s: the tag to promote is not valid",
                    BYTES_ARG(item->source));
    }
    if (attachment_tag_is(item->tag)) {
        return fail(why, ERROR_INVALID, REFUSED_ATTACHMENT, BYTES_ARG(item->tag));
    }
    if (item->n_tags > PROMOTION_TAGS_MAX) {
        return fail(why, ERROR_INVALID, "%.*s: at most %d tags are allowed",
                    BYTES_ARG(item->source), PROMOTION_TAGS_MAX);
    }
    for (i = 0; i < item->n_tags; i++) {
        if (!tag_is_valid(item->tags[i])) {
            return fail(why, ERROR_INVALID, "%.*s: \"%.*s\" is not a valid tag",
                        BYTES_ARG(item->source),
                        item->tags[i].size > 128 ? 128 : (int)item->tags[i].size,
                        (const char *)item->tags[i].data);
        }
        if (attachment_tag_is(item->tags[i])) {
            return fail(why, ERROR_INVALID, REFUSED_ATTACHMENT, BYTES_ARG(item->tags[i]));
        }
    }
    return OK;
}

static enum error check_rollback(const struct promotion_request *request, struct reason *why)
{
    const struct rollback_terms *terms = &request->rollback;
    bool only_withdraws = request->n_items == 0 && terms->revision == 0;

    if (request->kind != KIND_ROLLBACK && (request->n_leaving > 0 || rollback_has_terms(terms))) {
        return fail(why, ERROR_INVALID,
                    "withdraw, revision, preview_index, hold and retire require the kind rollback");
    }
    if (terms->hold > ROLLBACK_HOLDS_NONE ||
        (terms->hold == ROLLBACK_HOLDS_NONE
             ? !only_withdraws
             : only_withdraws && !rollback_request_names_release(request))) {
        return fail(why, ERROR_INVALID,
                    "hold applies only to a rollback with items, a revision or a named release");
    }
    if (terms->is_retirement && !only_withdraws) {
        return fail(why, ERROR_INVALID, "retire cannot be combined with items or a revision");
    }
    for (size_t i = 0; i < request->n_items + request->n_leaving; i++) {
        const struct promotion_request_item *item = &request->items[i];

        if (terms->hold == ROLLBACK_HOLDS_REPOSITORY &&
            !bytes_equal(item->source, request->items[0].source)) {
            return fail(why, ERROR_INVALID,
                        "hold is \"repository\", but the rollback names several repositories");
        }
        if (item->release.size > 0 &&
            (item->keeps_release || !(tag_is_valid(item->release) ||
                                      digest_parse(item->release, &(struct digest){}) == OK))) {
            return fail(why, ERROR_INVALID,
                        BYTES_FMT ": release must be a tag or a digest, without keep_release",
                        BYTES_ARG(item->source));
        }
        if (item->keeps_release && item->n_tags == 0) {
            return fail(why, ERROR_INVALID, BYTES_FMT ": keep_release requires delete_tags",
                        BYTES_ARG(item->source));
        }
    }
    return OK;
}

enum error promotion_request_check(const struct promotion_request *request, struct reason *why)
{
    size_t size = request->n_items + request->n_leaving, i;
    enum error error = OK;

    if (request->pipeline.size == 0 || request->to.size == 0) {
        return fail(why, ERROR_INVALID,
                    "a promotion requires \"pipeline\" and \"to\": the names of the pipeline and "
                    "of the target stage");
    }
    if (!pipeline_name_is_valid(request->pipeline) || !pipeline_name_is_valid(request->to)) {
        return fail(
            why, ERROR_INVALID, "\"%s\" must be a name of at most %d " PIPELINE_NAME_CHARACTERS,
            pipeline_name_is_valid(request->pipeline) ? "to" : "pipeline", PIPELINE_NAME_MAX);
    }
    if (request->kind > KIND_SYNC) {
        return fail(why, ERROR_INVALID, "kind must be promote, rollback or sync");
    }
    if (size == 0 || request->n_items > PROMOTION_ITEMS_MAX ||
        request->n_leaving > PROMOTION_ITEMS_MAX) {
        return fail(why, ERROR_INVALID, "a promotion must have 1 to %d items", PROMOTION_ITEMS_MAX);
    }
    if (request->reason.size > PROMOTION_TEXT_MAX) {
        return fail(why, ERROR_INVALID, "the reason is longer than %d bytes", PROMOTION_TEXT_MAX);
    }
    for (i = 0; i < size && error == OK; i++) {
        error = check_item(&request->items[i], why);
    }
    error = error != OK ? error : check_rollback(request, why);
    for (i = 0; i < request->n_expects && error == OK; i++) {
        if (!repository_name_is_valid(request->expects[i].target) ||
            !tag_is_valid(request->expects[i].tag)) {
            error = fail(why, ERROR_INVALID,
                         "expect: each key must be a \"repository:tag\" in the target stage");
        }
    }
    return error;
}

static void read_item(struct unpacker *in, struct promotion_request_item *item)
{
    size_t i, n;

    unpack_array_of(in, 4);
    item->source = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, &item->root);
    item->tag = unpack_string(in, TAG_MAX_SIZE);
    n = unpack_array(in);
    for (i = 0; i < n && i < PROMOTION_TAGS_MAX; i++) {
        item->tags[item->n_tags++] = unpack_string(in, TAG_MAX_SIZE);
    }
}

/* Items beyond the limits stay unread, and the final check fails. */
static void read_request(struct unpacker *in, struct promotion_request *out)
{
    size_t i, n;

    out->kind = unpack_uint8(in);
    out->pipeline = unpack_string(in, PIPELINE_NAME_MAX);
    out->to = unpack_string(in, PIPELINE_NAME_MAX);
    out->reason = unpack_string(in, PROMOTION_TEXT_MAX);
    out->answers = unpack_string(in, ANSWERS_MAX);
    n = unpack_array(in);
    out->n_items = n > PROMOTION_ITEMS_MAX ? 0 : n;
    out->items = memory_zero_array(out->n_items + 1, sizeof *out->items);
    for (i = 0; i < out->n_items; i++) {
        read_item(in, &out->items[i]);
    }
    n = unpack_array(in);
    out->n_expects = n > EXPECTS_MAX ? 0 : n;
    out->expects = memory_zero_array(out->n_expects + 1, sizeof *out->expects);
    for (i = 0; i < out->n_expects; i++) {
        unpack_array_of(in, 3);
        out->expects[i].target = unpack_string(in, NAME_MAX_SIZE);
        out->expects[i].tag = unpack_string(in, TAG_MAX_SIZE);
        unpack_digest(in, &out->expects[i].digest);
    }
}

static void read_rollback(struct unpacker *in, struct promotion_request *out)
{
    size_t n;

    rollback_terms_unpack(in, &out->rollback);
    n = unpack_array(in);
    out->n_leaving = n > PROMOTION_ITEMS_MAX ? 0 : n;
    out->items =
        memory_resize_array(out->items, out->n_items + out->n_leaving + 1, sizeof *out->items);
    for (size_t i = out->n_items; i < out->n_items + out->n_leaving; i++) {
        size_t n_fields = unpack_array(in);

        out->items[i] = (struct promotion_request_item){.n_tags = 0};
        read_item(in, &out->items[i]);
        out->items[i].keeps_release = unpack_bool(in);
        if (n_fields > 2) {
            out->items[i].release = unpack_string(in, DIGEST_TEXT_MAX);
        }
    }
}

static json_t *tag_details(const struct promotion_item *item)
{
    json_t *tags = json_object();
    size_t i;

    for (i = 0; i < item->n_tags; i++) {
        char name[TAG_MAX_SIZE + 1] = "", expect[DIGEST_TEXT_MAX] = "";

        memcpy(name, item->tags[i].name.data, item->tags[i].name.size);
        if (item->tags[i].expect.algorithm != 0) {
            digest_format(&item->tags[i].expect, expect);
        }
        json_object_set_new(tags, name, expect[0] != '\0' ? json_string(expect) : json_null());
    }
    return tags;
}

json_t *apply_plan_details(const struct promotion *promotion)
{
    json_t *items = json_array(), *details;
    char plan[DIGEST_TEXT_MAX], policy[DIGEST_TEXT_MAX];
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        char root[DIGEST_TEXT_MAX], closure[DIGEST_TEXT_MAX];

        digest_format(&item->root, root);
        digest_format(&item->closure_hash, closure);
        json_array_append_new(
            items, json_pack("{s:s%, s:s%, s:s, s:s, s:I, s:o}", "from", item->source.data,
                             item->source.size, "to", item->target.data, item->target.size,
                             "digest", root, "closure_hash", closure, "digests",
                             (json_int_t)item->closure_n, "tags", tag_details(item)));
    }
    digest_format(&promotion->plan_hash, plan);
    digest_format(&promotion->policy_revision, policy);
    details = json_pack("{s:s, s:s, s:s%, s:o}", "plan_hash", plan, "policy_revision", policy,
                        "stage", promotion->to.data, promotion->to.size, "items", items);
    view_add_leaving(promotion, details);
    return details;
}

static enum error open_planned(const struct command_context *context,
                               const struct pipeline *pipeline, struct promotion *promotion,
                               struct reason *why)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    struct gate_outcome history = {.result = GATE_PASS};
    bool has_history = history_check(context->txn, stage, promotion, &history);
    enum error error =
        history.result == GATE_FAIL ? OK : stage_supersede(context, stage, promotion, why);
    struct candidate candidate;
    json_t *details;

    if (error != OK) {
        return error;
    }
    promotion->created_ms = promotion->updated_ms = context->stamp_ms;
    promotion->plans = 1;
    if (promotion->n_items > 0) {
        candidate_of(pipeline, promotion, &candidate);
        promotion->candidate = candidate.id;
        candidate_keep(context, promotion->pipeline, &candidate);
        candidate_release(&candidate);
    }
    FAILPOINT("promotion.before_create");
    promotion_save(context->txn, promotion);
    details = apply_plan_details(promotion);
    if (has_history) {
        gate_prepare_to_store(context->txn, promotion, &history);
        history_check_add_warning(&history, details);
    }
    audit_append(context, "promotion.requested", promotion->pipeline, promotion->id, details);
    return OK;
}

enum error create_foresee(struct catalog_txn *txn, const struct pipeline *pipeline,
                          const struct promotion *plan, uint64_t now_ms, struct reason *why)
{
    const struct stage *stage = pipeline_stage(pipeline, plan->to);
    enum error error = stage_supersede_check(txn, stage, plan, why);
    char id[PROMOTION_ID_SIZE + 1];

    return error == OK || history_check_fails(txn, stage, plan) ||
                   repetition_find_achieved(txn, pipeline, plan, now_ms, id) ||
                   repetition_find_open(txn, pipeline, plan, now_ms, id)
               ? OK
               : error;
}

enum error apply_open(const struct command_context *context, const struct pipeline *pipeline,
                      const struct promotion_request *request, struct promotion *promotion,
                      struct reason *why)
{
    enum error error = plan_make(context->txn, pipeline, request, promotion, why);

    return error != OK ? error : open_planned(context, pipeline, promotion, why);
}

/* A command that creates one promotion for each of its stages. */
struct creation {
    struct bytes ids, key;
    struct digest request_hash;
    struct promotion_request request;
    struct linked_stages stages;
};

/* The promotion that each stage has got, and its enum repetition. Both are texts. */
struct created {
    char ids[LINKED_MAX * PROMOTION_ID_SIZE + 1], repetitions[LINKED_MAX + 1];
};

/* Writes the id of the promotion that answers the planned request. */
static enum repetition find_repetition(const struct command_context *context,
                                       const struct pipeline *pipeline, struct promotion request,
                                       char id[PROMOTION_ID_SIZE + 1])
{
    snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(request.id));
    request.created_ms = request.updated_ms = context->stamp_ms;
    if (repetition_find_achieved(context->txn, pipeline, &request, context->now_ms, id)) {
        return REPETITION_ACHIEVED;
    }
    return repetition_find_open(context->txn, pipeline, &request, context->now_ms, id)
               ? REPETITION_OPEN
               : REPETITION_NONE;
}

/* Append the origin of the request, with only the fields that name people. */
static void write_people(const struct command_context *context, struct buffer *out)
{
    struct image_origin origin = origin_of_action(context);
    struct image_origin people = {
        .starter_id = origin.starter_id, .owner = origin.owner, .holders = origin.holders};

    people.parts[FROM_ISSUER] = origin.parts[FROM_ISSUER];
    people.parts[FROM_PERSON] = origin.parts[FROM_PERSON];
    if (catalog_level(context->txn) >= LEVEL_12) {
        origin_write(out, &people);
    }
}

static enum error create_one(const struct command_context *context, const struct pipeline *pipeline,
                             const struct creation *creation, size_t index, struct created *out,
                             struct reason *why)
{
    struct promotion_request part;
    struct promotion promotion;
    struct buffer origin;
    enum error error;

    buffer_init(&origin, ORIGIN_SIZE_MAX);
    write_people(context, &origin);
    linked_request_part(pipeline, &creation->request, &creation->stages, index, &part);
    promotion_init(&promotion, part.n_items + part.n_leaving);
    promotion.id = linked_id(creation->ids, index);
    promotion.key = creation->key;
    promotion.linked = creation->stages.n > 1 ? creation->ids : BYTES_NONE;
    promotion.requester = context->actor;
    promotion.origin = buffer_view(&origin);
    promotion.needs_right = context->rights.size > 0;
    error = plan_make(context->txn, pipeline, &part, &promotion, why);
    if (error == OK) {
        out->repetitions[index] = (char)find_repetition(context, pipeline, promotion,
                                                        out->ids + index * PROMOTION_ID_SIZE);
    }
    if (out->repetitions[index] == REPETITION_NONE) {
        error = open_planned(context, pipeline, &promotion, why);
    }
    if (creation->stages.n > 1 && error != OK) {
        linked_explain(part.to, why);
    } else if (creation->stages.n > 1) {
        error = linked_size_check(&promotion, creation->stages.n, why);
    }
    promotion_destroy(&promotion);
    buffer_release(&origin);
    free(part.expects);
    return error;
}

/* Some stages have got new promotions and others earlier ones. Link those that are open, so that
 * one decision still covers the request. */
static void link_open(struct catalog_txn *txn, const struct created *created)
{
    char ids[sizeof created->ids];
    struct bytes open = bytes_of(ids, 0);
    struct promotion promotion;

    for (size_t i = 0; created->repetitions[i] != '\0'; i++) {
        if (created->repetitions[i] != REPETITION_ACHIEVED) {
            memcpy(ids + open.size, created->ids + i * PROMOTION_ID_SIZE, PROMOTION_ID_SIZE);
            open.size += PROMOTION_ID_SIZE;
        }
    }
    for (size_t i = 0; i < linked_count(open); i++) {
        CHECK(promotion_load(txn, linked_id(open, i), &promotion) == OK);
        promotion.linked = linked_count(open) > 1 ? open : BYTES_NONE;
        promotion_save(txn, &promotion);
        promotion_destroy(&promotion);
    }
}

/* For a remote, the id may be that of an earlier promotion, or empty. */
static enum error create_all(const struct command_context *context, const struct pipeline *pipeline,
                             const struct creation *creation, struct created *out,
                             struct reason *why)
{
    struct automatic_opening opening = {linked_id(creation->ids, 0), creation->key, context->actor};
    enum error error = OK;

    if (creation->request.kind == KIND_AUTOMATIC && creation->stages.n == 1 &&
        !replays_below(context->txn, LEVEL_9)) {
        error = automatic_open(context, pipeline, &creation->request, &opening, why);
        memcpy(out->ids, opening.result, sizeof opening.result);
        return error;
    }
    for (size_t i = 0; i < creation->stages.n && error == OK; i++) {
        error = create_one(context, pipeline, creation, i, out, why);
    }
    if (error == OK && strchr(out->repetitions, REPETITION_NONE) != NULL &&
        !bytes_equal_string(creation->ids, out->ids)) {
        link_open(context->txn, out);
    }
    if (replays_below(context->txn, LEVEL_10)) {
        out->ids[PROMOTION_ID_SIZE] = out->repetitions[0] = '\0';
    }
    return error;
}

static void create(const struct command_context *context, const struct creation *creation,
                   struct outcome *outcome)
{
    struct created created = {"", ""};
    struct pipeline *pipeline = NULL;
    struct reason why = {""};
    enum error error = policy_load(context->txn, creation->request.pipeline, &pipeline, &why);

    error = error != OK ? error : create_all(context, pipeline, creation, &created, &why);
    pipeline_release(pipeline);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    if (creation->key.size > 0 && created.ids[0] != '\0') {
        idempotency_save(context->txn, context->actor, creation->key, context->index,
                         bytes_of_string(created.ids), &creation->request_hash);
    }
    FAILPOINT("promotion.after_create");
    apply_answer(outcome, bytes_of_string(created.ids), OK, created.repetitions, "",
                 created.repetitions[0] != '\0' &&
                     strchr(created.repetitions, REPETITION_NONE) == NULL);
}

/* Users cannot request automatic promotions. The leader requests them for remotes, which exist only
 * from their feature level on. */
static enum error check_request(const struct command_context *context,
                                const struct promotion_request *request, struct reason *why)
{
    struct promotion_request checked = *request;

    if (request->kind == KIND_AUTOMATIC && !replays_below(context->txn, LEVEL_5) &&
        bytes_starts_with(context->actor, BYTES_LITERAL("remote/"))) {
        checked.kind = KIND_PROMOTE;
    }
    return promotion_request_check(&checked, why);
}

static bool is_stored(struct catalog_txn *txn, struct bytes id)
{
    struct promotion promotion;

    if (promotion_load(txn, id, &promotion) != OK) {
        return false;
    }
    promotion_destroy(&promotion);
    return true;
}

/* Fails the outcome if a promotion of the request was removed from the history. A response with
 * only the remaining ones could report a success that never happened. A key from before
 * LEVEL_10 has only the first id, whose record lists the others. */
static bool is_in_history(struct catalog_txn *txn, struct bytes ids, size_t n_stages,
                          struct outcome *outcome)
{
    struct promotion promotion = {};
    struct bytes id = linked_id(ids, 0);
    bool is_kept = promotion_load(txn, id, &promotion) == OK;

    if (linked_count(ids) < n_stages) {
        ids = promotion.linked;
    }
    for (size_t i = 0; is_kept && i < linked_count(ids); i++) {
        id = linked_id(ids, i);
        is_kept = is_stored(txn, id);
    }
    if (!is_kept) {
        (void)outcome_fail(outcome, ERROR_IDEMPOTENCY,
                           "this Idempotency-Key was used for promotion %.*s, which has since been "
                           "removed from the history: use a new key",
                           BYTES_ARG(id));
    }
    promotion_destroy(&promotion);
    return is_kept;
}

static bool answer_repeat(const struct command_context *context, const struct creation *creation,
                          struct outcome *outcome)
{
    struct bytes key = creation->key, ids, id;
    enum promotion_kind kind;
    struct digest first;

    if (key.size == 0 || idempotency_find(context->txn, context->actor, key, &ids, &first) != OK) {
        return false;
    }
    if (!is_in_history(context->txn, ids, creation->stages.n, outcome)) {
        return true;
    }
    id = linked_id(ids, 0);
    if (digest_equal(&first, &creation->request_hash)) {
        apply_answer(outcome, ids, OK, "", "", true);
    } else if (promotion_read_kind(context->txn, id, &kind) == OK && kind == KIND_ROLLBACK) {
        /* A client may plan a repeated rollback anew, so a new key would undo the first one. */
        (void)outcome_fail(outcome, ERROR_IDEMPOTENCY,
                           "this Idempotency-Key was used for another request, which became "
                           "rollback %.*s: see caisson stage history before you roll back again",
                           BYTES_ARG(id));
    } else {
        (void)outcome_fail(outcome, ERROR_IDEMPOTENCY,
                           "this Idempotency-Key was used for another request, which became "
                           "promotion %.*s: use a new key",
                           BYTES_ARG(id));
    }
    return true;
}

static bool are_unused(struct catalog_txn *txn, struct bytes ids)
{
    for (size_t i = 0; i < linked_count(ids); i++) {
        struct bytes id = linked_id(ids, i);

        if (is_stored(txn, id) || linked_has(bytes_slice(ids, 0, i * PROMOTION_ID_SIZE), id)) {
            return false;
        }
    }
    return true;
}

/* False: the command is malformed. The caller frees the request's lists in any case. */
static bool read_creation(struct unpacker *in, enum command_kind kind, struct creation *out)
{
    bool is_linked = kind == COMMAND_PROMOTION_CREATE_LINKED;
    bool has_terms = kind == COMMAND_PROMOTION_CREATE_ROLLBACK;
    size_t n = 1;

    unpack_array_of(in, has_terms ? 12 : is_linked ? 11 : 10);
    out->ids = unpack_string(in, (size_t)PROMOTION_ID_SIZE * LINKED_MAX);
    out->key = unpack_string(in, PROMOTION_KEY_MAX);
    unpack_digest(in, &out->request_hash);
    read_request(in, &out->request);
    if (has_terms) {
        read_rollback(in, &out->request);
    }
    if (is_linked) {
        n = unpack_array(in);
    }
    for (out->stages.n = 0; out->stages.n < n && out->stages.n < LINKED_MAX; out->stages.n++) {
        out->stages.names[out->stages.n] = is_linked ? unpack_string(in, PIPELINE_NAME_MAX)
                                                     : out->request.to;
    }
    return unpack_end(in) == OK && n > 0 && out->ids.size == n * PROMOTION_ID_SIZE &&
           bytes_find(out->ids, 0) < 0 && bytes_find(out->key, 0) < 0;
}

static void apply_creation(const struct command_context *context, struct unpacker *body,
                           enum command_kind kind, struct outcome *outcome)
{
    struct creation creation = {};
    struct reason why = {""};

    if (!read_creation(body, kind, &creation)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.create: malformed command");
    } else if (answer_repeat(context, &creation, outcome)) {
        /* A repeated request or an error: the outcome is set. */
    } else if (check_request(context, &creation.request, &why) != OK ||
               linked_stages_check(&creation.stages, &creation.request, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
    } else if (!are_unused(context->txn, creation.ids)) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "this promotion id is already in use");
    } else {
        create(context, &creation, outcome);
    }
    free(creation.request.items);
    free(creation.request.expects);
}

void apply_promotion_create(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    apply_creation(context, body, COMMAND_PROMOTION_CREATE, outcome);
}

void apply_promotion_create_linked(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome)
{
    apply_creation(context, body, COMMAND_PROMOTION_CREATE_LINKED, outcome);
}

void apply_promotion_create_rollback(const struct command_context *context, struct unpacker *body,
                                     struct outcome *outcome)
{
    apply_creation(context, body, COMMAND_PROMOTION_CREATE_ROLLBACK, outcome);
}
