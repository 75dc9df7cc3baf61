#include "promotion/releases/release_heads.h"

#include "base/memory.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/entering.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/withdrawing.h"

#include <stdlib.h>
#include <string.h>

#define AT(ms) (&(const struct environment_instant){.time_ms = (ms)})

static struct release line_of(const struct ledger_release *release)
{
    struct release line = {.digest = release->digest,
                           .requested_ms = release->requested_ms,
                           .entered_ms = release->joined_ms};

    if (identity_has_kind(release, NAME_VERSION)) {
        memcpy(line.version, release->version, sizeof line.version);
    }
    return line;
}

static bool is_line(const struct release_list *list, const struct digest *digest)
{
    const struct release *release = release_list_find(list, digest);

    return release != NULL && !release->has_successor;
}

/* --- rollbacks -------------------------------------------------------------------------------- */

static bool has_later_successor(const struct release_list *list, const struct release *old,
                                uint64_t since_ms)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->releases[i].entered_ms >= since_ms &&
            release_version_is_higher(bytes_of_string(list->releases[i].version),
                                      bytes_of_string(old->version))) {
            return true;
        }
    }
    return false;
}

/* The versions that a withdrawn release had replaced are current again, such as the variants that
 * no channel names. */
static void reopen_lines(struct releases *releases, struct ledger *ledger, uint64_t entered_ms)
{
    struct release_list *lists = memory_zero_array(2, sizeof *lists); /* Before and after it. */
    struct list_change change;

    for (size_t i = 0; i < 2; i++) {
        if (list_change_find(releases->txn, releases->repository, AT(entered_ms - 1 + i),
                             &change)) {
            list_change_read(&change, &lists[i]);
        }
    }
    for (const struct release *old = lists->releases; old < lists->releases + lists->n; old++) {
        if (old->version[0] != '\0' && !old->has_successor && !is_line(&lists[1], &old->digest) &&
            !is_line(&releases->list, &old->digest) && ledger_image_is_live(ledger, &old->digest) &&
            !has_later_successor(&releases->list, old, entered_ms)) {
            release_list_put(&releases->list, old);
        }
    }
    free(lists);
}

static const struct ledger_release *last_live(struct ledger *ledger, const struct digest *digest)
{
    LEDGER_FOR_EACH (release, ledger_of_image, ledger, digest) {
        if (release->withdrawn_ms == 0) {
            return release;
        }
    }
    return NULL;
}

/* An image that has an earlier release too stays current only if it is still a head. */
static void remove_withdrawn(struct releases *releases, struct ledger *ledger)
{
    struct release_list *list = &releases->list;
    uint64_t times[RELEASES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < ledger->n_releases; i++) {
        const struct ledger_release *release = ledger->releases[i], *live;
        const struct release *line = release_list_find(list, &release->digest);

        if (line == NULL || release->withdrawn_ms != ledger->now_ms) {
            continue;
        }
        live = last_live(ledger, &release->digest);
        if (live != NULL && live->joined_ms > release->joined_ms) {
            continue;
        }
        if (!line->has_successor && n < RELEASES_MAX) {
            times[n++] = line->entered_ms;
        }
        release_list_remove(list, &release->digest);
        if (live != NULL) {
            struct release earlier = line_of(live);

            earlier.has_successor = true;
            release_list_put(list, &earlier);
        }
    }
    for (size_t i = 0; i < n; i++) {
        reopen_lines(releases, ledger, times[i]);
    }
}

/* then: the list of the chosen revision, or an empty one. */
static void restore(struct releases *releases, struct ledger *ledger,
                    const struct release_list *then, const struct digest *digest, uint64_t time_ms)
{
    const struct release *old = release_list_find(then, digest);
    const struct ledger_release *release = last_live(ledger, digest);
    struct release line;

    if (release == NULL) {
        return;
    }
    line = line_of(release);
    line.has_successor = !is_line(&releases->list, digest) &&
                         !digest_equal(digest, &releases->list.head);
    if (old != NULL && release->joined_ms <= old->entered_ms &&
        !has_later_successor(&releases->list, old, old->entered_ms + 1)) {
        line = *old;
    } else if (old != NULL) {
        line.has_successor &= old->has_successor;
    }
    line.restored_ms = time_ms;
    release_list_put(&releases->list, &line);
}

static void follow_rollback(struct releases *releases, struct ledger *ledger,
                            const struct promotion *rollback, uint64_t time_ms)
{
    const struct promotion_item *end = rollback->items + rollback->n_items;
    struct releases *then = memory_zero(sizeof *then);
    struct release_list *list = &releases->list;

    for (const struct promotion_item *item = rollback->items; item < end; item++) {
        for (size_t k = 0; k < item->n_tags && bytes_equal(item->target, ledger->repository); k++) {
            struct bytes tag = item->tags[k].name;

            release_list_set_channel(list, tag, &item->root,
                                     releases_role_of(releases, tag, &item->root));
        }
    }
    remove_withdrawn(releases, ledger);
    if (rollback->rollback.is_chosen) {
        releases_open(releases->txn, releases->stage, releases->repository,
                      AT(rollback->rollback.restores_ms), then);
        releases_close(then);
        /* What an undone rollback had brought back is replaced again. */
        for (struct release *line = list->releases; line < list->releases + list->n; line++) {
            line->has_successor |= line->restored_ms > rollback->rollback.restores_ms &&
                                   !is_line(&then->list, &line->digest);
        }
    }
    for (const struct promotion_item *item = rollback->items; item < end; item++) {
        if (bytes_equal(item->target, ledger->repository)) {
            restore(releases, ledger, &then->list, &item->root, time_ms);
        }
    }
    free(then);
}

/* --- both kinds ------------------------------------------------------------------------------- */

void release_heads_copy(struct releases *releases, struct ledger *ledger)
{
    const struct ledger_release *head = ledger_head(ledger, ledger_main(ledger));
    struct release_list *list = &releases->list;

    list->head = head != NULL ? head->digest : (struct digest){};
    if (head != NULL && release_list_find(list, &head->digest) == NULL) {
        const struct release line = line_of(head);

        release_list_put(list, &line);
    }
    release_list_settle(list);
}

bool release_heads_advance(struct releases *releases, struct ledger *ledger,
                           const struct promotion *promotion, uint64_t time_ms)
{
    struct release_list *list = &releases->list;
    const struct release *leader = release_list_leader(list);
    const struct digest before = leader != NULL ? leader->digest : (struct digest){};
    bool has_changed = promotion_is(promotion, KIND_ROLLBACK);
    const struct ledger_release *head;

    if (has_changed) {
        (void)!withdrawing_run(ledger, promotion, NULL); /* Its plan has reported any refusal. */
    } else {
        entering_run_all(ledger, promotion, NULL);
    }
    /* Before the lines change, so that they keep the new head and drop the old one. */
    head = ledger_head(ledger, ledger_main(ledger));
    list->head = head != NULL ? head->digest : (struct digest){};
    if (has_changed) {
        follow_rollback(releases, ledger, promotion, time_ms);
    } else {
        has_changed = releases_enter_items(releases, promotion, time_ms);
    }
    release_heads_copy(releases, ledger);
    return has_changed || !digest_equal(&before, &list->head);
}
