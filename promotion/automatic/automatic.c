#include "promotion/automatic/automatic.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/lifecycle/automatic_open.h"
#include "promotion/lifecycle/replan.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/build_name.h"
#include "promotion/releases/release_tags.h"
#include "store/catalog/command.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* promotion.automatic: [id, pipeline, stage, time, [[repository, tag or "", subject or nil], ...]].
 * TABLE_PROMOTIONS, "a" pipeline stage -> time of the last change taken.
 *
 *   skip if taken already --> mark as taken --> choose its tags, else its attachments --> open
 *
 * The mark moves even if no promotion results: a tag that may not enter, or a plan that cannot be
 * made, is left out for good. The audit trail says why, unless the stage takes no such tags. */

static struct table_key mark_key(struct bytes pipeline, struct bytes stage)
{
    struct table_key key = key_of_names(BYTES_LITERAL("a"), pipeline);

    table_key_add(&key, stage);
    return key;
}

uint64_t automatic_mark(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage)
{
    struct table_key key = mark_key(pipeline, stage);

    return number_get(txn, TABLE_PROMOTIONS, table_key_view(&key));
}

static void set_mark(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                     uint64_t time_ms)
{
    struct table_key key = mark_key(pipeline, stage);

    number_put(txn, TABLE_PROMOTIONS, table_key_view(&key), time_ms);
}

static bool goes_on(const struct stage *before, const struct stage *now)
{
    return before != NULL && before->is_automatic && before->from != NULL &&
           bytes_equal(before->from->repos.text, now->from->repos.text) &&
           bytes_equal(before->repos.text, now->repos.text);
}

void automatic_begin(const struct command_context *context, const struct pipeline *pipeline)
{
    struct bytes name = bytes_of_string(pipeline->name);
    struct pipeline *before = NULL;
    struct reason why;
    bool is_there = policy_load(context->txn, name, &before, &why) == OK;
    size_t i;

    for (i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];
        struct bytes stage_name = bytes_of_string(stage->name);

        if (stage->is_automatic &&
            !goes_on(is_there ? pipeline_stage(before, stage_name) : NULL, stage)) {
            set_mark(context->txn, name, stage_name, context->stamp_ms);
        }
    }
    pipeline_release(before);
}

void command_promotion_automatic(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes promotion, struct bytes pipeline,
                                 struct bytes stage, uint64_t time_ms,
                                 const struct automatic_trigger *triggers, size_t n)
{
    size_t i;

    command_begin(out, COMMAND_PROMOTION_AUTOMATIC, id, actor);
    pack_array(out, 5);
    pack_string(out, promotion);
    pack_string(out, pipeline);
    pack_string(out, stage);
    pack_uint(out, time_ms);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_array(out, 3);
        pack_string(out, triggers[i].repository);
        pack_string(out, triggers[i].tag);
        pack_digest(out, &triggers[i].subject);
    }
}

/* --- taking a change -------------------------------------------------------------------------- */

struct taking {
    const struct command_context *context;
    struct bytes id, pipeline_name, stage_name;
    uint64_t time_ms;
    struct automatic_trigger *triggers;
    size_t n_triggers, n_tags; /* Only the tags of the change itself count in n_tags. */
    const struct pipeline *pipeline;
    const struct stage *stage;
    struct promotion_request request;
    char (*channels)[TAG_MAX_SIZE + 1]; /* Memory for the request's tags that no trigger has. */
    char reason[PIPELINE_NAME_MAX + 16], requester[ACTOR_MAX];
};

static void leave_out(const struct taking *taking, struct bytes repository, struct bytes tag,
                      const char *code, const char *text)
{
    audit_left_out(taking->context, taking->pipeline_name, taking->stage_name, repository, tag,
                   code, text);
}

static struct promotion_request_item *item_of(struct taking *taking, struct bytes repository,
                                              const struct digest *root)
{
    struct promotion_request *request = &taking->request;
    struct promotion_request_item *item;
    size_t i;

    for (i = 0; i < request->n_items; i++) {
        item = &request->items[i];
        if (bytes_equal(item->source, repository) && digest_equal(&item->root, root)) {
            return item;
        }
    }
    if (request->n_items == PROMOTION_ITEMS_MAX) {
        return NULL;
    }
    item = &request->items[request->n_items++];
    *item = (struct promotion_request_item){.source = repository, .root = *root};
    return item;
}

static bool is_there_already(const struct taking *taking, struct bytes target, struct bytes tag,
                             const struct digest *root)
{
    struct tag_record record;

    return catalog_tag(taking->context->txn, target, tag, &record) == OK &&
           digest_equal(&record.digest, root);
}

/* An image that a rollback brought back is not new: the next stage has its own history for
 * rollbacks. */
static bool is_rolled_back(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_interval interval;
    struct promotion promotion;
    bool is_rollback = false;

    if (catalog_tag_interval(txn, repository, tag, &interval) == OK &&
        interval.from_promotion.size > 0 &&
        promotion_load(txn, interval.from_promotion, &promotion) == OK) {
        is_rollback = promotion_is(&promotion, KIND_ROLLBACK);
        promotion_destroy(&promotion);
    }
    return is_rollback;
}

/* Does an open promotion take the image to the stage, under this tag unless that is empty? */
static bool is_under_way(const struct taking *taking, struct bytes repository,
                         const struct digest *root, struct bytes tag)
{
    struct promotion promotion;
    bool is_found = false;
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, taking->context->txn) {
        if (promotion_load(taking->context->txn, id, &promotion) != OK) {
            continue;
        }
        for (size_t i = 0; i < promotion.n_items && bytes_equal(promotion.to, taking->stage_name);
             i++) {
            is_found |= bytes_equal(promotion.items[i].source, repository) &&
                        digest_equal(&promotion.items[i].root, root) &&
                        (tag.size == 0 || item_tag(&promotion.items[i], tag) != NULL);
        }
        promotion_destroy(&promotion);
        if (is_found) {
            return true;
        }
    }
    return false;
}

/* Was the tag set after the change? The watch adds such tags if they name an image of the change.
 */
static bool is_later(const struct taking *taking, const struct automatic_trigger *trigger,
                     struct tag_record *record)
{
    struct catalog_txn *txn = taking->context->txn;

    return !replays_below(txn, LEVEL_9) &&
           catalog_tag(txn, trigger->repository, trigger->tag, record) == OK &&
           record->time_ms > taking->time_ms;
}

static size_t count_tags(const struct taking *taking)
{
    struct tag_record record;
    size_t n = 0;

    for (size_t i = 0; i < taking->n_triggers; i++) {
        n += taking->triggers[i].tag.size > 0 && !is_later(taking, &taking->triggers[i], &record);
    }
    return n;
}

/* A tag that has moved meanwhile belongs to a later change. */
static void take_tag(struct taking *taking, const struct automatic_trigger *trigger,
                     struct bytes target)
{
    struct promotion_item planned = {.source = trigger->repository, .target = target};
    struct promotion_request_item *item;
    struct catalog_txn *txn = taking->context->txn;
    struct tag_record record;
    struct reason why = {""};
    const char *code = "";
    enum error error;

    if (attachment_tag_is(trigger->tag) && !replays_below(txn, LEVEL_7)) {
        return; /* No request may set such a tag either: see promotion_request_check(). */
    }
    if (catalog_tag(txn, trigger->repository, trigger->tag, &record) != OK ||
        record.time_ms != taking->time_ms ||
        is_there_already(taking, target, trigger->tag, &record.digest) ||
        is_rolled_back(txn, trigger->repository, trigger->tag)) {
        return;
    }
    /* The same index was pushed again: a new promotion would lose the approvals of the open one. */
    if (tag_unchanged_since(txn, trigger->repository, trigger->tag) < record.time_ms &&
        is_under_way(taking, trigger->repository, &record.digest, trigger->tag)) {
        return;
    }
    planned.root = record.digest;
    error = stage_tag_check_automatic(txn, taking->stage, &planned, trigger->tag, taking->n_tags,
                                      &code, &why);
    if (strcmp(code, "TAG_NOT_ALLOWED") == 0) {
        return; /* The tag is not meant for this stage. */
    }
    /* From LEVEL_11 on, that depends on all tags of the image: see automatic_open(). */
    if (replays_below(txn, LEVEL_11) &&
        automatic_is_withdrawn(txn, taking->stage, &planned, &why)) {
        leave_out(taking, trigger->repository, trigger->tag, "WITHDRAWN", why.text);
        return;
    }
    if (error != OK) {
        leave_out(taking, trigger->repository, trigger->tag, code, why.text);
        return;
    }
    if (tag_names_part(txn, trigger->repository, trigger->tag,
                       pipeline_tag_is_version(txn, taking->pipeline, trigger->tag))) {
        leave_out(taking, trigger->repository, trigger->tag, "PUSH_INCOMPLETE",
                  "the tag seems to name only a part of an index: if the push has failed, "
                  "repeat it; if the image is complete, use `caisson promote`");
        return;
    }
    item = item_of(taking, trigger->repository, &record.digest);
    if (item == NULL || item->n_tags == PROMOTION_TAGS_MAX) {
        leave_out(taking, trigger->repository, trigger->tag, "TOO_MANY_TAGS",
                  "too much was set at once for one promotion");
        return;
    }
    item->tags[item->n_tags++] = trigger->tag;
}

static bool have_same_pusher(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                             struct bytes other)
{
    struct tag_interval first, second;

    return catalog_tag_interval(txn, repository, tag, &first) == OK &&
           catalog_tag_interval(txn, repository, other, &second) == OK &&
           first.from_promotion.size == 0 && second.from_promotion.size == 0 &&
           bytes_equal(first.from_actor, second.from_actor) &&
           bytes_equal(first.from_holders, second.from_holders);
}

/* A promotion that the tag rules block must not hold up other tags. */
static bool may_add_tag(const struct taking *taking, const struct promotion_request_item *item,
                        struct bytes target, struct bytes tag)
{
    const struct promotion_item planned = {
        .source = item->source, .target = target, .root = item->root};
    struct catalog_txn *txn = taking->context->txn;
    struct reason why;
    const char *code;

    for (size_t i = 0; i < item->n_tags; i++) {
        if (bytes_equal(item->tags[i], tag)) {
            return false;
        }
    }
    return item->n_tags < PROMOTION_TAGS_MAX && !attachment_tag_is(tag) &&
           !is_there_already(taking, target, tag, &item->root) &&
           have_same_pusher(txn, item->source, item->tags[0], tag) &&
           stage_tag_check(txn, taking->stage, &planned, item->tags[0], &code, &why) == OK &&
           stage_tag_check(txn, taking->stage, &planned, tag, &code, &why) == OK &&
           !tag_names_part(txn, item->source, tag,
                           pipeline_tag_is_version(txn, taking->pipeline, tag));
}

/* A later tag is also a change of its own. That one records why the tag is left out, if it is. */
static void take_later_tag(struct taking *taking, const struct automatic_trigger *trigger,
                           struct bytes target)
{
    struct tag_record record;

    if (!is_later(taking, trigger, &record)) {
        return;
    }
    for (size_t i = 0; i < taking->request.n_items; i++) {
        struct promotion_request_item *item = &taking->request.items[i];

        if (bytes_equal(item->source, trigger->repository) &&
            digest_equal(&item->root, &record.digest) &&
            may_add_tag(taking, item, target, trigger->tag)) {
            item->tags[item->n_tags++] = trigger->tag;
        }
    }
}

static bool has_name(const struct taking *taking, const struct promotion_request_item *item,
                     struct bytes target)
{
    struct promotion_item planned = {.source = item->source, .target = target, .root = item->root};
    struct catalog_txn *txn = taking->context->txn;
    bool has_one = false;

    for (; planned.n_tags < item->n_tags; planned.n_tags++) {
        struct bytes tag = item->tags[planned.n_tags];

        planned.tags[planned.n_tags].name = tag;
        has_one |= tag_is_exact(tag) || tag_first_digit(tag) < tag.size;
    }
    return catalog_level(txn) >= LEVEL_12
               ? has_one
               : build_name_of(txn, taking->stage, &planned).tag.size > 0;
}

/* Suppose that the stage has refused or rolled back an image, which now gets a new name. Its job
 * also pushes "latest" again, but that is no change, because the source's tag never left it. */
static void take_unmoved_channels(struct taking *taking, const struct automatic_trigger *trigger,
                                  struct bytes target)
{
    struct catalog_txn *txn = taking->context->txn;
    struct bytes channels[PROMOTION_TAGS_MAX];
    struct tag_record record;

    for (size_t i = 0; i < taking->request.n_items; i++) {
        struct promotion_request_item *item = &taking->request.items[i];
        size_t n;

        if (!bytes_equal(item->source, trigger->repository) ||
            !bytes_equal(item->tags[0], trigger->tag) || !has_name(taking, item, target)) {
            continue;
        }
        n = release_channels_of(txn, taking->stage->from, item->source, &item->root, channels,
                                PROMOTION_TAGS_MAX);
        for (size_t k = 0; k < n; k++) {
            if (catalog_tag(txn, item->source, channels[k], &record) == OK &&
                record.time_ms < taking->time_ms &&
                catalog_tag(txn, target, channels[k], &record) == OK &&
                may_add_tag(taking, item, target, channels[k])) {
                char *copy = taking->channels[i * PROMOTION_TAGS_MAX + item->n_tags];

                tag_copy(copy, channels[k]);
                item->tags[item->n_tags++] = bytes_of_string(copy);
            }
        }
    }
}

/* An open promotion of the same image is planned again and takes the attachment along. */
static void take_subject(struct taking *taking, const struct automatic_trigger *trigger,
                         struct bytes target)
{
    struct catalog_txn *txn = taking->context->txn;
    struct manifest_record manifest;

    if (trigger->subject.algorithm == 0 ||
        catalog_manifest(txn, trigger->repository, &trigger->subject, &manifest) != OK ||
        catalog_manifest(txn, target, &trigger->subject, &manifest) != OK) {
        return;
    }
    if (!is_under_way(taking, trigger->repository, &trigger->subject, BYTES_NONE) &&
        item_of(taking, trigger->repository, &trigger->subject) == NULL) {
        leave_out(taking, trigger->repository, BYTES_LITERAL(""), "TOO_MANY_IMAGES",
                  "too much was attached at once for one promotion");
    }
}

typedef void (*take_function)(struct taking *taking, const struct automatic_trigger *trigger,
                              struct bytes target);

static void take_triggers(struct taking *taking, bool are_tags, take_function take)
{
    struct buffer target;
    size_t i;

    buffer_init(&target, NAME_MAX_SIZE);
    for (i = 0; i < taking->n_triggers; i++) {
        const struct automatic_trigger *trigger = &taking->triggers[i];
        struct reason why;

        buffer_clear(&target);
        if ((trigger->tag.size > 0) != are_tags ||
            repository_pattern_map(&taking->stage->from->repos, &taking->stage->repos,
                                   trigger->repository, &target, &why) != OK) {
            continue;
        }
        take(taking, trigger, buffer_view(&target));
    }
    buffer_release(&target);
}

/* The user who pushed the image or requested the promotion that brought it, so that people cannot
 * approve their own changes. Returns a copy, since tables change before the record is written. It
 * appends the origin of that promotion, or the holders of the key that pushed, to origin. */
static struct bytes find_requester(struct taking *taking, struct buffer *origin)
{
    const struct promotion_request_item *item = &taking->request.items[0];
    struct catalog_txn *txn = taking->context->txn;
    struct bytes actor = taking->context->actor;
    struct tag_interval interval;
    struct promotion promotion = {};
    size_t size;

    if (item->n_tags > 0 &&
        catalog_tag_interval(txn, item->source, item->tags[0], &interval) == OK) {
        actor = interval.from_actor;
        origin_write(origin, &(struct image_origin){.holders = interval.from_holders});
        if (interval.from_promotion.size > 0 &&
            promotion_load(txn, interval.from_promotion, &promotion) == OK) {
            actor = promotion.requester;
        }
    }
    size = actor.size < ACTOR_MAX ? actor.size : ACTOR_MAX;
    memcpy(taking->requester, actor.data, size);
    buffer_append(origin, promotion.origin);
    promotion_destroy(&promotion);
    return bytes_of(taking->requester, size);
}

static void open_promotion(struct taking *taking, struct outcome *outcome)
{
    struct promotion_request *request = &taking->request;
    struct automatic_opening opening = {.id = taking->id};
    struct reason why = {""};
    struct buffer origin;
    enum error error;

    buffer_init(&origin, ORIGIN_SIZE_MAX);
    opening.requester = find_requester(taking, &origin);
    opening.origin = buffer_view(&origin);
    snprintf(taking->reason, sizeof taking->reason, "new in %s", taking->stage->from->name);
    request->reason = bytes_of_string(taking->reason);
    error = automatic_open(taking->context, taking->pipeline, request, &opening, &why);
    buffer_release(&origin);
    if (error != OK) {
        leave_out(taking, request->items[0].source,
                  request->items[0].n_tags > 0 ? request->items[0].tags[0] : BYTES_LITERAL(""),
                  "PLAN_IMPOSSIBLE", why.text);
    }
    apply_answer(outcome,
                 bytes_equal_string(taking->id, opening.result) ? taking->id : BYTES_LITERAL(""),
                 error, "", why.text, false);
}

static void take_change(struct taking *taking, struct outcome *outcome)
{
    struct catalog_txn *txn = taking->context->txn;
    struct pipeline *pipeline = NULL;
    struct reason why = {""};
    enum error error = policy_load(txn, taking->pipeline_name, &pipeline, &why);

    taking->pipeline = pipeline;
    taking->stage = error == OK ? pipeline_stage(pipeline, taking->stage_name) : NULL;
    if (taking->stage == NULL || !taking->stage->is_automatic ||
        automatic_mark(txn, taking->pipeline_name, taking->stage_name) >= taking->time_ms) {
        apply_answer(outcome, BYTES_LITERAL(""), OK, "", "", true);
        pipeline_release(pipeline);
        return;
    }
    set_mark(txn, taking->pipeline_name, taking->stage_name, taking->time_ms);
    taking->request = (struct promotion_request){
        .pipeline = taking->pipeline_name, .to = taking->stage_name, .kind = KIND_AUTOMATIC};
    taking->request.items = memory_zero_array(PROMOTION_ITEMS_MAX, sizeof *taking->request.items);
    taking->n_tags = count_tags(taking);
    take_triggers(taking, true, take_tag);
    take_triggers(taking, true, take_later_tag);
    if (stage_is_forward_only(txn, taking->stage) && taking->request.n_items > 0) {
        taking->channels = memory_alloc_array(taking->request.n_items * PROMOTION_TAGS_MAX,
                                              sizeof *taking->channels);
        take_triggers(taking, true, take_unmoved_channels);
    }
    if (taking->request.n_items == 0) {
        taking->request.kind = KIND_SYNC;
        take_triggers(taking, false, take_subject);
    }
    if (taking->request.n_items > 0) {
        open_promotion(taking, outcome);
    } else {
        apply_answer(outcome, BYTES_LITERAL(""), OK, "", "", false);
    }
    free(taking->channels);
    free(taking->request.items);
    pipeline_release(pipeline);
}

void apply_promotion_automatic(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome)
{
    struct taking taking = {.context = context};
    struct promotion existing;
    size_t i, n;

    unpack_array_of(body, 5);
    taking.id = unpack_string(body, PROMOTION_ID_SIZE);
    taking.pipeline_name = unpack_string(body, PIPELINE_NAME_MAX);
    taking.stage_name = unpack_string(body, PIPELINE_NAME_MAX);
    taking.time_ms = unpack_uint(body);
    n = unpack_array(body);
    taking.n_triggers = n > AUTOMATIC_TRIGGERS_MAX ? 0 : n; /* Too many: the end check fails. */
    taking.triggers = memory_zero_array(taking.n_triggers + 1, sizeof *taking.triggers);
    for (i = 0; i < taking.n_triggers; i++) {
        unpack_array_of(body, 3);
        taking.triggers[i].repository = unpack_string(body, NAME_MAX_SIZE);
        taking.triggers[i].tag = unpack_string(body, TAG_MAX_SIZE);
        unpack_digest(body, &taking.triggers[i].subject);
    }
    if (unpack_end(body) != OK || taking.id.size != PROMOTION_ID_SIZE ||
        bytes_find(taking.id, 0) >= 0 || !pipeline_name_is_valid(taking.stage_name)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.automatic: malformed command");
    } else if (promotion_load(context->txn, taking.id, &existing) == OK) {
        promotion_destroy(&existing);
        (void)outcome_fail(outcome, ERROR_EXISTS, "this promotion id is already in use");
    } else {
        take_change(&taking, outcome);
    }
    free(taking.triggers);
}
