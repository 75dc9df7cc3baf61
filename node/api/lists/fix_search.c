#include "node/api/lists/fix_search.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/withdrawals.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"

#include <stdlib.h>

/* Limits for one repository. */
constexpr unsigned RELEASES_MAX = 20;
constexpr unsigned TAGS_MAX = 100;
constexpr unsigned TAG_COST = 256;

struct fix_search {
    struct fix_search_image image;
    json_t *version;  /* The image's; null: none. */
    json_t *releases; /* The later ones, as they are answered: the nearest first. */
    size_t cost;
};

/* When it came into the repository; 0: it is not there. */
static uint64_t arrival_ms(const struct tags_view *in, const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_manifest(in->txn, in->repository, digest, &manifest) == OK ? manifest.since_ms
                                                                              : 0;
}

static bool read_version(const json_t *tag, struct version *out)
{
    return json_is_string(tag) && version_parse(bytes_of_string(json_string_value(tag)), out);
}

static bool is_later(const struct fix_search *search, const struct tags_view *in,
                     const struct digest *digest, const json_t *tag)
{
    const struct fix_search_image *image = &search->image;
    uint64_t own_ms;
    struct version own, other;

    if (read_version(search->version, &own) && read_version(tag, &other)) {
        int order = version_compare(&other, &own);

        if (!bytes_equal(own.variant, other.variant)) {
            return false;
        }
        if (order != 0) {
            return order > 0;
        }
    }
    /* An earlier stage may have deleted the image since. */
    own_ms = arrival_ms(in, &image->digest);
    return arrival_ms(in, digest) > (own_ms != 0 ? own_ms : arrival_ms(&image->in, &image->digest));
}

static bool is_among(const struct digest *digest, const struct digest *digests, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (digest_equal(digest, &digests[i])) {
            return true;
        }
    }
    return false;
}

/* Append the later ones among the repository's newest images, the oldest first. */
static void add_releases(struct fix_search *search, struct bytes repository,
                         const struct stage *stage)
{
    static const struct newest_place start = {0, {NULL, 0}};
    const struct tags_view in = {search->image.in.txn, NULL, repository};
    struct digest seen[1 + RELEASES_MAX] = {search->image.digest};
    size_t first = json_array_size(search->releases), n = 1, n_tags = 0;
    struct newest_place place;
    struct tag_record tag;

    NEWEST_TAG_FOR_EACH (place, in.txn, repository, &start) {
        json_t *name;

        if (n > RELEASES_MAX || ++n_tags > TAGS_MAX) {
            break;
        }
        if (attachment_tag_is(place.name) ||
            catalog_tag(in.txn, repository, place.name, &tag) != OK ||
            is_among(&tag.digest, seen, n)) {
            continue;
        }
        seen[n++] = tag.digest;
        name = image_version_json(&in, &tag.digest);
        if (is_later(search, &in, &tag.digest, name)) {
            json_array_insert_new(
                search->releases, first,
                json_pack("{s:o, s:o, s:o, s:s?}", "repository", json_of_text(repository), "tag",
                          json_is_string(name) ? json_incref(name) : json_of_text(place.name),
                          "digest", json_of_digest(&tag.digest), "stage",
                          stage != NULL ? stage->name : NULL));
        }
        json_decref(name);
    }
    search->cost += n_tags * TAG_COST;
}

static void add_earlier_stage(struct fix_search *search, const struct stage *stage)
{
    const struct fix_search_image *image = &search->image;
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE + 1);
    if (repository_pattern_map(&image->stage->repos, &stage->repos, image->in.repository, &name,
                               NULL) == OK &&
        access_view_may(image->in.access, ACTION_PULL, buffer_view(&name))) {
        add_releases(search, buffer_view(&name), stage);
    }
    buffer_release(&name);
}

struct fix_search *fix_search_open(const struct fix_search_image *image)
{
    struct fix_search *search = memory_alloc(sizeof *search);
    const struct stage *stage = image->stage;

    *search = (struct fix_search){.image = *image,
                                  .version = image_version_json(&image->in, &image->digest),
                                  .releases = json_array()};
    add_releases(search, image->in.repository, stage);
    for (size_t n = 0; stage != NULL && stage->from != NULL && n < STAGES_MAX; n++) {
        stage = stage->from;
        add_earlier_stage(search, stage);
    }
    return search;
}

void fix_search_close(struct fix_search *search)
{
    json_decref(search->version);
    json_decref(search->releases);
    free(search);
}

static bool is_withdrawn(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest)
{
    struct withdrawal withdrawal = withdrawal_find(txn, repository, digest);

    return withdrawal_is_in_force(&withdrawal);
}

json_t *fix_search_json(struct fix_search *search, const char *id,
                        const struct scan_witness *witness)
{
    struct image_scan scan = {.txn = search->image.in.txn,
                              .pipeline = search->image.pipeline,
                              .source = search->image.source,
                              .now_ms = search->image.now_ms};
    json_t *found = NULL;

    for (size_t i = 0; i < json_array_size(search->releases) && found == NULL; i++) {
        json_t *release = json_array_get(search->releases, i);
        struct digest digest;

        scan.repository = json_member_bytes(release, "repository");
        if (digest_parse(json_member_bytes(release, "digest"), &digest) == OK &&
            image_scan_lacks(&scan, &digest, id, witness) &&
            !is_withdrawn(scan.txn, scan.repository, &digest) &&
            !is_withdrawn(scan.txn, search->image.in.repository, &digest)) {
            found = release;
        }
    }
    search->cost += scan.cost;
    return found != NULL ? json_incref(found) : json_null();
}

size_t fix_search_cost(const struct fix_search *search)
{
    return search->cost;
}
