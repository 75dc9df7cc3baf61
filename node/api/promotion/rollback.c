#include "node/api/promotion/rollback.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/api/promotion/withdrawn.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/rollback.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"

/* What a rollback would change and what it would not, for the user who requests it. */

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
    json_object_set_new(tag, "undoes", withdrawn_by_json(in->txn, in->repository, &then->digest));
}

/* --- tags that remain ------------------------------------------------------------------------- */

#define NAMED_MAX 10u /* Tags of each kind. */

struct sample {
    json_int_t count;
    json_t *tags;
};

struct survey {
    struct api_call *call;
    struct bytes repository; /* The last one seen. */
    bool is_visible, has_hidden;
    struct sample newer, left, blocked;
    json_t *restored, *withdrawn;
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
    struct environment_part now = *part;
    struct environment_tag tag;

    now.instant.is_now = true;
    ENVIRONMENT_FOR_EACH (tag, txn, &now) {
        struct bytes repository = tag.repository, name = tag.interval.tag;
        bool is_lost;

        if (environment_is_at(&tag.interval, &part->instant) ||
            environment_had_tag(txn, repository, name, &part->instant)) {
            continue;
        }
        is_lost = environment_lost_tag(txn, repository, name, &part->instant);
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
                  is_restored ? withdrawn_by_json(txn, survey->repository, digest) : NULL));
}

static enum error survey_releases(struct survey *survey, const struct environment_part *part)
{
    struct catalog_txn *txn = survey->call->txn;

    for (struct bytes name = environment_next_repository(txn, part, BYTES_NONE); name.size > 0;
         name = environment_next_repository(txn, part, name)) {
        bool is_shown = is_visible(survey, name);
        enum error error = rollback_find_releases(txn, part->stage, name, &part->instant,
                                                  add_release, survey,
                                                  is_shown ? survey->call->why : NULL);

        if (error != OK && is_shown) {
            return error;
        }
    }
    return OK;
}

static json_t *releases_json(const struct survey *survey, const struct pipeline *pipeline,
                             const struct stage *stage)
{
    struct api_call *call = survey->call;

    return json_pack(
        "{s:O, s:O, s:O*, s:o, s:b, s:I}", "restored", survey->restored, "withdrawn",
        survey->withdrawn, "newer_tags", survey->newer_tags, "stops",
        withdrawn_stops_json(call->exchange, call->txn, pipeline, stage, survey->withdrawn),
        "holds_automatic", (int)stage->is_automatic, "preview_index",
        (json_int_t)catalog_txn_index(call->txn));
}

enum error rollback_survey(struct api_call *call, const struct pipeline *pipeline,
                           const struct environment_part *part, json_t **out)
{
    bool has_releases = catalog_level(call->txn) >= LEVEL_RELEASES;
    struct survey survey = {
        .call = call,
        .newer.tags = json_array(),
        .left.tags = json_array(),
        .blocked.tags = json_array(),
        .restored = json_array(),
        .withdrawn = json_array(),
        .newer_tags = query_is(call->exchange, "delete_tags", "true") ? json_array() : NULL};
    struct environment_tag tag;
    enum error error = OK;

    *out = NULL;
    ENVIRONMENT_FOR_EACH (tag, call->txn, part) {
        error = survey_then(&survey, part->stage, &tag);
        if (error != OK) {
            break;
        }
    }
    error = error != OK ? error : survey_newer(&survey, part);
    if (error == OK && has_releases) {
        error = survey_releases(&survey, part);
    }
    if (error == OK) {
        *out = json_pack("{s:o, s:o, s:o, s:b, s:o*}", "newer", sample_json(&survey.newer), "left",
                         sample_json(&survey.left), "barred", sample_json(&survey.blocked),
                         "has_hidden", (int)survey.has_hidden, "releases",
                         has_releases ? releases_json(&survey, pipeline, part->stage) : NULL);
    }
    json_decref(survey.newer.tags);
    json_decref(survey.left.tags);
    json_decref(survey.blocked.tags);
    json_decref(survey.restored);
    json_decref(survey.withdrawn);
    json_decref(survey.newer_tags);
    return error;
}
