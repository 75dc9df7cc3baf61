#include "node/api/lists/featured.h"

#include "base/memory.h"
#include "base/text/version.h"
#include "node/api/lists/chart_version.h"
#include "node/http/handler/pull_rule.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"

#include <stdlib.h>

/* Empty: the repository is in no promotion-only stage, or has no head. */
static struct bytes head_tag(struct catalog_txn *txn, struct bytes repository)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository_stage(txn, repository, &pipeline);
    struct bytes tag = BYTES_NONE;

    if (stage != NULL && stage->is_promotion_only) {
        struct releases *releases = memory_alloc(sizeof *releases);
        const struct release *head;

        releases_open(txn, stage, repository, &ENVIRONMENT_NOW, releases);
        head = release_list_leader(&releases->list);
        tag = head != NULL ? release_tag_of(releases, &head->digest) : tag;
        releases_close(releases);
        free(releases);
    }
    pipeline_release(pipeline);
    return tag;
}

/* Without --version, Helm also passes over pre-releases. */
static bool outranks(const struct version *a, const struct version *b)
{
    return version_is_release(a) != version_is_release(b) ? version_is_release(a)
                                                          : version_compare(a, b) > 0;
}

static bool is_offered(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                       struct bytes tag, struct pullable *out)
{
    struct tag_record record;

    return !attachment_tag_is(tag) && !tag_is_unlisted(txn, repository, tag) &&
           catalog_tag(txn, repository, tag, &record) == OK &&
           pullable_find(worker, txn, repository, PULLABLE_MANIFEST, &record.digest, out, NULL) ==
               OK;
}

static struct bytes best_tag(struct worker *worker, struct catalog_txn *txn,
                             struct bytes repository)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct version highest = {}, version;
    struct bytes best = BYTES_NONE;
    struct newest_place tag;
    struct pullable image;
    unsigned n = 0;

    NEWEST_TAG_FOR_EACH (tag, txn, repository, &start) {
        if (n++ == CHART_VERSIONS_MAX) {
            break;
        }
        if ((highest.n > 0 &&
             !(version_parse_chart(tag.name, &version) && outranks(&version, &highest))) ||
            !is_offered(worker, txn, repository, tag.name, &image)) {
            continue;
        }
        if (best.size == 0 && !bytes_equal_string(image.manifest.artifact_type, ARTIFACT_CHART)) {
            return tag.name;
        }
        if (chart_version_read(txn, repository, tag.name, &image.digest, &version)) {
            best = tag.name;
            highest = version;
        } else if (best.size == 0) {
            best = tag.name;
        }
    }
    return best;
}

struct bytes featured_tag(struct worker *worker, struct catalog_txn *txn, struct bytes repository)
{
    struct bytes head = head_tag(txn, repository);

    return head.size > 0 ? head : best_tag(worker, txn, repository);
}
