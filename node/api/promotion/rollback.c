#include "node/api/promotion/rollback.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/withdrawn.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/idempotency.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/migrations/rollback.h"
#include "promotion/releases/restored_tags.h"
#include "promotion/releases/rollback_preview.h"
#include "promotion/releases/survivors.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/stamps.h"

#include <stdio.h>

/* What a rollback would change and what it would not, for the user who requests it. */

/* --- how far it goes -------------------------------------------------------------------------- */

/* Adds the promotions that the caller requested with the key. The last part of a large rollback has
 * the key itself, and those before it have KEY/1, KEY/2 and so on. Returns the outcome, or NULL if
 * the key is new. */
static const char *find_earlier(struct api_call *call, const struct rollback_wish *wish,
                                struct bytes key, json_t *ids)
{
    struct bytes actor = exchange_actor(call->exchange), name = key, stored;
    char text[PROMOTION_KEY_MAX + 1];
    struct promotion earlier;
    struct digest hash;

    for (size_t n = 1; idempotency_find(call->txn, actor, name, &stored, &hash) == OK; n++) {
        struct bytes id = linked_id(stored, 0);
        bool is_same = promotion_load(call->txn, id, &earlier) == OK;
        int size = snprintf(text, sizeof text, BYTES_FMT "/%zu", BYTES_ARG(key), n);

        if (is_same) {
            is_same = rollback_wish_led_to(call->txn, wish, &earlier);
            promotion_destroy(&earlier);
        }
        if (is_same || n == 1) {
            json_array_insert_new(ids, 0, json_of_text(id));
        }
        if (!is_same || size > PROMOTION_KEY_MAX) {
            return is_same || n > 1 ? "repeated" : "key_used";
        }
        name = bytes_of_string(text);
    }
    return json_array_size(ids) > 0 ? "repeated" : NULL;
}

static void add_survivor(void *data, const struct survivor *survivor)
{
    json_array_append_new(data, json_pack("{s:o, s:o}", "channel",
                                          json_of_text_or_null(survivor->channel), "release",
                                          json_of_text_or_null(survivor->release)));
}

static void describe_named(struct api_call *call, const struct rollback_wish *wish,
                           const struct rollback_choice *choice, json_t *out)
{
    json_t *tags = json_array(), *waiting = json_array(), *served = json_array();
    struct promotion open;
    struct bytes tag, id;

    if (choice->digest.algorithm != 0) {
        json_object_set_new(out, "digest", json_of_digest(&choice->digest));
        TAG_OF_FOR_EACH (tag, call->txn, wish->repository, &choice->digest) {
            if (!attachment_tag_is(tag) && (!choice->is_retag || bytes_equal(tag, wish->release))) {
                json_array_append_new(tags, json_of_text(tag));
            }
        }
    }
    OPEN_PROMOTION_FOR_EACH (id, call->txn) {
        if (promotion_load(call->txn, id, &open) == OK) {
            if (rollback_wish_awaits(call->txn, wish, &open)) {
                json_array_append_new(waiting, json_of_text(id));
            }
            promotion_destroy(&open);
        }
    }
    survivors_find(call->txn, wish->stage, wish->repository, wish->release, add_survivor, served);
    json_object_update_new(out, json_pack("{s:o, s:o, s:o, s:s*}", "tags", tags, "waiting", waiting,
                                          "still_served", served, "name",
                                          choice->name[0] != '\0' ? choice->name : NULL));
}

static enum error check_wish(const struct rollback_wish *wish, struct bytes key, struct reason *why)
{
    if (key.size > PROMOTION_KEY_MAX || bytes_find(key, 0) >= 0) {
        return fail(why, ERROR_INVALID, "the idempotency key must be a text of at most %d bytes",
                    PROMOTION_KEY_MAX);
    }
    if (wish->release.size > 0 &&
        (wish->repository.size == 0 || wish->revision != 0 ||
         !(tag_is_valid(wish->release) || bytes_find(wish->release, ':') > 0))) {
        return fail(why, ERROR_INVALID,
                    "release must be a tag or a digest, with repository and without revision");
    }
    return OK;
}

enum error rollback_read_choice(struct api_call *call, const struct pipeline *pipeline,
                                uint64_t seen, struct environment_part *part,
                                struct rollback_choice *choice, json_t **out)
{
    static const char *const outcomes[] = {
        [ROLLBACK_POSSIBLE] = "possible", [ROLLBACK_FIRST] = "first",
        [ROLLBACK_ABSENT] = "absent",     [ROLLBACK_WITHDRAWN] = "withdrawn",
        [ROLLBACK_REPLACED] = "replaced", [ROLLBACK_MOVING_TAG] = "moving_tag"};
    struct bytes key = api_query(call, "idempotency_key");
    struct access_view access;
    struct rollback_wish wish = {.pipeline = pipeline,
                                 .stage = part->stage,
                                 .repository = part->only,
                                 .release = api_query(call, "release"),
                                 .seen = {.is_now = seen == 0, .index = seen},
                                 .is_visible = promotion_item_is_visible,
                                 .access = &access,
                                 .deletes_tags = query_is(call->exchange, "delete_tags", "true")};
    enum error error = api_query_uint(call, "revision", 0, INT64_MAX, &wish.revision);
    json_t *ids = json_array();
    const char *outcome = NULL;

    exchange_view_access(call->exchange, call->txn, &access);
    part->instant = ENVIRONMENT_NOW;
    error = error != OK ? error : check_wish(&wish, key, call->why);
    if (error == OK && key.size > 0 && seen == 0) {
        outcome = find_earlier(call, &wish, key, ids);
    }
    if (error == OK && outcome == NULL) {
        error = rollback_choose(call->txn, &wish, choice, call->why);
        outcome = outcomes[choice->outcome];
    }
    if (error == OK && choice->revision != 0) {
        error = environment_of_revision(call->txn, pipeline, part->stage, choice->revision,
                                        &part->instant, call->why);
    }
    *out = json_pack("{s:s?, s:b, s:I, s:o, s:o}", "outcome", outcome, "is_predicted",
                     (int)choice->is_predicted, "revision", (json_int_t)choice->revision,
                     "repository", json_of_text_or_null(part->only), "promotions", ids);
    if (error == OK && wish.release.size > 0) {
        describe_named(call, &wish, choice, *out);
    }
    return error;
}

bool rollback_covers(struct api_call *call, const struct rollback_choice *choice,
                     const struct environment_tag *tag)
{
    struct tag_record now;

    return choice->digest.algorithm == 0 ||
           (catalog_tag(call->txn, tag->repository, tag->interval.tag, &now) == OK &&
            digest_equal(&now.digest, &choice->digest));
}

/* --- tags that move --------------------------------------------------------------------------- */

static json_t *current_json(const struct tags_view *in, struct bytes tag)
{
    struct tag_record now;

    if (catalog_tag(in->txn, in->repository, tag, &now) != OK) {
        return json_null();
    }
    return json_pack("{s:o, s:o}", "digest", json_of_digest(&now.digest), "version",
                     image_version_json(in, &now.digest));
}

void rollback_describe_move(const struct tags_view *in, const struct tag_interval *then,
                            json_t *tag)
{
    json_object_set_new(tag, "current", current_json(in, then->tag));
    json_object_set_new(tag, "undoes",
                        withdrawn_by_json(in->txn, in->access, in->repository, &then->digest));
}

/* --- tags that remain ------------------------------------------------------------------------- */

constexpr unsigned NAMED_MAX = 10; /* Tags of each kind. */

struct sample {
    json_int_t count;
    json_t *tags;
};

struct survey {
    struct api_call *call;
    const struct rollback_choice *choice;
    struct bytes repository; /* The last one seen. */
    bool is_visible, has_hidden;
    struct sample newer, left, blocked;
    json_t *restored, *withdrawn, *repositories;
    json_t *newer_tags; /* NULL: the caller has not asked for all of them. */
};

static void sample_add(struct sample *sample, struct bytes repository, struct bytes tag)
{
    if (sample->count++ < NAMED_MAX) {
        json_array_append_new(sample->tags, json_sprintf(BYTES_FMT ":" BYTES_FMT,
                                                         BYTES_ARG(repository), BYTES_ARG(tag)));
    }
}

static json_t *sample_json(const struct sample *sample)
{
    return json_pack("{s:I, s:O}", "count", sample->count, "tags", sample->tags);
}

static bool is_visible(struct survey *survey, struct bytes repository)
{
    if (!bytes_equal(repository, survey->repository)) {
        survey->repository = repository;
        survey->is_visible =
            exchange_may_in(survey->call->exchange, survey->call->txn, ACTION_PULL, repository);
    }
    return survey->is_visible;
}

/* A tag of the instant to go back to. */
static enum error survey_then(struct survey *survey, const struct stage *stage,
                              const struct environment_tag *then)
{
    const struct tag_interval *interval = &then->interval;
    struct bytes repository = then->repository, tag = interval->tag;
    enum rollback_effect effect =
        rollback_effect_of(survey->call->txn, stage, repository, tag, interval);
    char digest[DIGEST_TEXT_MAX];

    if (!is_visible(survey, repository)) {
        survey->has_hidden |= effect != ROLLBACK_SAME && effect != ROLLBACK_LEAVES;
    } else if (effect == ROLLBACK_LEAVES) {
        sample_add(&survey->left, repository, tag);
    } else if (effect == ROLLBACK_BARRED) {
        sample_add(&survey->blocked, repository, tag);
    } else if (effect == ROLLBACK_UNGATED) {
        digest_format(&interval->digest, digest);
        return fail(survey->call->why, ERROR_INVALID,
                    BYTES_FMT
                    ":" BYTES_FMT
                    " cannot be rolled back to %.19s, which was pushed there and never promoted: "
                    "promote that image, and roll back other images one by one (--repository)",
                    BYTES_ARG(repository), BYTES_ARG(tag), digest);
    } else if (effect == ROLLBACK_FAILS) {
        digest_format(&interval->digest, digest);
        return fail(survey->call->why, ERROR_MANIFEST_UNKNOWN,
                    BYTES_FMT ":" BYTES_FMT
                              " cannot be rolled back to %.19s, which the stage no longer has (see "
                              "its keep_revisions): choose a later revision, or roll back other "
                              "images one by one (--repository)",
                    BYTES_ARG(repository), BYTES_ARG(tag), digest);
    }
    return OK;
}

static void add_newer_tag(struct survey *survey, const struct environment_tag *tag)
{
    if (survey->newer_tags != NULL) {
        json_array_append_new(survey->newer_tags,
                              json_pack("{s:o, s:o, s:o}", "repository",
                                        json_of_text(tag->repository), "digest",
                                        json_of_digest(&tag->interval.digest), "tag",
                                        json_of_text(tag->interval.tag)));
    }
}

/* Tags of today that did not exist at that instant. */
static enum error survey_newer(struct survey *survey, const struct environment_part *part)
{
    struct catalog_txn *txn = survey->call->txn;
    /* A named release may have got some of its tags before the revision. */
    bool takes_all = survey->choice->digest.algorithm != 0 && !survey->choice->is_retag;
    struct environment_part now = *part;
    struct environment_tag tag;

    now.instant.is_now = true;
    ENVIRONMENT_FOR_EACH (tag, txn, &now) {
        struct bytes repository = tag.repository, name = tag.interval.tag;
        bool is_old = environment_is_at(&tag.interval, &part->instant), is_lost;

        if (!rollback_covers(survey->call, survey->choice, &tag) ||
            (is_old ? !takes_all : environment_had_tag(txn, repository, name, &part->instant))) {
            continue;
        }
        is_lost = !is_old && environment_lost_tag(txn, repository, name, &part->instant);
        if (!is_visible(survey, repository)) {
            survey->has_hidden |= is_lost;
        } else if (!is_lost) {
            sample_add(&survey->newer, repository, name);
            add_newer_tag(survey, &tag);
        } else {
            return fail(survey->call->why, ERROR_MANIFEST_UNKNOWN,
                        BYTES_FMT ":" BYTES_FMT
                                  " cannot be rolled back: its image from that time was deleted "
                                  "and is no longer in the history: choose a later revision, or "
                                  "roll back other images one by one (--repository)",
                        BYTES_ARG(repository), BYTES_ARG(name));
        }
    }
    return OK;
}

/* --- releases --------------------------------------------------------------------------------- */

static void add_release(void *data, const struct digest *digest, bool is_restored)
{
    struct survey *survey = data;
    struct catalog_txn *txn = survey->call->txn;
    struct access_view access;

    if (!survey->is_visible) {
        survey->has_hidden = true;
        return;
    }
    exchange_view_access(survey->call->exchange, txn, &access);
    json_array_append_new(
        is_restored ? survey->restored : survey->withdrawn,
        json_pack("{s:o, s:o, s:o, s:o*}", "repository", json_of_text(survey->repository), "digest",
                  json_of_digest(digest), "version",
                  image_version_json(&(struct tags_view){txn, &access, survey->repository}, digest),
                  "undoes",
                  is_restored ? withdrawn_by_json(txn, &access, survey->repository, digest)
                              : NULL));
}

static enum error survey_releases(struct survey *survey, const struct environment_part *part)
{
    const struct rollback_choice *choice = survey->choice;
    struct catalog_txn *txn = survey->call->txn;

    for (struct bytes name = environment_next_repository(txn, part, BYTES_NONE); name.size > 0;
         name = environment_next_repository(txn, part, name)) {
        bool is_shown = is_visible(survey, name);
        struct reason *why = is_shown ? survey->call->why : NULL;
        enum error error = choice->digest.algorithm != 0
                               ? rollback_find_replaced(txn, part->stage, name, &part->instant,
                                                        &choice->digest, choice->is_retag,
                                                        add_release, survey, why)
                               : rollback_find_releases(txn, part->stage, name, &part->instant,
                                                        add_release, survey, why);

        if (error != OK && is_shown) {
            return error;
        }
    }
    return OK;
}

/* --- a rollback that only names what is bad --------------------------------------------------- */

static json_t *predicted_tag_json(const struct tags_view *in, const struct promotion_item *item,
                                  struct bytes name)
{
    struct tag_interval then = {.tag = name, .digest = item->root};
    bool has_led = tag_last_named(in->txn, in->repository, name, &item->root, &then);
    json_t *tag = json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "name", json_of_text(name), "digest",
                            json_of_digest(&item->root), "since",
                            has_led ? stamp_json(in->txn, then.from_ms) : json_null(), "by",
                            json_of_text(has_led ? then.from_actor : BYTES_LITERAL("")),
                            "promotion",
                            json_of_text(has_led ? then.from_promotion : BYTES_LITERAL("")),
                            "version", image_version_json(in, &item->root));

    rollback_describe_move(in, &(struct tag_interval){.tag = name, .digest = item->root}, tag);
    return tag;
}

static bool plan_moves_tag(const struct promotion *plan, struct bytes tag)
{
    for (size_t i = 0; i < plan->n_items; i++) {
        if (item_tag(&plan->items[i], tag) != NULL) {
            return true;
        }
    }
    return false;
}

/* An image that keeps an earlier release loses only the tags that it got after since_ms. */
static void add_leaving_tags(struct survey *survey, const struct promotion *plan,
                             const struct promotion_item *item, uint64_t since_ms)
{
    struct environment_tag tag = {.repository = item->target};
    struct bytes name;

    TAG_OF_FOR_EACH (name, survey->call->txn, item->target, &item->root) {
        if (!attachment_tag_is(name) && !plan_moves_tag(plan, name) &&
            catalog_tag_interval(survey->call->txn, item->target, name, &tag.interval) == OK &&
            (!item->keeps_release || (since_ms != 0 && tag.interval.from_ms > since_ms))) {
            add_newer_tag(survey, &tag);
        }
    }
}

static void add_prediction(struct survey *survey, const struct promotion *plan, uint64_t since_ms)
{
    struct access_view access;
    const struct tags_view in = {survey->call->txn, &access, survey->repository};
    json_t *tags = json_array();

    exchange_view_access(survey->call->exchange, in.txn, &access);
    for (size_t i = 0; i < promotion_size(plan); i++) {
        const struct promotion_item *item = &plan->items[i];
        bool is_leaving = i >= plan->n_items, leaves_too = false;

        for (size_t k = plan->n_items; k < promotion_size(plan); k++) {
            leaves_too |= digest_equal(&plan->items[k].root, &item->root);
        }
        if (is_leaving || !leaves_too) {
            add_release(survey, &item->root, !is_leaving);
        }
        for (size_t k = 0; k < item->n_tags; k++) {
            json_array_append_new(tags, predicted_tag_json(&in, item, item->tags[k].name));
        }
        if (is_leaving) {
            add_leaving_tags(survey, plan, item, since_ms);
        }
    }
    if (json_array_size(tags) > 0) {
        json_array_append_new(
            survey->repositories,
            json_pack("{s:o, s:O}", "name", json_of_text(in.repository), "tags", tags));
    }
    json_decref(tags);
}

/* A service whose only release came with the last change keeps it. */
static void survey_predicted(struct survey *survey, const struct pipeline *pipeline,
                             const struct environment_part *part)
{
    const struct rollback_wish wish = {.pipeline = pipeline, .stage = part->stage};
    uint64_t since_ms = part->instant.is_now ? 0 : part->instant.time_ms;
    struct catalog_txn *txn = survey->call->txn;
    struct promotion plan;
    struct bytes tag;

    for (struct bytes name = environment_next_repository(txn, part, BYTES_NONE); name.size > 0;
         name = environment_next_repository(txn, part, name)) {
        bool is_possible = rollback_predict(txn, &wish, survey->choice, name, since_ms, &plan);

        if (!is_visible(survey, name)) {
            survey->has_hidden |= promotion_size(&plan) > 0;
        } else if (is_possible) {
            add_prediction(survey, &plan, since_ms);
        } else {
            TAG_OF_FOR_EACH (tag, txn, name, &plan.items[plan.n_items].root) {
                sample_add(&survey->newer, name, tag);
            }
        }
        promotion_destroy(&plan);
    }
}

/* --- the survey ------------------------------------------------------------------------------- */

static enum error survey_revision(struct survey *survey, const struct environment_part *part)
{
    struct environment_tag tag;
    enum error error = OK;

    ENVIRONMENT_FOR_EACH (tag, survey->call->txn, part) {
        error = rollback_covers(survey->call, survey->choice, &tag)
                    ? survey_then(survey, part->stage, &tag)
                    : OK;
        if (error != OK) {
            return error;
        }
    }
    error = survey_newer(survey, part);
    return error != OK ? error : survey_releases(survey, part);
}

static json_t *releases_json(const struct survey *survey, const struct pipeline *pipeline,
                             const struct stage *stage)
{
    struct api_call *call = survey->call;

    return json_pack(
        "{s:O, s:O, s:O*, s:o, s:b, s:I, s:b}", "restored", survey->restored, "withdrawn",
        survey->withdrawn, "newer_tags", survey->newer_tags, "stops",
        withdrawn_stops_json(call->exchange, call->txn, pipeline, stage, survey->withdrawn),
        "holds_automatic", (int)stage->is_automatic, "preview_index",
        (json_int_t)catalog_txn_index(call->txn), "revision_is_chosen",
        (int)(api_query(call, "revision").size > 0));
}

enum error rollback_survey(struct api_call *call, const struct pipeline *pipeline,
                           const struct environment_part *part,
                           const struct rollback_choice *choice, json_t *repositories, json_t **out)
{
    struct survey survey = {
        .call = call,
        .choice = choice,
        .repositories = repositories,
        .newer.tags = json_array(),
        .left.tags = json_array(),
        .blocked.tags = json_array(),
        .restored = json_array(),
        .withdrawn = json_array(),
        .newer_tags = query_is(call->exchange, "delete_tags", "true") ? json_array() : NULL};
    enum error error = OK;

    *out = NULL;
    if (choice->is_predicted) {
        survey_predicted(&survey, pipeline, part);
    } else {
        error = survey_revision(&survey, part);
    }
    if (error == OK) {
        *out = json_pack("{s:o, s:o, s:o, s:b, s:o}", "newer", sample_json(&survey.newer), "left",
                         sample_json(&survey.left), "barred", sample_json(&survey.blocked),
                         "has_hidden", (int)survey.has_hidden, "releases",
                         releases_json(&survey, pipeline, part->stage));
    }
    json_decref(survey.newer.tags);
    json_decref(survey.left.tags);
    json_decref(survey.blocked.tags);
    json_decref(survey.restored);
    json_decref(survey.withdrawn);
    json_decref(survey.newer_tags);
    return error;
}
