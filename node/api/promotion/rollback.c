#include "node/api/promotion/rollback.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/rollback.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/tags.h"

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

/* A user who may pull from the repository may also see the promotions into it. */
static json_t *undone_json(const struct tags_view *in, const struct tag_interval *then)
{
    struct promotion undone;
    json_t *value;

    if (rollback_find_undone(in->txn, in->repository, then, &undone) != OK) {
        return json_null();
    }
    value = json_pack("{s:o, s:I, s:o, s:o, s:o}", "promotion", json_of_text(undone.id), "revision",
                      (json_int_t)undone.stage_revision, "requester",
                      json_of_text(undone.requester), "reason", json_of_text(undone.reason), "time",
                      json_of_time(undone.committed_ms));
    promotion_release(&undone);
    return value;
}

void rollback_describe_move(const struct tags_view *in, const struct tag_interval *then,
                            json_t *tag)
{
    json_object_set_new(tag, "current", current_json(in, then->tag));
    json_object_set_new(tag, "undoes", undone_json(in, then));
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

enum error rollback_survey(struct api_call *call, const struct environment_part *part, json_t **out)
{
    struct survey survey = {.call = call,
                            .newer.tags = json_array(),
                            .left.tags = json_array(),
                            .blocked.tags = json_array()};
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
    if (error == OK) {
        *out = json_pack("{s:o, s:o, s:o, s:b}", "newer", sample_json(&survey.newer), "left",
                         sample_json(&survey.left), "barred", sample_json(&survey.blocked),
                         "has_hidden", (int)survey.has_hidden);
    }
    json_decref(survey.newer.tags);
    json_decref(survey.left.tags);
    json_decref(survey.blocked.tags);
    return error;
}
