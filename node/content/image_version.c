#include "node/content/image_version.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/releases.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"

constexpr unsigned USERS_MAX =
    16; /* The most repositories with the image that are read for one name. */

void version_choice_add(struct version_choice *choice, struct bytes tag)
{
    if (choice->n < sizeof choice->tags / sizeof *choice->tags) {
        choice->tags[choice->n++] = tag;
    }
}

static bool is_same_service(struct catalog_txn *txn, struct bytes repository, struct bytes other)
{
    const struct bytes names[] = {repository, other};
    struct pipeline *pipeline = NULL;
    struct bytes services[2];
    bool is_known = true;

    for (size_t i = 0; i < 2 && is_known; i++) {
        const struct stage *stage = repository_stage(txn, names[i], &pipeline);

        is_known = stage != NULL && repository_pattern_match(&stage->repos, names[i], &services[i]);
    }
    pipeline_release(pipeline);
    return is_known && bytes_equal(services[0], services[1]);
}

/* The version in the other stages when the image came here: who may push to dev must not rename
 * what is in prod afterwards. */
static struct bytes version_elsewhere(const struct tags_view *in, const struct digest *digest)
{
    struct bytes repository, best = BYTES_NONE;
    struct manifest_record manifest;
    struct write_rule rule, other;
    unsigned n = 0;

    catalog_write_rule(in->txn, in->repository, &rule);
    if (in->access == NULL || rule.mode != WRITE_PROMOTION_ONLY ||
        catalog_manifest(in->txn, in->repository, digest, &manifest) != OK) {
        return BYTES_NONE;
    }
    CONTENT_USER_FOR_EACH (repository, in->txn, digest) {
        catalog_write_rule(in->txn, repository, &other);
        if (bytes_equal(other.pipeline, rule.pipeline) &&
            is_same_service(in->txn, in->repository, repository) &&
            access_view_may(in->access, ACTION_PULL, repository)) {
            const struct environment_instant arrival = {.time_ms = manifest.since_ms};
            struct releases releases;
            struct bytes name;

            releases_open_empty(in->txn, NULL, repository, &arrival, &releases);
            name = releases_name_of(&releases, digest, NULL, 0);
            releases_close(&releases);
            best = best.size == 0 ? name : release_version_choose(best, name);
        }
        if (++n == USERS_MAX) {
            break;
        }
    }
    return best;
}

json_t *version_choice_json(const struct version_choice *choice)
{
    const struct tags_view *in = &choice->in;
    struct pipeline *pipeline = NULL;
    struct releases releases;
    struct bytes name;
    json_t *json;

    if (choice->digest->algorithm == 0) {
        return json_null();
    }
    releases_open_stored(in->txn, repository_stage(in->txn, in->repository, &pipeline),
                         in->repository, &releases);
    name = releases_name_of(&releases, choice->digest, choice->tags, choice->n);
    json = json_of_text_or_null(name.size > 0 ? name : version_elsewhere(in, choice->digest));
    releases_close(&releases);
    pipeline_release(pipeline);
    return json;
}

json_t *image_version_json(const struct tags_view *in, const struct digest *digest)
{
    struct version_choice choice = {.in = *in, .digest = digest};

    return version_choice_json(&choice);
}
