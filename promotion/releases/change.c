#include "promotion/releases/change.h"

#include "promotion/record/promotion.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/list_changes.h"
#include "store/catalog/content/manifests.h"

constexpr unsigned SHORT_DIGEST_SIZE = 19; /* "sha256:" and twelve digits. */

const char *release_change_name(enum release_change change)
{
    static const char *const names[] = {[CHANGE_NONE] = "none",
                                        [CHANGE_NEW] = "new",
                                        [CHANGE_UPGRADE] = "upgrade",
                                        [CHANGE_DOWNGRADE] = "downgrade",
                                        [CHANGE_REBUILT] = "rebuilt",
                                        [CHANGE_DIFFERENT] = "different",
                                        [CHANGE_ONLY_IN_TARGET] = "only_in_target"};

    return names[change];
}

/* --- two images ------------------------------------------------------------------------------- */

struct release_image release_image_of(const struct releases *releases, const struct digest *digest)
{
    struct release_image image = {.entered_ms = 0};
    const struct release *release;

    if (digest == NULL) {
        return image;
    }
    release = release_list_find(&releases->list, digest);
    image.digest = *digest;
    image.entered_ms = release != NULL ? release->entered_ms : 0;
    tag_copy(image.name, releases_name_of(releases, digest, NULL, 0));
    return image;
}

void release_image_name(const struct release_image *image, char out[TAG_MAX_SIZE + 1])
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&image->digest, digest);
    tag_copy(out, image->name[0] != '\0'
                      ? bytes_of_string(image->name)
                      : bytes_slice(bytes_of_string(digest), 0, SHORT_DIGEST_SIZE));
}

struct release_image release_image_of_leader(const struct releases *releases)
{
    const struct release *leader = release_list_leader(&releases->list);

    return release_image_of(releases, leader != NULL ? &leader->digest : NULL);
}

static int order_of_commits(struct catalog_txn *txn, const struct stage *from, struct bytes source,
                            const struct release_image *before, const struct release_image *after)
{
    struct bytes old = bytes_of_string(before->name), new = bytes_of_string(after->name);
    uint64_t old_ms, new_ms;
    struct ledger ledger;

    if (tag_commit_id(old).size == 0 || tag_commit_id(new).size == 0) {
        return 0;
    }
    ledger_open_stored(txn, from, source, 0, &ledger);
    old_ms = identity_arrival_ms(&ledger, old);
    new_ms = identity_arrival_ms(&ledger, new);
    ledger_close(&ledger);
    return old_ms != 0 && new_ms != 0 ? (new_ms > old_ms) - (new_ms < old_ms) : 0;
}

/* Positive if `after` came later, and 0 if the source does not have both. */
static int order_of_arrival(struct catalog_txn *txn, const struct stage *from, struct bytes source,
                            const struct release_image *before, const struct release_image *after)
{
    struct manifest_record old, new;
    uint64_t new_ms;
    int order = from != NULL ? order_of_commits(txn, from, source, before, after) : 0;

    if (order != 0) {
        return order;
    }
    if (catalog_manifest(txn, source, &before->digest, &old) != OK ||
        catalog_manifest(txn, source, &after->digest, &new) != OK) {
        return 0;
    }
    /* A revert lets an earlier image enter again. */
    new_ms = after->entered_ms > new.since_ms ? after->entered_ms : new.since_ms;
    return (new_ms > old.since_ms) - (new_ms < old.since_ms);
}

enum release_change release_change_of(struct catalog_txn *txn, const struct stage *from,
                                      struct bytes source, const struct release_image *before,
                                      const struct release_image *after)
{
    struct bytes old = bytes_of_string(before->name), new = bytes_of_string(after->name);
    int order = 0;

    if (before->digest.algorithm == 0 || after->digest.algorithm == 0) {
        return before->digest.algorithm == 0 ? CHANGE_NEW : CHANGE_ONLY_IN_TARGET;
    }
    if (digest_equal(&before->digest, &after->digest)) {
        return release_version_is_higher(new, old) ? CHANGE_UPGRADE : CHANGE_NONE;
    }
    if (!release_version_compare(new, old, &order) || order == 0) {
        order = order_of_arrival(txn, from, source, before, after);
    }
    if (order >= 0 && new.size > 0 && bytes_equal(new, old)) {
        return CHANGE_REBUILT;
    }
    return order > 0 ? CHANGE_UPGRADE : order < 0 ? CHANGE_DOWNGRADE : CHANGE_DIFFERENT;
}

/* --- earlier arrivals-------------------------------------------------------------------------- */

uint64_t releases_arrival_ms(const struct releases *target, const struct digest *digest)
{
    const struct release *release = release_list_find(&target->list, digest);
    struct manifest_record manifest;

    if (release != NULL) {
        return release->entered_ms;
    }
    return catalog_manifest(target->txn, target->repository, digest, &manifest) == OK
               ? manifest.since_ms
               : 0;
}

bool releases_load_rejection(const struct releases *target, const struct digest *digest,
                             struct promotion *out)
{
    if (rejection_load(target->txn, target->repository, digest, out) != OK) {
        return false;
    }
    if (out->updated_ms > releases_arrival_ms(target, digest)) {
        return true;
    }
    promotion_destroy(out);
    return false;
}

/* --- promotions ------------------------------------------------------------------------------- */

bool releases_open_before(struct catalog_txn *txn, const struct stage *stage, struct bytes target,
                          const struct promotion *promotion, struct releases *out)
{
    struct environment_part part = {.stage = stage, .instant = ENVIRONMENT_NOW, .only = target};

    if (promotion->state == PROMOTION_COMMITTED) {
        part.instant = (struct environment_instant){.time_ms = promotion->committed_ms - 1};
    }
    releases_open(txn, stage, target, &part.instant, out);
    return part.instant.is_now || (stage != NULL && environment_check_kept(txn, &part, NULL) == OK);
}

uint64_t release_list_after(struct releases *target, const struct promotion *promotion,
                            struct release_list *out)
{
    const struct release_list before = target->list;
    uint64_t time_ms = promotion->state == PROMOTION_COMMITTED ? promotion->committed_ms
                                                               : UINT64_MAX;
    struct promotion planned = *promotion;
    struct list_change change;

    /* The ledger knows only the present. */
    if (promotion->state == PROMOTION_COMMITTED &&
        list_change_find(target->txn, target->repository,
                         &(struct environment_instant){.time_ms = time_ms}, &change)) {
        *out = before;
        if (change.time_ms == time_ms) {
            list_change_read(&change, out);
        }
        return time_ms;
    }
    if (planned.id.size == 0) { /* A dry run would be the latest request. */
        planned.created_ms = time_ms;
    }
    (void)releases_advance(target, &planned, time_ms);
    *out = target->list;
    target->list = before;
    return time_ms;
}

/* Keep the higher of two images, so that a downgrade of any tag or line shows. */
static void keep_higher(const struct releases *target, const struct digest *digest,
                        struct release_image *highest)
{
    struct release_image image = release_image_of(target, digest);

    if (highest->digest.algorithm == 0 ||
        release_version_is_higher(bytes_of_string(image.name), bytes_of_string(highest->name))) {
        *highest = image;
    }
}

/* The release that loses its place. A rollback may restore several variants, so one that can be
 * compared with the new release comes first. */
static struct release_image find_ended(const struct releases *target,
                                       const struct release_list *after,
                                       const struct digest *digest)
{
    const struct release *new = release_list_find(after, digest);
    struct release_image comparable = {.entered_ms = 0}, other = comparable;

    for (size_t i = 0; i < target->list.n && new != NULL; i++) {
        const struct release *old = &target->list.releases[i];
        const struct release *rest = release_list_find(after, &old->digest);
        int order;

        if (!old->has_successor && (rest == NULL || rest->has_successor)) {
            keep_higher(target, &old->digest,
                        release_version_compare(bytes_of_string(old->version),
                                                bytes_of_string(new->version), &order)
                            ? &comparable
                            : &other);
        }
    }
    return comparable.digest.algorithm != 0 ? comparable : other;
}

struct release_image release_replaced_by(struct releases *target, const struct promotion *promotion,
                                         const struct promotion_item *item)
{
    struct release_image image = {.entered_ms = 0};
    struct promotion_item own = *item;
    struct promotion alone = *promotion;
    const struct release *leader, *new;
    struct release_list after;

    if (promotion_is(promotion, KIND_SYNC)) {
        return release_image_of(target, &item->root);
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        const struct digest *left = &item->tags[i].expect;

        if (left->algorithm != 0 && !digest_equal(left, &item->root)) {
            keep_higher(target, left, &image);
        }
    }
    if (image.digest.algorithm != 0) {
        return image;
    }
    if (!promotion_is(promotion, KIND_ROLLBACK)) {
        alone.items = &own;
        alone.n_items = 1;
    }
    (void)release_list_after(target, &alone, &after);
    leader = release_list_leader(&after);
    image = find_ended(target, &after, &item->root);
    /* A higher version of the same set has replaced that one. */
    new = release_list_find(&after, &item->root);
    if (promotion->n_items > 1 && promotion_is_release(promotion) && new != NULL &&
        release_version_is_higher(bytes_of_string(image.name), bytes_of_string(new->version))) {
        image = (struct release_image){.entered_ms = 0};
    }
    if (image.digest.algorithm == 0 && release_list_find(&target->list, &item->root) != NULL) {
        image = release_image_of(target, &item->root);
    } else if (image.digest.algorithm == 0 &&
               (item->n_tags == 0 ||
                (leader != NULL && digest_equal(&leader->digest, &item->root)))) {
        image = release_image_of_leader(target);
    }
    return image;
}

struct release_image release_leading_after(struct releases *target,
                                           const struct promotion *promotion)
{
    const struct release *leader;
    struct release_list after;

    (void)release_list_after(target, promotion, &after);
    leader = release_list_leader(&after);
    return release_image_of(target, leader != NULL ? &leader->digest : NULL);
}
