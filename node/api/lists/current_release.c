#include "node/api/lists/current_release.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/version.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"

/* Limits for one repository. */
#define TAGS_MAX     1000u
#define OWN_TAGS_MAX 32u   /* Of one image. */
#define MOVES_MAX    64u   /* Of one tag. */
#define LOOKUPS_MAX  2000u /* Histories of tags, in the search for rollbacks. */
#define YEAR_MIN     1970u

struct search {
    struct catalog_txn *txn;
    struct bytes repository;
    struct newest_place *tags; /* Newest first, without those of attachments. */
    size_t n;
    unsigned n_lookups;
};

/* --- versions --------------------------------------------------------------------------------- */

/* Builds of a branch or a commit have no place among the releases. */
static bool read_version(struct bytes tag, struct version *out)
{
    return version_parse(tag, out) && out->maturity != VERSION_SNAPSHOT;
}

/* Unlike version_compare_series(), this compares 1.5 with 1.4.3. Build numbers, calendar versions
 * and variants remain apart. */
static bool are_comparable(const struct version *a, const struct version *b)
{
    return bytes_equal(a->variant, b->variant) && (a->n == 1) == (b->n == 1) &&
           (a->n == 1 || (a->parts[0] >= YEAR_MIN) == (b->parts[0] >= YEAR_MIN));
}

bool tag_is_higher(struct bytes tag, struct bytes other)
{
    struct version a, b;

    return version_parse(tag, &a) && version_parse(other, &b) && are_comparable(&a, &b) &&
           version_compare(&a, &b) > 0;
}

/* The most precise version among the tags of an image. False: it has none. */
static bool find_own_version(const struct search *search, const struct tagged_image *image,
                             struct version *out)
{
    struct version version;
    struct bytes tag;
    unsigned n = 0;

    if (read_version(image->tag, out) && out->n >= 3 && version_is_release(out)) {
        return true;
    }
    out->n = 0;
    TAG_OF_FOR_EACH (tag, search->txn, search->repository, &image->digest) {
        if (read_version(tag, &version) &&
            (version.n != out->n ? version.n > out->n : version_compare(&version, out) > 0)) {
            *out = version;
        }
        if (++n == OWN_TAGS_MAX) {
            break;
        }
    }
    return out->n > 0;
}

static bool read_image(const struct search *search, size_t place, struct tagged_image *out)
{
    struct tag_record record;

    if (catalog_tag(search->txn, search->repository, search->tags[place].name, &record) != OK) {
        return false;
    }
    *out = (struct tagged_image){search->tags[place].name, record.digest};
    return true;
}

/* --- rollbacks -------------------------------------------------------------------------------- */

enum fate { FATE_NONE, FATE_IN_USE, FATE_ROLLED_BACK };

static bool is_rollback(struct catalog_txn *txn, struct bytes id)
{
    struct promotion promotion;
    bool is_one;

    if (id.size == 0 || promotion_load(txn, id, &promotion) != OK) {
        return false;
    }
    is_one = promotion_is(&promotion, KIND_ROLLBACK);
    promotion_release(&promotion);
    return is_one;
}

/* A rollback also undoes all images that the tag had since it last pointed to the restored one. */
static bool was_undone(const struct search *search, struct bytes tag, const struct digest *image)
{
    struct digest later = {0}, restored = {0};
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, search->txn, search->repository, tag, MOVES_MAX) {
        if (digest_equal(&interval.digest, &restored)) {
            restored = (struct digest){0};
        } else if (restored.algorithm == 0 && is_rollback(search->txn, interval.to_promotion)) {
            restored = later;
        }
        if (digest_equal(&interval.digest, image)) {
            break;
        }
        later = interval.digest;
    }
    return restored.algorithm != 0;
}

/* Most tags never had the image, so this looks for it before any promotion is loaded. */
static enum fate fate_in(const struct search *search, struct bytes tag, const struct digest *image)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, search->txn, search->repository, tag, MOVES_MAX) {
        if (digest_equal(&interval.digest, image)) {
            return interval.to_index == 0           ? FATE_IN_USE
                   : was_undone(search, tag, image) ? FATE_ROLLED_BACK
                                                    : FATE_NONE;
        }
    }
    return FATE_NONE;
}

/* A rollback keeps the version tag and moves channels, which are then newer than that tag. */
static bool is_rolled_back(struct search *search, size_t place, const struct digest *image)
{
    bool is_undone = false;

    for (size_t i = 0; i < place && search->n_lookups < LOOKUPS_MAX; i++) {
        struct version version;
        enum fate fate;

        if (version_parse(search->tags[i].name, &version) && version.n >= 3) {
            continue;
        }
        search->n_lookups++;
        fate = fate_in(search, search->tags[i].name, image);
        if (fate == FATE_IN_USE) {
            return false;
        }
        is_undone = is_undone || fate == FATE_ROLLED_BACK;
    }
    return is_undone;
}

/* --- the choice ------------------------------------------------------------------------------- */

/* Raise *best and *image to the highest version. Returns the place of its tag, or 0 if they remain.
 * *has_pre_release: a higher pre-release may have been passed over. */
static size_t find_highest(struct search *search, struct version *best, struct tagged_image *image,
                           bool *has_pre_release)
{
    bool has_release = version_is_release(best);
    size_t place = 0;

    for (size_t i = 1; i < search->n; i++) {
        struct tagged_image candidate;
        struct version version;

        if (!read_version(search->tags[i].name, &version) || !are_comparable(&version, best)) {
            continue;
        }
        has_release = has_release || version_is_release(&version);
        if (version_compare(&version, best) <= 0) {
            continue;
        }
        if (has_release && !version_is_release(&version)) {
            *has_pre_release = true;
        } else if (read_image(search, i, &candidate) &&
                   !is_rolled_back(search, i, &candidate.digest)) {
            *best = version;
            *image = candidate;
            place = i;
        }
    }
    return place;
}

static bool has_line(const struct current_release *release, const struct version *version)
{
    for (size_t i = 0; i < release->n_others; i++) {
        struct version other;

        if (version_parse(release->others[i].tag, &other) && other.parts[0] == version->parts[0] &&
            other.parts[1] == version->parts[1]) {
            return true;
        }
    }
    return false;
}

/* best and place: the version of release->highest, and the place of its tag. */
static void find_others(struct search *search, const struct version *best, size_t place,
                        struct current_release *release)
{
    for (size_t i = 0; i < search->n && release->n_others < OTHER_RELEASES_MAX; i++) {
        struct tagged_image *other = &release->others[release->n_others];
        struct version version;

        if (read_version(search->tags[i].name, &version) && are_comparable(&version, best) &&
            (version_is_release(&version) ? i < place : version_compare(&version, best) > 0) &&
            !has_line(release, &version) && read_image(search, i, other) &&
            !digest_equal(&other->digest, &release->highest.digest) &&
            !is_rolled_back(search, i, &other->digest)) {
            release->n_others++;
        }
    }
}

/* Start with the most recent version tag. False: there is none. */
static bool find_any_version(const struct search *search, struct version *version,
                             struct tagged_image *image)
{
    for (size_t i = 1; i < search->n; i++) {
        if (read_version(search->tags[i].name, version)) {
            return read_image(search, i, image);
        }
    }
    return false;
}

bool current_release_find(struct catalog_txn *txn, struct bytes repository,
                          struct current_release *out)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct newest_place tags[TAGS_MAX], tag;
    struct search search = {txn, repository, tags};
    bool has_version, has_pre_release = false;
    struct version best;
    size_t n_read = 0;

    *out = (struct current_release){.n_others = 0};
    NEWEST_TAG_FOR_EACH (tag, txn, repository, &start) {
        if (!attachment_tag_is(tag.name)) {
            tags[search.n++] = tag;
        }
        if (++n_read == TAGS_MAX) {
            break;
        }
    }
    if (search.n == 0 || !read_image(&search, 0, &out->newest)) {
        return false;
    }
    out->highest = out->newest;
    has_version = search.n > 1 && find_own_version(&search, &out->newest, &best);
    if (has_version || find_any_version(&search, &best, &out->highest)) {
        size_t place = find_highest(&search, &best, &out->highest, &has_pre_release);

        if (has_version && (place > 0 || has_pre_release)) {
            find_others(&search, &best, place, out);
        }
    }
    out->current = has_version ? out->highest : out->newest;
    return true;
}
