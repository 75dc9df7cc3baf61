#include "promotion/releases/migrations/rollback.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/restored_tags.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>
#include <string.h>

/* --- releases --------------------------------------------------------------------------------- */

struct search {
    struct releases then, now;
    rollback_visit visit;
    void *data;
    struct digest_set retagged; /* The images that get a tag back. */
    struct digest_set leaving;  /* Those that are withdrawn afterwards. */
    bool has_changed;           /* A promotion has changed the repository since. */
    bool has_withdrawn;
    bool has_heir; /* A release takes the place of one that was current at the revision. */
};

static bool is_restored_tag(const struct search *search, const struct tag_interval *interval)
{
    const struct releases *then = &search->then;

    return !attachment_tag_is(interval->tag) && environment_is_at(interval, &then->instant) &&
           rollback_effect_of(then->txn, then->stage, then->repository, interval->tag, interval) ==
               ROLLBACK_RESTORES;
}

static void find_retagged(struct search *search)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH (interval, search->then.txn, search->then.repository, BYTES_NONE) {
        if (is_restored_tag(search, &interval)) {
            search->has_changed = true;
            (void)digest_set_add(&search->retagged, &interval.digest);
        }
    }
}

/* Returns false if the release stays, because it gets a tag back. */
static bool withdraw(struct search *search, const struct digest *digest)
{
    struct manifest_record manifest;

    if (digest_set_has(&search->retagged, digest)) {
        return false;
    }
    if (digest_set_add(&search->leaving, digest) &&
        catalog_manifest(search->now.txn, search->now.repository, digest, &manifest) == OK &&
        releases_state_of(&search->now, digest) != RELEASE_WITHDRAWN) {
        search->has_withdrawn = true;
        search->visit(search->data, digest, false);
    }
    return true;
}

static void consider_entered(struct search *search, const struct digest *digest)
{
    search->has_changed = true;
    if (release_list_find(&search->then.list, digest) == NULL) {
        (void)withdraw(search, digest);
    }
}

/* A release that gives a tag back is withdrawn even if it was current at the revision, because many
 * teams promote a version first and move their channel in a second step. The release that gets the
 * tag takes its place, which it cannot do if it was withdrawn at the revision.
 *
 * Suppose that a team promotes 1.5.0, and moves "stable" to it in a second promotion. The team then
 * rolls back the second promotion, which moves "stable" back to the previous release. 1.5.0 entered
 * the stage before that promotion, so it would normally stay current. Because it loses the tag
 * "stable", it is withdrawn instead. */
static void consider_restored_tag(struct search *search, const struct tag_interval *interval)
{
    struct releases *then = &search->then;
    struct tag_record now;

    if (catalog_tag(then->txn, then->repository, interval->tag, &now) != OK) {
        return;
    }
    if (release_list_find(&then->list, &now.digest) == NULL) {
        (void)withdraw(search, &now.digest);
    } else if (releases_state_of(then, &interval->digest) != RELEASE_WITHDRAWN) {
        search->has_heir |= withdraw(search, &now.digest);
    }
}

/* A release that enters again may get no new tag, so only the stored lists show it. */
static void find_withdrawn(struct search *search)
{
    const struct releases *then = &search->then;
    struct tag_interval interval;
    struct list_change change;
    struct release_list list;

    INTERVAL_FOR_EACH (interval, then->txn, then->repository, BYTES_NONE) {
        if (interval.from_promotion.size > 0 && !attachment_tag_is(interval.tag) &&
            !environment_has_reached(&then->instant, interval.from_ms, interval.from_index)) {
            consider_entered(search, &interval.digest);
        } else if (is_restored_tag(search, &interval)) {
            consider_restored_tag(search, &interval);
        }
    }
    LIST_CHANGE_FOR_EACH_BACK (change, then->txn, then->repository, UINT64_MAX) {
        if (environment_has_reached(&then->instant, change.time_ms, change.index)) {
            break;
        }
        search->has_changed |= change.promotion.size > 0;
        list_change_read(&change, &list);
        for (size_t i = 0; i < list.n; i++) {
            if (list.releases[i].entered_ms == change.time_ms ||
                list.releases[i].restored_ms == change.time_ms) {
                consider_entered(search, &list.releases[i].digest);
            }
        }
    }
}

static bool is_same_release(const struct release *then, const struct release *now)
{
    return now != NULL && now->has_successor == then->has_successor &&
           now->entered_ms == then->entered_ms && strcmp(now->version, then->version) == 0;
}

/* Returns the number of the earlier releases that the repository has after the rollback. */
static size_t find_restored(struct search *search)
{
    struct releases *now = &search->now;
    size_t n_left = 0;

    for (size_t i = 0; i < search->then.list.n; i++) {
        const struct release *release = &search->then.list.releases[i];
        const struct promotion_item item = {.target = now->repository, .root = release->digest};
        bool has_changed =
            search->has_changed
                ? !is_same_release(release, release_list_find(&now->list, &item.root))
                : releases_state_of(now, &item.root) == RELEASE_WITHDRAWN;

        if (digest_set_has(&search->leaving, &item.root) ||
            (!digest_set_has(&search->retagged, &item.root) &&
             !image_has_tag(now->txn, now->repository, &item.root))) {
            continue;
        }
        n_left++;
        /* An image that was pushed before the stage had gates cannot be an item of a rollback. */
        if (has_changed && stage_ever_had(now->txn, &item)) {
            search->visit(search->data, &item.root, true);
        }
    }
    return n_left;
}

static struct search *search_open(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant)
{
    struct search *search = memory_zero(sizeof *search);

    releases_open(txn, stage, repository, instant, &search->then);
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &search->now);
    return search;
}

static enum error search_close(struct search *search, bool leaves_none, struct reason *why)
{
    struct bytes repository = search->now.repository;

    digest_set_release(&search->retagged);
    digest_set_release(&search->leaving);
    releases_close(&search->then);
    releases_close(&search->now);
    free(search);
    if (!leaves_none) {
        return OK;
    }
    return fail(why, ERROR_MANIFEST_UNKNOWN,
                BYTES_FMT " cannot be rolled back, because its releases of that time were "
                          "deleted (see the stage's keep_revisions): choose a later revision, or "
                          "roll back other images one by one (--repository)",
                BYTES_ARG(repository));
}

enum error level_11_find_releases(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant, rollback_visit visit,
                                  void *data, struct reason *why)
{
    struct search *search = search_open(txn, stage, repository, instant);

    search->visit = visit;
    search->data = data;
    find_retagged(search);
    find_withdrawn(search);
    return search_close(search,
                        find_restored(search) == 0 && search->then.list.n > 0 &&
                            search->has_withdrawn && !search->has_heir,
                        why);
}

/* Only a rollback by name goes back past an image that had one of the bad release's tags. */
static void withdraw_earlier_builds(struct search *search, const struct digest *bad)
{
    const struct releases *then = &search->then;
    struct tag_interval interval;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, then->txn, then->repository, bad) {
        INTERVAL_FOR_EACH (interval, then->txn, then->repository, tag) {
            if (!environment_has_reached(&then->instant, interval.from_ms, interval.from_index) &&
                release_list_find(&then->list, &interval.digest) == NULL &&
                release_list_find(&search->now.list, &interval.digest) == NULL) {
                (void)withdraw(search, &interval.digest);
            }
        }
    }
}

/* Other releases may have entered with it or after it, so the stored lists do not show which ones
 * it replaced. The rules of succession do, if it enters the earlier list alone. */
enum error rollback_find_replaced(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant,
                                  const struct digest *bad, bool is_retag, rollback_visit visit,
                                  void *data, struct reason *why)
{
    struct search *search = search_open(txn, stage, repository, instant);
    struct release_list after = search->then.list;
    struct release_entry entry = {
        .digest = *bad, .n_tags = 1, .requested_ms = UINT64_MAX, .time_ms = UINT64_MAX};
    size_t n_left = search->now.list.n;
    struct tag_interval interval;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, bad) {
        INTERVAL_FOR_EACH (interval, txn, repository, tag) {
            if (is_restored_tag(search, &interval)) {
                is_retag = false; /* See consider_restored_tag(). */
                (void)digest_set_add(&search->retagged, &interval.digest);
            }
        }
    }
    search->visit = visit;
    search->data = data;
    withdraw_earlier_builds(search, bad);
    tag_copy(entry.version, releases_version_of(&search->now, bad));
    (void)release_list_enter(&after, &entry, 1);
    for (size_t i = 0; i < search->then.list.n; i++) {
        const struct release *old = &search->then.list.releases[i];
        const struct release *new = release_list_find(&after, &old->digest);
        const struct promotion_item item = {.target = repository, .root = old->digest};

        if (!digest_equal(&old->digest, bad) &&
            (digest_set_has(&search->retagged, &old->digest) ||
             ((new == NULL || new->has_successor != old->has_successor) &&
              image_has_tag(txn, repository, &old->digest) && stage_ever_had(txn, &item)))) {
            visit(data, &old->digest, true);
            n_left++;
        }
    }
    visit(data, bad, is_retag);
    return search_close(search, !is_retag && n_left <= 1, why);
}
