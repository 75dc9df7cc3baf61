#include "node/api/lists/tagged.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/image_walk.h"
#include "promotion/releases/change.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/releases.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/stamps.h"

/* Limits of the search for one list entry. */
constexpr unsigned ATTACHED_MAX = 1000; /* Newer tags to skip, all of attachments. */
constexpr unsigned LEASES_MAX = 50;
constexpr unsigned USERS_MAX = 200; /* Repositories that have the image. */

/* --- the newest ------------------------------------------------------------------------------- */

/* Empty: none. */
static struct bytes newest_tag(const struct tags_view *in)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct newest_place place;
    unsigned n = 0;

    NEWEST_TAG_FOR_EACH (place, in->txn, in->repository, &start) {
        if (!attachment_tag_is(place.name)) {
            return place.name;
        }
        if (++n == ATTACHED_MAX) {
            break;
        }
    }
    return BYTES_NONE;
}

bool newest_digest(struct catalog_txn *txn, struct bytes repository, struct digest *out)
{
    struct bytes tag = newest_tag(&(struct tags_view){txn, NULL, repository});
    struct tag_record record;

    if (tag.size == 0 || catalog_tag(txn, repository, tag, &record) != OK) {
        return false;
    }
    *out = record.digest;
    return true;
}

/* The schema NewestTag, or NULL if the tag does not exist. releases may be NULL. */
static json_t *tag_summary_json(const struct tags_view *in, struct releases *releases,
                                struct bytes tag)
{
    const struct stage *stage = releases != NULL ? releases->stage : NULL;
    struct tag_record record, named;
    json_t *version, *channels;
    bool has_version_tag;

    if (tag.size == 0 || catalog_tag(in->txn, in->repository, tag, &record) != OK) {
        return NULL;
    }
    version = image_version_json(in, &record.digest);
    has_version_tag = json_is_string(version) &&
                      catalog_tag(in->txn, in->repository, json_bytes(version), &named) == OK &&
                      digest_equal(&named.digest, &record.digest);
    /* Where people push, most channels are branches that are long forgotten. */
    channels = stage != NULL && stage->is_promotion_only
                   ? repository_channels_json(in, releases)
                   : image_channels_json(in, stage, &record.digest);
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:b, s:o, s:s*}", "tag", json_of_text(tag), "digest",
        json_of_digest(&record.digest), "since", stamp_json(in->txn, record.time_ms), "by",
        json_of_text(record.actor), "version", version, "has_version_tag", (int)has_version_tag,
        "channels", channels, "state",
        releases != NULL ? release_state_name(releases_state_of(releases, &record.digest)) : NULL);
}

static void add_releases(const struct tags_view *in, const struct stage *stage, struct bytes newest,
                         json_t *object, struct release_image *leader_out)
{
    const struct release *leader;
    struct releases releases;
    struct tag_record record;

    releases_open(in->txn, stage, in->repository, &ENVIRONMENT_NOW, &releases);
    leader = release_list_leader(&releases.list);
    json_object_set_new(object, "newest", tag_summary_json(in, &releases, newest));
    if (leader != NULL && catalog_tag(in->txn, in->repository, newest, &record) == OK &&
        !digest_equal(&leader->digest, &record.digest)) {
        json_object_set_new(
            object, "current",
            tag_summary_json(in, &releases, release_tag_of(&releases, &leader->digest)));
    }
    json_object_set_new(object, "current_releases", json_integer((json_int_t)releases.list.n));
    json_object_set_new(object, "is_incomplete", json_boolean(releases.list.is_incomplete));
    if (leader_out != NULL) {
        *leader_out = release_image_of_leader(&releases);
    }
    releases_close(&releases);
}

void repository_summary_add(const struct tags_view *in, const struct stage *stage, json_t *object,
                            struct release_image *leader)
{
    struct bytes newest = newest_tag(in);

    if (newest.size == 0) {
        json_object_set_new(object, "newest", json_null());
    } else if (stage == NULL) {
        json_object_set_new(object, "newest", tag_summary_json(in, NULL, newest));
    } else {
        add_releases(in, stage, newest, object, leader);
    }
}

/* --- other uses of an image ------------------------------------------------------------------- */

void image_holders_add(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest, uint64_t now_ms, json_t *list)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, txn, repository, digest, now_ms) {
        if (json_array_size(list) >= LEASES_MAX) {
            break;
        }
        if (!lease_is_reserved(lease.holder)) {
            json_array_append_new(list, json_of_text(lease.holder));
        }
    }
}

/* --- what an image is ------------------------------------------------------------------------- */

struct measured {
    uint64_t bytes;
    json_t *platforms;
};

static void measure(void *data, const struct image_manifest *manifest)
{
    struct measured *measured = data;

    measured->bytes += manifest->bytes;
    if (manifest->platform[0] != '\0' && !manifest->is_index && !image_is_attestation(manifest)) {
        json_array_append_new(measured->platforms,
                              json_of_text(bytes_of_string(manifest->platform)));
    }
}

void image_measures_add(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, json_t *object)
{
    struct measured measured = {.platforms = json_array()};
    bool is_whole = image_walk(txn, repository, digest, measure, &measured);
    struct bytes type = artifact_kind(txn, repository, digest);

    if (!is_whole && walk_budget_is_spent(txn)) {
        json_array_clear(measured.platforms); /* A part of them would mislead. */
    }
    json_object_set_new(object, "type", json_of_text_or_null(type));
    json_object_set_new(object, "kind", json_string(artifact_kind_name(txn, repository, digest)));
    json_object_set_new(object, "bytes",
                        is_whole ? json_integer((json_int_t)measured.bytes) : json_null());
    json_object_set_new(object, "platforms", measured.platforms);
}

static json_t *own_description(const struct manifest_record *manifest, size_t read_max)
{
    struct bytes text = manifest->annotations;
    json_t *notes = text.size <= read_max ? json_loadb((const char *)text.data, text.size, 0, NULL)
                                          : NULL;
    json_t *description = json_object_get(notes, "org.opencontainers.image.description");

    description = json_bytes(description).size > 0 ? json_incref(description) : NULL;
    json_decref(notes);
    return description;
}

json_t *image_description(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, size_t read_max)
{
    struct manifest_record manifest, part;
    struct reference first;
    json_t *description;

    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return NULL;
    }
    description = own_description(&manifest, read_max);
    /* By default, BuildKit annotates the platforms' images and not their index. */
    REFERENCE_FOR_EACH (first, &manifest) {
        if (description == NULL && first.kind == REFERENCE_MANIFEST &&
            catalog_manifest(txn, repository, &first.digest, &part) == OK) {
            description = own_description(&part, read_max);
        }
        break;
    }
    return description;
}

/* --- the same image elsewhere ----------------------------------------------------------------- */

/* Append the manifest's tags in the repository, except one (empty: none), up to max in all. */
static void add_other_tags(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, struct bytes except, size_t max,
                           json_t *list)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (!bytes_equal(tag, except) && !attachment_tag_is(tag)) {
            json_array_append_new(
                list, json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(repository), BYTES_ARG(tag)));
        }
        if (json_array_size(list) >= max) {
            return;
        }
    }
}

json_t *also_in_json(const struct exchange *exchange, struct catalog_txn *txn,
                     struct bytes repository, struct bytes tag, const struct digest *digest,
                     size_t max)
{
    json_t *list = json_array();
    struct bytes user;
    unsigned n = 0;

    CONTENT_USER_FOR_EACH (user, txn, digest) {
        if (exchange_may_in(exchange, txn, ACTION_PULL, user)) {
            add_other_tags(txn, user, digest, bytes_equal(user, repository) ? tag : BYTES_NONE, max,
                           list);
        }
        if (++n == USERS_MAX || json_array_size(list) >= max) {
            break;
        }
    }
    return list;
}
