#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/mirrors/followed.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_rights.h"
#include "node/api/promotion/situation.h"
#include "node/api/promotion/visible.h"
#include "node/api/readable.h"
#include "node/api/result_visibility.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/views/release_states.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* GET /digests/{digest}: its repositories and the tags it had there, reports about it, jobs that
 * pushed it, attachments and their signers, its holds and leases, promotions of it, open and
 * closed, and promotions in other clusters. Limited to repositories that the caller may pull from.
 */

/* Limits of the search for one answer. Evidence takes longest, since each pipeline is parsed. */
constexpr int REPOSITORIES_MAX = 10000;
constexpr int EVIDENCE_MAX = 100; /* Repositories. */
constexpr int RELEASES_LISTED_MAX = 100;
constexpr int ORIGINS_MAX = 100;
constexpr int LEASES_MAX = 1000;
constexpr int INTERVALS_MAX = 10000;
constexpr unsigned SEARCHED_MAX = 1000000;

struct about {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct digest digest;
    json_t *leases;
    uint64_t now_ms;
    unsigned n_evidence;        /* Repositories whose evidence was read. */
    unsigned intervals, naming; /* Left to examine: see SEARCHED_MAX. */
    json_t *repositories, *residence, *promotions, *origins, *releases;
    struct digest_evidence evidence;
    json_t *seen; /* Ids of the promotions examined so far. */
};

static void add_promotion(struct about *about, struct bytes id)
{
    char text[PROMOTION_ID_SIZE + 1];
    struct promotion promotion;

    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(id));
    if (json_object_get(about->seen, text) != NULL) {
        return;
    }
    json_object_set_new(about->seen, text, json_true());
    if (promotion_load(about->txn, id, &promotion) != OK) {
        return;
    }
    if (promotion_is_visible(about->exchange, about->txn, &promotion)) {
        json_array_append_new(
            about->promotions,
            json_pack("{s:o, s:o, s:o, s:o, s:s, s:o}", "id", json_of_text(promotion.id),
                      "pipeline", json_of_text(promotion.pipeline), "to",
                      json_of_text(promotion.to), "kind", json_of_text(promotion.kind), "state",
                      promotion_state_name(promotion.state), "updated",
                      stamp_json(about->txn, promotion.updated_ms)));
    }
    promotion_destroy(&promotion);
}

static bool residence_is_cut(const struct about *about)
{
    return about->intervals == 0 || json_array_size(about->residence) >= INTERVALS_MAX;
}

/* The tags that it had in the repository, and the promotions that set them. Returns true if one of
 * them made it a release. */
static bool add_residence(struct about *about, struct bytes repository)
{
    bool is_release = false;
    struct tag_interval interval;
    struct write_rule rule;

    catalog_write_rule(about->txn, repository, &rule);
    INTERVAL_FOR_EACH (interval, about->txn, repository, BYTES_NONE) {
        if (residence_is_cut(about)) {
            break;
        }
        about->intervals--;
        if (!digest_equal(&interval.digest, &about->digest)) {
            continue;
        }
        json_array_append_new(
            about->residence,
            json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "repository", json_of_text(repository),
                      "stage", json_of_text_or_null(rule.stage), "tag", json_of_text(interval.tag),
                      "from", stamp_json(about->txn, interval.from_ms), "to",
                      stamp_json(about->txn, interval.to_ms), "by",
                      json_of_text(interval.from_actor), "promotion",
                      interval.from_promotion.size > 0 ? json_of_text(interval.from_promotion)
                                                       : json_null()));
        if (interval.from_promotion.size > 0) {
            add_promotion(about, interval.from_promotion);
        }
        is_release |= !attachment_tag_is(interval.tag);
    }
    return is_release;
}

static void add_release(struct about *about, struct bytes repository)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository_stage(about->txn, repository, &pipeline);

    if (stage != NULL) {
        struct release_states *states =
            release_states_open(about->txn, stage, repository, &ENVIRONMENT_NOW);
        json_t *release = json_pack("{s:o, s:s, s:s}", "repository", json_of_text(repository),
                                    "pipeline", pipeline->name, "stage", stage->name);

        json_object_update_new(release, release_states_json(states, &about->digest));
        json_array_append_new(about->releases, release);
        release_states_close(states);
    }
    pipeline_release(pipeline);
}

/* The same job's image is in several stages. */
static void add_origin(json_t *origins, struct bytes packed)
{
    json_t *origin = origin_json(packed);
    bool is_new = json_is_object(origin);

    for (size_t i = 0; i < json_array_size(origins) && is_new; i++) {
        is_new = !json_equal(json_array_get(origins, i), origin);
    }
    if (is_new) {
        json_array_append(origins, origin);
    }
    json_decref(origin);
}

static void add_leases_on(struct about *about, struct bytes repository, const struct digest *digest)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, about->txn, repository, digest, about->now_ms) {
        if (json_array_size(about->leases) == LEASES_MAX) {
            return;
        }
        if (!lease_is_reserved(lease.holder)) {
            json_array_append_new(about->leases, json_pack("{s:o, s:o, s:o, s:o}", "repository",
                                                           json_of_text(repository), "digest",
                                                           json_of_digest(digest), "holder",
                                                           json_of_text(lease.holder), "until",
                                                           json_of_time(lease.until_ms)));
        }
    }
}

/* Where it runs. Some runtimes name an index, and others the image of their platform. */
static void add_leases(struct about *about, struct bytes repository,
                       const struct manifest_record *manifest)
{
    struct reference reference;

    add_leases_on(about, repository, &about->digest);
    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_MANIFEST) {
            add_leases_on(about, repository, &reference.digest);
        }
    }
}

static void add_repositories(struct about *about)
{
    struct manifest_record manifest;
    struct bytes name;

    CONTENT_USER_FOR_EACH (name, about->txn, &about->digest) {
        if (json_array_size(about->repositories) == REPOSITORIES_MAX) {
            return;
        }
        if (!exchange_may_in(about->exchange, about->txn, ACTION_PULL, name)) {
            continue;
        }
        json_array_append_new(about->repositories, json_of_text(name));
        if (catalog_manifest(about->txn, name, &about->digest, &manifest) != OK) {
            continue;
        }
        if (json_array_size(about->origins) < ORIGINS_MAX) {
            add_origin(about->origins, manifest.origin);
        }
        if (about->n_evidence++ < EVIDENCE_MAX) {
            digest_evidence(about->txn, name, &about->digest, about->now_ms, &about->naming,
                            &about->evidence);
            add_leases(about, name, &manifest);
        }
        if (add_residence(about, name) && json_array_size(about->releases) < RELEASES_LISTED_MAX) {
            add_release(about, name);
        }
    }
}

static void add_open_promotions(struct about *about)
{
    struct promotion promotion;
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, about->txn) {
        bool is_in = false;

        if (promotion_load(about->txn, id, &promotion) != OK) {
            continue;
        }
        for (size_t i = 0; i < promotion_size(&promotion); i++) {
            is_in = is_in || digest_equal(&promotion.items[i].root, &about->digest);
        }
        promotion_destroy(&promotion);
        if (is_in) {
            add_promotion(about, id);
        }
    }
}

static json_t *holds_json(const struct about *about)
{
    json_t *list = json_array();
    struct settings_viewer viewer;
    struct hold hold;

    settings_viewer_init(&viewer, about->exchange, about->txn);
    HOLD_FOR_EACH (hold, about->txn, about->now_ms) {
        if (hold_covers(about->txn, &hold, &about->digest) &&
            hold_is_visible(&viewer, about->txn, &hold)) {
            json_array_append_new(
                list,
                json_pack("{s:o, s:s, s:o, s:b, s:o, s:o, s:o, s:b}", "id", json_of_text(hold.id),
                          "kind", hold_kind_name(hold.kind), "reason", json_of_text(hold.reason),
                          "blocks_pull", (int)hold.blocks_pull, "actor", json_of_text(hold.actor),
                          "time", stamp_json(about->txn, hold.time_ms), "repositories",
                          json_of_text(hold.repositories), "may_lift",
                          hold_may_lift(about->exchange, about->txn, &hold)));
        }
    }
    return list;
}

/* The document takes the lists. */
static json_t *about_json(struct about *about, uint64_t size)
{
    bool is_complete;
    json_t *answer;

    about->intervals = about->naming = SEARCHED_MAX;
    about->repositories = json_array();
    about->residence = json_array();
    about->promotions = json_array();
    about->evidence = (struct digest_evidence){.own = json_array(), .platforms = json_array()};
    about->origins = json_array();
    about->leases = json_array();
    about->releases = json_array();
    about->seen = json_object();
    add_repositories(about);
    add_open_promotions(about);
    json_decref(about->seen);
    is_complete = !residence_is_cut(about) &&
                  json_array_size(about->repositories) < REPOSITORIES_MAX &&
                  json_array_size(about->releases) < RELEASES_LISTED_MAX;
    answer = json_pack(
        "{s:o, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b, s:o}", "digest",
        json_of_digest(&about->digest), "size", (json_int_t)size, "repositories",
        about->repositories, "residence", about->residence, "promotions", about->promotions,
        "statuses", result_checks_json(about->exchange, about->txn, &about->digest, BYTES_NONE),
        "holds", holds_json(about), "evidence", about->evidence.own, "origins", about->origins,
        "followed", followed_promotions(about->exchange, about->txn, &about->digest), "leases",
        about->leases, "platform_evidence", about->evidence.platforms, "is_platform_evidence_cut",
        (int)about->evidence.is_cut, "is_complete", (int)is_complete, "releases", about->releases);
    result_show_platform_checks(about->exchange, about->txn, &about->digest, BYTES_NONE, answer);
    return answer;
}

/* For ?repository=. Like a pull, it takes a short name. */
static void add_situation(struct api_call *call, const struct digest *digest)
{
    struct placed_image image = {call->exchange, call->txn, .digest = *digest};
    struct bytes named = api_query(call, "repository");
    struct pipeline *pipeline = NULL;
    struct manifest_record manifest;

    if (!repository_name_is_valid(named)) {
        return;
    }
    image.repository = exchange_repository(call->exchange, named);
    if (!exchange_may_in(call->exchange, call->txn, ACTION_PULL, image.repository) ||
        catalog_manifest(call->txn, image.repository, digest, &manifest) != OK) {
        return;
    }
    image.stage = repository_stage(call->txn, image.repository, &pipeline);
    image.pipeline = pipeline;
    json_object_set_new(call->answer, "situation", situation_json(&image, SITUATION_ALL_ACTIONS));
    pipeline_release(pipeline);
}

enum error digest_get(struct api_call *call)
{
    struct about about = {
        .exchange = call->exchange, .txn = call->txn, .now_ms = agreed_time_ms(call->worker)};
    struct blob_record blob;

    if (digest_parse(call->name, &about.digest) != OK) {
        return fail(call->why, ERROR_DIGEST, "the digest must be \"sha256:\" and 64 hex digits");
    }
    if (catalog_blob(call->txn, &about.digest, &blob) == OK) {
        call->answer = about_json(&about, blob.size);
        add_situation(call, &about.digest);
    }
    /* To a caller who may not see the content anywhere, it does not exist. */
    return json_array_size(json_object_get(call->answer, "repositories")) > 0
               ? OK
               : fail(call->why, ERROR_NOT_FOUND,
                      "no repository that you may read has this digest");
}
