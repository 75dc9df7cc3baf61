#include "promotion/releases/migrations/level_11.h"

#include "promotion/releases/migrations/rollback_rest.h"
#include "promotion/releases/releases.h"
#include "store/catalog/replay.h"

/* A release that had no successor at the revision, and that the rollback withdraws because it gives
 * a tag back to this image. NULL: there is none. */
static const struct release *find_displaced(const struct releases *then,
                                            const struct promotion *rollback,
                                            const struct digest *image)
{
    for (size_t i = 0; i < rollback->n_items; i++) {
        const struct promotion_item *item = &rollback->items[i];
        bool is_own = digest_equal(&item->root, image) &&
                      bytes_equal(item->target, then->repository);

        for (size_t k = 0; k < item->n_tags && is_own; k++) {
            const struct release *release = release_list_find(&then->list, &item->tags[k].expect);

            if (release != NULL && !release->has_successor &&
                promotion_withdraws(rollback, item->target, &release->digest)) {
                return release;
            }
        }
    }
    return NULL;
}

/* The release gets back the place that it had, so that the same one leads as then, or else the
 * place of the release that it displaces. */
static void restore_item(struct releases *releases, const struct releases *then,
                         const struct promotion *rollback, const struct promotion_item *item,
                         uint64_t time_ms)
{
    const struct release *old = release_list_find(&then->list, &item->root);
    const struct release *displaced = find_displaced(then, rollback, &item->root);
    struct release_list *list = &releases->list;
    const struct release *now = release_list_find(list, &item->root);
    struct release release;

    for (size_t i = 0; i < item->n_tags; i++) {
        const struct release_channel *channel =
            release_list_channel(&then->list, item->tags[i].name);

        release_list_set_channel(list, item->tags[i].name, &item->root,
                                 channel == NULL     ? TAG_PLAIN
                                 : channel->is_major ? TAG_MAJOR
                                                     : TAG_CHANNEL);
    }
    /* The rollback does not undo a promotion that came while it waited. */
    if (now != NULL && rollback->created_ms != 0 && now->entered_ms > rollback->created_ms &&
        !replays_below(releases->txn, LEVEL_11)) {
        release_list_settle(list);
        return;
    }
    if (old == NULL && displaced == NULL) {
        release_list_remove(list, &item->root);
        release_list_settle(list);
        return;
    }
    release = displaced != NULL ? *displaced : *old;
    if (displaced != NULL) {
        release.digest = item->root;
        tag_copy(release.version, releases_version_of(then, &item->root));
    }
    if (rollback_is_overtaken(releases, rollback, &item->root)) {
        release.has_successor = true;
    } else {
        release.restored_ms = time_ms;
    }
    release_list_put(list, &release);
}

static void restore_items(struct releases *releases, const struct promotion *rollback,
                          uint64_t time_ms)
{
    const struct environment_instant instant = {.time_ms = rollback->rollback.restores_ms};
    struct releases then;

    releases_open(releases->txn, releases->stage, releases->repository, &instant, &then);
    for (size_t i = 0; i < rollback->n_items; i++) {
        if (bytes_equal(rollback->items[i].target, releases->repository)) {
            restore_item(releases, &then, rollback, &rollback->items[i], time_ms);
        }
    }
    releases_close(&then);
}

bool level_11_advance(struct releases *releases, const struct promotion *promotion,
                      uint64_t time_ms)
{
    /* Only a rollback has items that leave, or a revision to restore. */
    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!item->keeps_release && bytes_equal(item->target, releases->repository)) {
            release_list_remove(&releases->list, &item->root);
        }
    }
    if (promotion->rollback.restores_ms != 0) {
        restore_items(releases, promotion, time_ms);
        return true;
    }
    return releases_enter_items(releases, promotion, time_ms) || promotion->n_leaving > 0;
}
