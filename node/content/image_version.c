#include "node/content/image_version.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"

/* Limits for one entry of a list. */
#define TAGS_MAX  32u /* Tags of one image. */
#define USERS_MAX 16u /* Repositories that have the image. */

/* What speaks for a tag as the version; a later one outweighs all before it. */
enum {
    HAS_DIGIT = 1,
    IS_VERSION = 2,
    NEVER_MOVED = 4,
    IS_FULL_VERSION = 8, /* Three numbers or more; shorter ones often move. */
};

/* 0: a channel. */
static unsigned rank_of(const struct version_choice *choice, struct bytes tag)
{
    struct version version;
    unsigned rank = HAS_DIGIT;

    if (tag_first_digit(tag) == tag.size || attachment_tag_is(tag)) {
        return 0;
    }
    rank |= tag_has_moved(choice->in.txn, choice->in.repository, tag, choice->digest) ? 0
                                                                                      : NEVER_MOVED;
    if (version_parse(tag, &version)) {
        rank |= version.n >= 3 ? IS_FULL_VERSION : IS_VERSION;
    }
    return rank;
}

/* 1.4.2 says more than 1.4.2-rc.1, and 1.4 more than 1. */
static bool says_more(struct bytes tag, struct bytes other)
{
    struct version a, b;

    return version_parse(tag, &a) && version_parse(other, &b) &&
           (a.n != b.n ? a.n > b.n : version_compare(&a, &b) > 0);
}

void version_choice_add(struct version_choice *choice, struct bytes tag)
{
    unsigned rank = rank_of(choice, tag);

    if (rank > choice->rank || (rank == choice->rank && says_more(tag, choice->best))) {
        choice->best = tag;
        choice->rank = rank;
    }
}

/* Consider the image's tags that the choice's repository had by until_ms. */
static void add_earlier_tags(struct version_choice *choice, uint64_t until_ms)
{
    const struct tags_view *in = &choice->in;
    struct tag_record record;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, in->txn, in->repository, choice->digest) {
        if (catalog_tag(in->txn, in->repository, tag, &record) == OK &&
            record.time_ms <= until_ms) {
            version_choice_add(choice, tag);
        }
        if (++choice->n >= TAGS_MAX) {
            break;
        }
    }
}

/* The version in the other stages when the image came here: who may push to dev must not rename
 * what is in prod afterwards. */
static struct bytes version_elsewhere(const struct tags_view *in, const struct digest *digest)
{
    struct version_choice choice = {.in = *in, .digest = digest};
    struct manifest_record manifest;
    struct write_rule rule, other;
    struct bytes repository;
    unsigned n = 0;

    catalog_write_rule(in->txn, in->repository, &rule);
    if (in->access == NULL || rule.mode != WRITE_PROMOTION_ONLY ||
        catalog_manifest(in->txn, in->repository, digest, &manifest) != OK) {
        return BYTES_NONE;
    }
    CONTENT_USER_FOR_EACH (repository, in->txn, digest) {
        catalog_write_rule(in->txn, repository, &other);
        if (bytes_equal(other.pipeline, rule.pipeline) &&
            access_view_may(in->access, ACTION_PULL, repository)) {
            choice.in.repository = repository;
            add_earlier_tags(&choice, manifest.since_ms);
        }
        if (++n == USERS_MAX) {
            break;
        }
    }
    return choice.best;
}

json_t *version_choice_json(struct version_choice *choice)
{
    struct bytes best, tag;

    if (choice->digest->algorithm == 0) {
        return json_null();
    }
    TAG_OF_FOR_EACH (tag, choice->in.txn, choice->in.repository, choice->digest) {
        version_choice_add(choice, tag);
        if (++choice->n >= TAGS_MAX) {
            break;
        }
    }
    best = choice->rank > 0 ? choice->best : version_elsewhere(&choice->in, choice->digest);
    return json_of_text_or_null(best);
}

json_t *image_version_json(const struct tags_view *in, const struct digest *digest)
{
    struct version_choice choice = {.in = *in, .digest = digest};

    return version_choice_json(&choice);
}
