#include "promotion/releases/release_tags.h"

#include "base/assert.h"
#include "base/text/version.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/replay.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"

constexpr unsigned OWN_TAGS_MAX = 1000; /* The most tags that are read for one image. */

struct bytes release_tag_of(const struct releases *releases, const struct digest *digest)
{
    struct bytes name = releases_name_of(releases, digest, NULL, 0);
    struct bytes tag, last = BYTES_NONE;
    struct tag_record record;
    uint64_t last_ms = 0;
    unsigned n = 0;

    TAG_OF_FOR_EACH (tag, releases->txn, releases->repository, digest) {
        if (bytes_equal(tag, name)) {
            return tag;
        }
        if (!attachment_tag_is(tag) &&
            catalog_tag(releases->txn, releases->repository, tag, &record) == OK &&
            record.time_ms > last_ms) {
            last = tag;
            last_ms = record.time_ms;
        }
        if (++n == OWN_TAGS_MAX) {
            break;
        }
    }
    return last;
}

bool release_is_current(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        const struct digest *digest)
{
    struct releases releases;
    bool is_current;

    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &releases);
    is_current = release_list_find(&releases.list, digest) != NULL;
    releases_close(&releases);
    return is_current;
}

size_t release_channels_of(struct catalog_txn *txn, const struct stage *stage,
                           struct bytes repository, const struct digest *digest, struct bytes *out,
                           size_t max)
{
    struct releases releases;
    size_t n = 0, n_read = 0;
    struct bytes tag;

    releases_open_empty(txn, stage, repository, &ENVIRONMENT_NOW, &releases);
    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (n == max || n_read++ == OWN_TAGS_MAX) {
            break;
        }
        if (!attachment_tag_is(tag) && releases_role_of(&releases, tag, digest) == TAG_CHANNEL) {
            out[n++] = tag;
        }
    }
    releases_close(&releases);
    return n;
}

bool releases_find_highest(struct releases *releases, struct digest *out)
{
    static const struct newest_place start = {0, {NULL, 0}};
    const struct release *leader = release_list_leader(&releases->list);
    struct bytes best = leader != NULL ? bytes_of_string(leader->version) : BYTES_NONE;
    struct newest_place tag;
    unsigned n = 0;

    PRE(releases->instant.is_now);
    *out = best.size > 0 ? leader->digest : (struct digest){};
    NEWEST_TAG_FOR_EACH (tag, releases->txn, releases->repository, &start) {
        struct tag_record record;
        struct version version;

        if (n++ == REPLAY_TAGS_MAX) {
            break;
        }
        if (version_parse(tag.name, &version) && version_is_release(&version) &&
            (best.size == 0 || release_version_is_higher(tag.name, best)) &&
            catalog_tag(releases->txn, releases->repository, tag.name, &record) == OK &&
            releases_role_of(releases, tag.name, &record.digest) == TAG_PLAIN &&
            releases_state_of(releases, &record.digest) != RELEASE_WITHDRAWN) {
            best = tag.name;
            *out = record.digest;
        }
    }
    return out->algorithm != 0;
}
