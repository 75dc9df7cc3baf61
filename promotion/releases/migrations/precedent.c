#include "promotion/releases/migrations/precedent.h"

#include "base/text/commit_id.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/change.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned SAME_COMMIT_MAX = 1000; /* The most images of one commit that are searched. */

struct comparison {
    struct releases target;
    const struct promotion_item *item;
    char version[TAG_MAX_SIZE + 1]; /* The one that the image would have. */
    bool is_known;                  /* The target has the image, or may have had it. */
    struct build_name name;
    struct build_history history; /* The name's, in the target. */
};

/* --- tags and versions ------------------------------------------------------------------------ */

/* The image that has the tag now; algorithm 0: none. */
static struct digest holder_of(const struct comparison *comparison, struct bytes tag)
{
    struct tag_record record;

    return catalog_tag(comparison->target.txn, comparison->target.repository, tag, &record) == OK
               ? record.digest
               : (struct digest){};
}

static bool has_ever_named(const struct comparison *comparison, struct bytes tag)
{
    const struct releases *target = &comparison->target;
    struct tag_interval interval;

    return comparison->is_known &&
           tag_last_named(target->txn, target->repository, tag, &comparison->item->root, &interval);
}

static struct bytes version_or_source(const struct comparison *comparison, struct bytes version,
                                      const struct digest *digest)
{
    return build_version_or_source(comparison->target.txn, comparison->target.stage,
                                   comparison->item, version, digest);
}

static struct bytes own_version(const struct comparison *comparison)
{
    return version_or_source(comparison, bytes_of_string(comparison->version),
                             &comparison->item->root);
}

static struct bytes version_of(const struct comparison *comparison, const struct digest *digest)
{
    return version_or_source(comparison, releases_version_of(&comparison->target, digest), digest);
}

static bool has_new_name(const struct comparison *comparison)
{
    return comparison->name.tag.size > 0 && comparison->history.arrival_ms == 0;
}

static struct build_name commit_of(const struct comparison *comparison, const struct digest *digest)
{
    return build_name_of_commit(!replays_below(comparison->target.txn, LEVEL_11)
                                    ? releases_commit_tag_of(&comparison->target, digest)
                                    : BYTES_NONE);
}

/* Is the other image later than the item's? Unless both have versions, the order is that in which
 * the source got their commit IDs. If neither has a version, that of the images comes last. */
static bool is_later(const struct comparison *comparison, const struct digest *other)
{
    struct bytes version = own_version(comparison), other_version = version_of(comparison, other);
    const struct promotion_item *item = comparison->item;
    struct catalog_txn *txn = comparison->target.txn;
    struct build_name name = comparison->name;
    struct manifest_record own, others;
    int order = 0;

    if (version.size > 0 && other_version.size > 0) {
        return release_version_is_higher(other_version, version);
    }
    if (name.tag.size == 0) {
        name = commit_of(comparison, &item->root);
    }
    if (build_commits_compare(txn, comparison->target.stage->from, item->source,
                              commit_of(comparison, other), name, &order) &&
        order != 0) {
        return order > 0;
    }
    /* The digest of a revert is old, although its commit is not. */
    if (version.size > 0 || other_version.size > 0 ||
        (has_new_name(comparison) && releases_arrival_ms(&comparison->target, &item->root) != 0)) {
        return false;
    }
    return catalog_manifest(txn, item->source, &item->root, &own) == OK &&
           catalog_manifest(txn, item->source, other, &others) == OK &&
           others.since_ms > own.since_ms;
}

/* The rule below LEVEL_11. If the image's version was deleted with its tags, the new one has to
 * exceed the leader's. */
static bool has_higher_version(const struct comparison *comparison)
{
    struct bytes version = bytes_of_string(comparison->version);
    struct bytes former = releases_version_of(&comparison->target, &comparison->item->root);
    const struct release *leader = release_list_leader(&comparison->target.list);

    if (item_tag(comparison->item, version) == NULL || has_ever_named(comparison, version)) {
        return false;
    }
    return former.size > 0
               ? release_version_is_higher(version, former)
               : leader == NULL || leader->version[0] == '\0' ||
                     release_version_is_higher(version, bytes_of_string(leader->version));
}

/* A build with a version often has its commit ID as a second tag. */
static bool is_second_tag(const struct comparison *comparison)
{
    const struct promotion_item *item = comparison->item;

    return own_version(comparison).size > 0 &&
           build_name_arrival_ms(comparison->target.txn, item->source, comparison->name) <=
               releases_arrival_ms(&comparison->target, &item->root);
}

/* For an image that has left: is it a new release all the same? Another spelling of its version
 * does not make it one, and neither does a commit from before the leader's. */
static bool is_renewed(const struct comparison *comparison)
{
    const struct release *leader = release_list_leader(&comparison->target.list);
    int order;

    if (comparison->name.tag.size == 0) {
        return has_higher_version(comparison);
    }
    if (!has_new_name(comparison)) {
        return false;
    }
    if (comparison->name.commit.size > 0) {
        return !is_second_tag(comparison) &&
               (leader == NULL || !is_later(comparison, &leader->digest));
    }
    return !release_version_compare(
               comparison->name.tag,
               releases_version_of(&comparison->target, &comparison->item->root), &order) ||
           order != 0;
}

/* --- the findings ----------------------------------------------------------------------------- */

/* Returns true, so that searches can be chained. other may be NULL. */
static bool found(const struct comparison *comparison, enum objection_kind kind,
                  const struct digest *other, struct objection *out)
{
    out->kind = kind;
    if (other != NULL && other->algorithm != 0 && !digest_equal(other, &comparison->item->root)) {
        struct release_image image = release_image_of(&comparison->target, other);

        if (image.name[0] == '\0') {
            tag_copy(image.name, version_of(comparison, other));
        }
        release_image_name(&image, out->other);
    }
    return true;
}

static bool find_withdrawal(const struct comparison *comparison, const struct digest *digest,
                            struct objection *out)
{
    const struct withdrawal withdrawal =
        withdrawal_find(comparison->target.txn, comparison->item->target, digest);

    if (!withdrawal_is_in_force(&withdrawal)) {
        return false;
    }
    memcpy(out->promotion, withdrawal.promotion, sizeof out->promotion);
    out->is_withdrawn_by_name = withdrawal.state == WITHDRAWAL_BY_NAME;
    out->earlier = *digest;
    return found(comparison, OBJECTION_WITHDRAWN, NULL, out);
}

/* A release that only a channel keeps current would take the place of its successor again. */
static bool find_replacement(const struct comparison *comparison, struct objection *out)
{
    const struct releases *target = &comparison->target;
    const struct promotion_item *item = comparison->item;
    const struct release *own = release_list_find(&target->list, &item->root);
    const struct release *leader = release_list_leader(&target->list);
    bool sets_tag = false, had_tag = false;

    if (!target->stage->is_promotion_only || item->n_tags == 0) {
        return false;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        const struct digest holder = holder_of(comparison, item->tags[i].name);

        sets_tag |= !digest_equal(&holder, &item->root);
        had_tag = had_tag || has_ever_named(comparison, item->tags[i].name);
    }
    if (own != NULL ? !own->has_successor || sets_tag
                    : !had_tag && (releases_arrival_ms(target, &item->root) == 0 ||
                                   !(image_has_tag(target->txn, item->target, &item->root) ||
                                     stage_ever_had(target->txn, item)))) {
        return false;
    }
    return found(comparison, OBJECTION_REPLACED, leader != NULL ? &leader->digest : NULL, out);
}

/* Many teams promote a revert first, and move their channel in a second step. That step must name
 * the revert too, or it looks like the old job that once set the channel. */
static bool is_named_since(const struct comparison *comparison, struct bytes tag)
{
    const struct releases *target = &comparison->target;
    struct tag_interval left;

    return comparison->history.current.algorithm != 0 &&
           tag_last_named(target->txn, target->repository, tag, &comparison->item->root, &left) &&
           comparison->history.arrival_ms > left.to_ms;
}

static bool find_returning_tag(const struct comparison *comparison, struct objection *out)
{
    for (size_t i = 0; i < comparison->item->n_tags; i++) {
        struct bytes tag = comparison->item->tags[i].name;
        const struct digest holder = holder_of(comparison, tag);

        if (!digest_equal(&holder, &comparison->item->root) && has_ever_named(comparison, tag) &&
            !is_named_since(comparison, tag)) {
            tag_copy(out->tag, tag);
            return found(comparison, OBJECTION_RETURNS_TAG, &holder, out);
        }
    }
    return false;
}

/* The stage has had the name, and no longer has it on a current release. */
static bool find_left_name(const struct comparison *comparison, struct objection *out)
{
    const struct releases *target = &comparison->target;
    const struct release *leader = release_list_leader(&target->list);
    const struct tag_interval *last = &comparison->history.last;

    if (comparison->history.arrival_ms == 0 || comparison->history.current.algorithm != 0) {
        return false;
    }
    if (find_withdrawal(comparison, &last->digest, out)) {
        return true;
    }
    if (!target->stage->is_promotion_only) {
        return false;
    }
    out->earlier = last->digest;
    out->is_image_current = release_list_find(&target->list, &last->digest) != NULL;
    /* The rollback of a new name for a current image withdraws no image. */
    if (kept_tag_undone_ms(target->txn, target->repository, last->tag, &last->digest) != 0) {
        return found(comparison, OBJECTION_WITHDRAWN, NULL, out);
    }
    return found(comparison, OBJECTION_REPLACED, leader != NULL ? &leader->digest : NULL, out);
}

/* The same for an image without a name: it gets the version or the date of an earlier release. */
static bool find_rebuilt(struct comparison *comparison, struct objection *out)
{
    struct releases *target = &comparison->target;
    const struct promotion_item *item = comparison->item;
    const struct release *leader = release_list_leader(&target->list);
    struct tag_interval last;

    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;

        if (comparison->version[0] != '\0' ? !bytes_equal_string(tag, comparison->version)
                                           : !tag_is_exact(tag)) {
            continue;
        }
        INTERVAL_FOR_EACH_BACK (last, target->txn, target->repository, tag, 1) {
            out->earlier = last.digest;
            if (!digest_equal(&last.digest, &item->root) &&
                (find_withdrawal(comparison, &last.digest, out) ||
                 (leader != NULL && releases_state_of(target, &last.digest) == RELEASE_REPLACED &&
                  found(comparison, OBJECTION_REPLACED, &leader->digest, out)))) {
                return true;
            }
        }
    }
    return false;
}

/* A tag on a withdrawn release may move anywhere, or a mistyped version would keep it for good. */
static bool keeps_tag(struct comparison *comparison, const struct digest *holder)
{
    return holder->algorithm != 0 && !digest_equal(holder, &comparison->item->root) &&
           is_later(comparison, holder) &&
           releases_state_of(&comparison->target, holder) != RELEASE_WITHDRAWN;
}

static bool find_lowered_tag(struct comparison *comparison, struct objection *out)
{
    for (size_t i = 0; i < comparison->item->n_tags; i++) {
        struct bytes tag = comparison->item->tags[i].name;
        const struct digest holder = holder_of(comparison, tag);

        if (keeps_tag(comparison, &holder)) {
            tag_copy(out->tag, tag);
            return found(comparison, OBJECTION_LOWERS_TAG, &holder, out);
        }
    }
    return false;
}

static bool has_commit(struct catalog_txn *txn, const struct digest *digest, struct bytes commit)
{
    struct bytes own;

    return catalog_commit_of(txn, digest, &own) == OK && commit_ids_match(own, commit);
}

/* A job may give the commit that was rolled back a new version. This only warns, because images
 * inherit labels from their base. If the leader has the same commit, that is what happened. */
static bool find_withdrawn_commit(const struct comparison *comparison, struct objection *out)
{
    const struct release *leader = release_list_leader(&comparison->target.list);
    struct catalog_txn *txn = comparison->target.txn;
    struct bytes commit, other;
    struct digest image;
    size_t n = 0;

    if (!has_new_name(comparison) ||
        catalog_commit_of(txn, &comparison->item->root, &commit) != OK ||
        (leader != NULL && has_commit(txn, &leader->digest, commit))) {
        return false;
    }
    COMMIT_FOR_EACH (other, image, txn, bytes_slice(commit, 0, COMMIT_SIZE_MIN)) {
        if (commit_ids_match(other, commit) && find_withdrawal(comparison, &image, out)) {
            out->is_renewed = true;
            tag_copy(out->other, releases_name_of(&comparison->target, &image, NULL, 0));
            return true;
        }
        if (++n == SAME_COMMIT_MAX) {
            break;
        }
    }
    return false;
}

static bool find_rejection(const struct comparison *comparison, struct objection *out)
{
    struct promotion rejected;

    if (!releases_load_rejection(&comparison->target, &comparison->item->root, &rejected)) {
        return false;
    }
    snprintf(out->promotion, sizeof out->promotion, BYTES_FMT, BYTES_ARG(rejected.id));
    promotion_destroy(&rejected);
    return found(comparison, OBJECTION_REJECTED, NULL, out);
}

static bool find_later_leader(const struct comparison *comparison, struct objection *out)
{
    const struct release_list *list = &comparison->target.list;
    const struct release *leader = release_list_leader(list);

    return leader != NULL && comparison->item->n_tags > 0 &&
           release_list_find(list, &comparison->item->root) == NULL &&
           is_later(comparison, &leader->digest) &&
           found(comparison, OBJECTION_OLDER, &leader->digest, out);
}

static void name_image(const struct comparison *comparison, char out[TAG_MAX_SIZE + 1])
{
    const struct promotion_item *item = comparison->item;
    struct release_image image = {.digest = item->root};
    struct bytes version = own_version(comparison), tags[PROMOTION_TAGS_MAX];

    for (size_t i = 0; i < item->n_tags; i++) {
        tags[i] = item->tags[i].name;
    }
    tag_copy(image.name, version.size > 0 ? version
                                          : releases_name_of(&comparison->target, &item->root, tags,
                                                             item->n_tags));
    release_image_name(&image, out);
}

static void compare(struct comparison *comparison, struct objection *out)
{
    bool has_left = find_withdrawal(comparison, &comparison->item->root, out) ||
                    find_replacement(comparison, out) || find_returning_tag(comparison, out);
    struct objection other = {.kind = OBJECTION_NONE};
    bool is_named = comparison->name.tag.size > 0;

    out->earlier = comparison->item->root;
    out->is_renewed = has_left && is_renewed(comparison);
    if (objection_goes_back(out)) {
        return;
    }
    if ((is_named ? find_left_name(comparison, &other) : find_rebuilt(comparison, &other)) ||
        find_lowered_tag(comparison, &other)) {
        *out = other;
    } else if (!has_left) {
        (void)(find_withdrawn_commit(comparison, out) || find_rejection(comparison, out) ||
               find_later_leader(comparison, out));
    }
}

static void comparison_open(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, struct comparison *out)
{
    out->item = item;
    (stage->is_promotion_only ? releases_open : releases_open_empty)(
        txn, stage, item->target, &ENVIRONMENT_NOW, &out->target);
    releases_version_after(txn, stage, item, out->version);
    /* Only a guarantee is worth searching the history for an image that was deleted since. */
    out->is_known = stage_is_forward_only(txn, stage) ||
                    releases_arrival_ms(&out->target, &item->root) != 0;
    out->name = build_name_of(txn, stage, item);
    out->history = build_name_history(&out->target, out->name);
}

void precedent_find(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion_item *item, struct objection *out)
{
    struct comparison comparison UNCLEARED;

    *out = (struct objection){.kind = OBJECTION_NONE};
    comparison_open(txn, stage, item, &comparison);
    compare(&comparison, out);
    out->renewal = comparison.name.tag.size == 0     ? RENEWAL_NAME
                   : comparison.name.commit.size > 0 ? RENEWAL_COMMIT
                                                     : RENEWAL_VERSION;
    if (out->kind != OBJECTION_NONE) {
        name_image(&comparison, out->name);
    }
    releases_close(&comparison.target);
}

bool precedent_lowers_version(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion_item *item, struct bytes tag)
{
    struct comparison comparison UNCLEARED;
    struct digest holder;
    bool lowers;

    comparison_open(txn, stage, item, &comparison);
    holder = holder_of(&comparison, tag);
    lowers = own_version(&comparison).size > 0 && keeps_tag(&comparison, &holder);
    releases_close(&comparison.target);
    return lowers;
}
