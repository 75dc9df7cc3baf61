#include "promotion/releases/migrations/rollback_rest.h"

#include "base/memory.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/change.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/restored_tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdlib.h>
#include <string.h>

#define AT(ms) (&(const struct environment_instant){.time_ms = (ms)})
constexpr unsigned OWN_TAGS_MAX = 1000; /* The most tags that are read for one image. */
constexpr unsigned NEW_TAGS_MAX = 256;  /* The most tags that a rollback gains with one new plan. */

/* --- what has happened since the request ------------------------------------------------------ */

static bool applies(struct catalog_txn *txn, const struct promotion *rollback)
{
    return promotion_is(rollback, KIND_ROLLBACK) && rollback->created_ms != 0 &&
           !replays_below(txn, LEVEL_11) && catalog_level(txn) < LEVEL_12;
}

static bool is_bad(const struct promotion *rollback, size_t index)
{
    return index >= rollback->n_items && !rollback->items[index].keeps_release;
}

static bool find_new_withdrawal(struct catalog_txn *txn, const struct promotion *rollback,
                                const struct promotion_item *item, struct withdrawal *out)
{
    *out = withdrawal_find(txn, item->target, &item->root);
    return withdrawal_is_in_force(out) && out->time_ms > rollback->created_ms;
}

/* A tag that was wrong at the request does not count, because `expect` must fail that request. */
static bool find_new_move(struct catalog_txn *txn, const struct promotion *rollback,
                          struct bytes repository, const struct promotion_tag *tag,
                          struct digest *now)
{
    struct tag_interval last;

    INTERVAL_FOR_EACH_BACK (last, txn, repository, tag->name, 1) {
        *now = last.to_index == 0 ? last.digest : (struct digest){};
        return !digest_equal(now, &tag->expect) &&
               (last.to_index == 0 ? last.from_ms : last.to_ms) > rollback->created_ms;
    }
    return false;
}

uint64_t rollback_retagged_ms(struct catalog_txn *txn, const struct promotion *rollback)
{
    struct tag_record record;
    uint64_t last_ms = 0;
    struct bytes tag;

    if (!applies(txn, rollback)) {
        return 0;
    }
    for (size_t i = rollback->n_items; i < promotion_size(rollback); i++) {
        const struct promotion_item *item = &rollback->items[i];
        size_t n = 0;

        TAG_OF_FOR_EACH (tag, txn, item->target, &item->root) {
            if (item->keeps_release || n++ == OWN_TAGS_MAX) {
                break;
            }
            if (!attachment_tag_is(tag) && catalog_tag(txn, item->target, tag, &record) == OK &&
                record.time_ms > last_ms) {
                last_ms = record.time_ms;
            }
        }
    }
    return last_ms > rollback->created_ms ? last_ms : 0;
}

bool rollback_is_overtaken(const struct releases *now, const struct promotion *rollback,
                           const struct digest *digest)
{
    struct release old = {.digest = *digest};
    struct release_list trial = {.n = 0};

    if (!applies(now->txn, rollback)) {
        return false;
    }
    tag_copy(old.version, releases_version_of(now, digest));
    release_list_put(&trial, &old);
    for (size_t i = 0; i < now->list.n; i++) {
        const struct release *new = &now->list.releases[i];
        struct release_entry entry = {
            .digest = new->digest, .n_tags = 1, .time_ms = new->entered_ms};

        if (new->entered_ms > rollback->created_ms &&
            !promotion_withdraws(rollback, now->repository, &new->digest)) {
            memcpy(entry.version, new->version, sizeof entry.version);
            (void)release_list_enter(&trial, &entry, 1);
        }
    }
    return release_list_find(&trial, digest) == NULL;
}

/* --- the repositories ------------------------------------------------------------------------- */

/* The releases that the rollback withdraws from one repository. */
struct standing {
    size_t n_current, n_ended; /* n_ended: were current at the request, and are not now. */
    uint64_t entered_ms; /* When the current ones entered; 0 unless that is one time for all. */
    uint64_t fix_ms;     /* When another release last entered; 0: not since the request. */
};

struct search {
    struct catalog_txn *txn;
    const struct stage *stage;
    const struct promotion *rollback;
    struct releases now;           /* The repository that is being read. */
    struct release_list requested; /* Its list at the request. */
    /* One for each item of the rollback. A standing is stored at its repository's first item. */
    struct standing *standings;
    struct promotion_item *items;
    bool *is_dropped;
    struct reason *why;
    bool has_changed, is_explained;
};

static struct release_image name_of(const struct search *search, const struct digest *digest)
{
    struct release_image image = release_image_of(&search->now, digest), named = image;

    release_image_name(&image, named.name);
    return named;
}

/* The last other release that has entered since the request and has at least the version of
 * the given image, or else the last of any version. NULL: there is none. */
static const struct release *find_fix(const struct search *search, const struct digest *bad)
{
    const struct releases *now = &search->now;
    const struct release *last = NULL, *related = NULL;
    int order;

    for (size_t i = 0; i < now->list.n; i++) {
        const struct release *release = &now->list.releases[i];

        if (release->entered_ms <= search->rollback->created_ms ||
            promotion_withdraws(search->rollback, now->repository, &release->digest)) {
            continue;
        }
        last = release;
        if (release_version_compare(bytes_of_string(release->version),
                                    releases_version_of(now, bad), &order) &&
            order >= 0) {
            related = release;
        }
    }
    return related != NULL ? related : last;
}

/* Says why the rollback has less to do about this image. The first definite cause is kept. */
static void note_change(struct search *search, const struct digest *digest)
{
    const struct promotion_item item = {.target = search->now.repository, .root = *digest};
    const struct release *fix = find_fix(search, digest);
    struct withdrawal withdrawal;

    if (search->is_explained) {
        return;
    }
    search->has_changed = search->is_explained = true;
    if (find_new_withdrawal(search->txn, search->rollback, &item, &withdrawal)) {
        reason_set(search->why, "promotion %s has withdrawn %s from " BYTES_FMT,
                   withdrawal.promotion, name_of(search, digest).name, BYTES_ARG(item.target));
    } else if (fix != NULL && digest->algorithm != 0 && !digest_equal(&fix->digest, digest)) {
        reason_set(search->why, "%s has replaced %s in " BYTES_FMT,
                   name_of(search, &fix->digest).name, name_of(search, digest).name,
                   BYTES_ARG(item.target));
    } else {
        search->is_explained = false;
        reason_set(search->why, "what it would undo in " BYTES_FMT " has been changed or undone",
                   BYTES_ARG(item.target));
    }
}

/* Where no list is stored, every release that the rollback withdraws counts as formerly current. */
static struct standing read_standing(struct search *search)
{
    const struct promotion *rollback = search->rollback;
    struct standing standing = {.n_current = 0};
    struct withdrawal withdrawal;
    struct list_change change;
    bool is_stored =
        search->stage->is_promotion_only &&
        list_change_find(search->txn, search->now.repository, AT(rollback->created_ms), &change);

    if (is_stored) {
        list_change_read(&change, &search->requested);
    }
    for (size_t i = 0; i < promotion_size(rollback); i++) {
        const struct promotion_item *item = &rollback->items[i];
        const struct release *release = release_list_find(&search->now.list, &item->root);

        if (!is_bad(rollback, i) || !bytes_equal(item->target, search->now.repository)) {
            continue;
        }
        if (release != NULL) {
            bool is_same = standing.n_current++ == 0 || standing.entered_ms == release->entered_ms;

            standing.entered_ms = is_same ? release->entered_ms : 0;
        } else if (!is_stored || release_list_find(&search->requested, &item->root) != NULL) {
            const struct release *fix = find_fix(search, &item->root);

            standing.n_ended++;
            /* A withdrawal is no fix, because it leaves the channels on the bad release. */
            if (fix != NULL && !find_new_withdrawal(search->txn, rollback, item, &withdrawal)) {
                standing.fix_ms = fix->entered_ms;
            }
        }
    }
    return standing;
}

/* The same image under a new name is no fix. But a set that fixes one service gives its new name to
 * the unchanged ones too, and they belong to that fix. A withdrawal has no fix, because it also
 * keeps a replaced release out of later stages. */
static bool is_settled(const struct search *search, const struct standing *standing)
{
    if (search->rollback->rollback.hold == ROLLBACK_HOLDS_NONE) {
        return false;
    }
    if (standing->n_current == 0) {
        return standing->fix_ms != 0;
    }
    for (size_t i = 0; i < promotion_size(search->rollback) && standing->entered_ms != 0; i++) {
        if (search->standings[i].fix_ms == standing->entered_ms) {
            return true;
        }
    }
    return false;
}

/* --- the items -------------------------------------------------------------------------------- */

/* A tag that has moved stays in the plan only if it went to another image that is withdrawn. */
static void follow_tags(struct search *search, size_t index)
{
    struct promotion_item *item = &search->items[index];
    size_t n = 0;

    for (size_t i = 0; i < item->n_tags; i++) {
        struct promotion_tag tag = item->tags[i];
        struct digest now;

        if (find_new_move(search->txn, search->rollback, item->target, &tag, &now)) {
            note_change(search, &tag.expect);
            if (index >= search->rollback->n_items ||
                !promotion_withdraws(search->rollback, item->target, &now)) {
                continue;
            }
            tag.expect = now;
        }
        item->tags[n++] = tag;
    }
    item->n_tags = n;
}

/* For an image that gets no tag back. */
static bool is_still_restored(struct search *search, size_t index, const struct standing *standing)
{
    const struct promotion_item *item = &search->rollback->items[index];
    const struct release *release = release_list_find(&search->now.list, &item->root);
    bool is_overtaken = rollback_is_overtaken(&search->now, search->rollback, &item->root);
    struct withdrawal withdrawal;

    if (release != NULL && release_arrival_ms(release) > search->rollback->created_ms) {
        return false;
    }
    if (standing->n_current > 0) {
        return standing->n_ended == 0 || !is_overtaken;
    }
    return item->n_tags == 0 && !is_overtaken &&
           !find_new_withdrawal(search->txn, search->rollback, item, &withdrawal);
}

static bool still_leaves(struct search *search, struct promotion_item *item)
{
    const struct release *release = release_list_find(&search->now.list, &item->root);
    struct withdrawal withdrawal;

    if (!item->keeps_release &&
        find_new_withdrawal(search->txn, search->rollback, item, &withdrawal)) {
        note_change(search, &item->root);
        item->keeps_release = true;
    }
    /* A release that has entered again needs its tags. */
    return !item->keeps_release ||
           (item->n_tags > 0 &&
            (release == NULL || release->entered_ms <= search->rollback->created_ms));
}

static void drop_repository(struct search *search)
{
    const struct promotion *rollback = search->rollback;

    for (size_t i = 0; i < promotion_size(rollback); i++) {
        if (bytes_equal(rollback->items[i].target, search->now.repository)) {
            search->is_dropped[i] = true;
            if (is_bad(rollback, i)) {
                note_change(search, &rollback->items[i].root);
            }
        }
    }
}

static void follow_repository(struct search *search, const struct standing *standing)
{
    for (size_t i = 0; i < promotion_size(search->rollback); i++) {
        struct promotion_item *item = &search->items[i];

        if (!bytes_equal(item->target, search->now.repository)) {
            continue;
        }
        follow_tags(search, i);
        search->is_dropped[i] = i < search->rollback->n_items
                                    ? item->n_tags == 0 && !is_still_restored(search, i, standing)
                                    : !still_leaves(search, item);
        if (search->is_dropped[i]) {
            note_change(search, &item->root);
        }
    }
}

static void read_repositories(struct search *search, bool are_standings_known)
{
    for (size_t i = 0; i < promotion_size(search->rollback); i++) {
        if (!promotion_begins_target(search->rollback, i)) {
            continue;
        }
        releases_open(search->txn, search->stage, search->rollback->items[i].target,
                      &ENVIRONMENT_NOW, &search->now);
        if (!are_standings_known) {
            search->standings[i] = read_standing(search);
        } else if (is_settled(search, &search->standings[i])) {
            drop_repository(search);
        } else {
            follow_repository(search, &search->standings[i]);
        }
        releases_close(&search->now);
    }
}

/* Returns false, and changes nothing, if no item is left. */
static bool keep_rest(const struct search *search, struct promotion *rollback)
{
    size_t size = promotion_size(rollback), n = 0, n_entering = 0;
    bool has_rest = false;

    for (size_t i = 0; i < size; i++) {
        has_rest |= !search->is_dropped[i];
    }
    if (!has_rest) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (search->is_dropped[i]) {
            closure_release(&search->items[i].closure);
        } else {
            rollback->items[n++] = search->items[i];
            n_entering += i < rollback->n_items;
        }
    }
    rollback->n_items = n_entering;
    rollback->n_leaving = n - n_entering;
    return true;
}

/* --- channels that have reached a bad release ------------------------------------------------- */

static bool names_tag(const struct promotion *rollback, struct bytes repository, struct bytes tag)
{
    for (size_t i = 0; i < promotion_size(rollback); i++) {
        if (bytes_equal(rollback->items[i].target, repository) &&
            item_tag(&rollback->items[i], tag) != NULL) {
            return true;
        }
    }
    return false;
}

/* The image to which a rollback that was requested now would return the tag. */
static bool find_earlier_image(struct catalog_txn *txn, const struct stage *stage,
                               const struct promotion *rollback, struct bytes repository,
                               struct bytes tag, struct digest *out)
{
    struct tag_interval then;

    INTERVAL_FOR_EACH_BACK (then, txn, repository, tag, OWN_TAGS_MAX) {
        if (environment_is_at(&then, AT(rollback->rollback.restores_ms))) {
            *out = then.digest;
            return rollback_effect_of(txn, stage, repository, tag, &then) == ROLLBACK_RESTORES &&
                   !promotion_withdraws(rollback, repository, out);
        }
    }
    return false;
}

/* The image's item with room for a tag, which is added in the order of plans if there is none.
 * NULL: the promotion is full. */
static struct promotion_item *provide_item(struct promotion *rollback, struct bytes repository,
                                           const struct digest *digest)
{
    size_t at = 0;

    for (; at < rollback->n_items; at++) {
        struct promotion_item *item = &rollback->items[at];
        int order = bytes_compare(item->target, repository);

        order = order != 0 ? order : memcmp(item->root.raw, digest->raw, DIGEST_RAW_MAX);
        if (order == 0 && item->n_tags < PROMOTION_TAGS_MAX) {
            return item;
        }
        if (order > 0) {
            break;
        }
    }
    if (rollback->n_items == PROMOTION_ITEMS_MAX) {
        return NULL;
    }
    rollback->items =
        memory_resize_array(rollback->items, promotion_size(rollback) + 2, sizeof *rollback->items);
    memmove(&rollback->items[at + 1], &rollback->items[at],
            (promotion_size(rollback) - at) * sizeof *rollback->items);
    rollback->n_items++;
    rollback->items[at] =
        (struct promotion_item){.source = repository, .target = repository, .root = *digest};
    return &rollback->items[at];
}

/* Teams often move a channel in a second promotion. It must not stay on the withdrawn release. */
static void return_new_tags(struct catalog_txn *txn, const struct stage *stage,
                            struct promotion *rollback, struct bytes repository, struct digest bad,
                            size_t *n_new_tags)
{
    struct tag_record record;
    struct digest earlier;
    struct bytes tag;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, txn, repository, &bad) {
        struct promotion_item *item;

        if (n++ == OWN_TAGS_MAX || *n_new_tags == NEW_TAGS_MAX) {
            break;
        }
        if (attachment_tag_is(tag) || catalog_tag(txn, repository, tag, &record) != OK ||
            record.time_ms <= rollback->created_ms || names_tag(rollback, repository, tag) ||
            !find_earlier_image(txn, stage, rollback, repository, tag, &earlier)) {
            continue;
        }
        item = provide_item(rollback, repository, &earlier);
        if (item == NULL) {
            break;
        }
        tag = promotion_keep(rollback, tag);
        ++*n_new_tags;
        (void)item_add_tag(item, &(struct promotion_tag){tag, bad});
    }
}

/* --- the whole rollback ----------------------------------------------------------------------- */

/* Most rollbacks wait in a stage where nothing happens, and stored lists show that cheaply. */
static bool is_untouched(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *rollback)
{
    struct list_change last;

    for (size_t i = 0; i < promotion_size(rollback); i++) {
        if (!stage->is_promotion_only ||
            !list_change_find(txn, rollback->items[i].target, &ENVIRONMENT_NOW, &last) ||
            last.time_ms > rollback->created_ms) {
            return false;
        }
    }
    return true;
}

static enum rollback_rest drop_needless(struct catalog_txn *txn, const struct stage *stage,
                                        struct promotion *rollback, struct reason *why)
{
    struct search *search = memory_zero(sizeof *search);
    size_t size = promotion_size(rollback);
    enum rollback_rest rest = ROLLBACK_REST_ALL;

    search->txn = txn;
    search->stage = stage;
    search->rollback = rollback;
    search->why = why;
    search->standings = memory_zero_array(size, sizeof *search->standings);
    search->is_dropped = memory_zero_array(size, sizeof *search->is_dropped);
    search->items = memory_alloc_array(size, sizeof *search->items);
    memcpy(search->items, rollback->items, size * sizeof *search->items);
    read_repositories(search, false);
    read_repositories(search, true);
    if (search->has_changed) {
        rest = keep_rest(search, rollback) ? ROLLBACK_REST_CHANGED : ROLLBACK_REST_NONE;
    }
    free(search->items);
    free(search->is_dropped);
    free(search->standings);
    free(search);
    return rest;
}

enum rollback_rest rollback_rest_find(struct catalog_txn *txn, const struct stage *stage,
                                      struct promotion *rollback, struct reason *why)
{
    enum rollback_rest rest;
    size_t n_new_tags = 0;

    if (!applies(txn, rollback) || is_untouched(txn, stage, rollback)) {
        return ROLLBACK_REST_ALL;
    }
    rest = drop_needless(txn, stage, rollback, why);
    if (rest == ROLLBACK_REST_NONE || rollback_retagged_ms(txn, rollback) == 0) {
        return rest;
    }
    for (size_t i = 0; i < rollback->n_leaving && rollback->rollback.restores_ms != 0; i++) {
        const struct promotion_item *item = &rollback->items[rollback->n_items + i];

        if (!item->keeps_release) {
            return_new_tags(txn, stage, rollback, item->source, item->root, &n_new_tags);
        }
    }
    if (rest == ROLLBACK_REST_ALL) {
        reason_set(why, "an image that this rollback withdraws has received another tag");
    }
    return ROLLBACK_REST_CHANGED;
}

/* A rollback to a time before the first release is meant to leave none, and so is a retirement. */
static bool leaves_none(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *rollback, struct bytes repository)
{
    const struct rollback_terms *terms = &rollback->rollback;
    struct list_change change;
    struct releases releases;
    bool had_one, has_one;

    if (!stage->is_promotion_only || terms->is_retirement ||
        !list_change_find(txn, repository, &ENVIRONMENT_NOW, &change) ||
        change.time_ms <= rollback->created_ms ||
        (terms->restores_ms != 0 &&
         !list_change_find(txn, repository, AT(terms->restores_ms), &change))) {
        return false;
    }
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &releases);
    had_one = releases.list.n > 0;
    (void)releases_advance(&releases, rollback, 0);
    has_one = releases.list.n > 0;
    releases_close(&releases);
    return had_one && !has_one;
}

enum error rollback_rest_check(struct catalog_txn *txn, const struct stage *stage,
                               const struct promotion *rollback, struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];
    struct withdrawal withdrawal;

    for (size_t i = 0; i < promotion_size(rollback) && applies(txn, rollback); i++) {
        const struct promotion_item *item = &rollback->items[i];

        if (i < rollback->n_items && find_new_withdrawal(txn, rollback, item, &withdrawal)) {
            digest_format(&item->root, digest);
            return fail(why, ERROR_CONFLICT,
                        "this would restore " BYTES_FMT
                        "@%.19s, which promotion %s has withdrawn since the request",
                        BYTES_ARG(item->target), digest, withdrawal.promotion);
        }
        if (promotion_begins_target(rollback, i) &&
            leaves_none(txn, stage, rollback, item->target)) {
            return fail(why, ERROR_CONFLICT,
                        "after a change since the request, this would leave " BYTES_FMT
                        " without a current release",
                        BYTES_ARG(item->target));
        }
    }
    return OK;
}
