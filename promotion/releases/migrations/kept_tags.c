#include "promotion/releases/migrations/kept_tags.h"

#include "base/digest_set.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"

uint64_t kept_tag_undone_ms(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct digest *digest)
{
    const struct release *release;
    struct tag_interval interval;
    struct list_change change;
    struct release_list list;
    enum promotion_kind kind;
    uint64_t set_ms = 0;

    if (!list_change_find(txn, repository, &ENVIRONMENT_NOW, &change)) {
        return 0;
    }
    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, 1) {
        /* A tag that a rollback has set is as old as the release that it restored. */
        if (digest_equal(&interval.digest, digest) && interval.from_ms < change.time_ms &&
            promotion_read_kind(txn, interval.from_promotion, &kind) == OK &&
            kind != KIND_ROLLBACK) {
            set_ms = interval.from_ms;
        }
    }
    if (set_ms == 0) {
        return 0;
    }
    list_change_read(&change, &list);
    release = release_list_find(&list, digest);
    return release != NULL && release_has_undone(release, set_ms) ? release->restored_ms : 0;
}

struct search {
    struct releases after;
    const struct promotion *rollback;
    kept_tag_visit visit;
    void *data;
    struct digest_set seen;
};

/* Will the rollback still delete the tag, or point it at another image? */
static bool is_planned(const struct search *search, struct bytes tag)
{
    const struct promotion *rollback = search->rollback;

    for (size_t i = 0; i < promotion_size(rollback) && rollback->state == PROMOTION_OPEN; i++) {
        const struct promotion_item *item = &rollback->items[i];

        for (size_t k = 0; k < item->n_tags; k++) {
            if (bytes_equal(item->tags[k].name, tag) &&
                bytes_equal(item->target, search->after.repository)) {
                return true;
            }
        }
    }
    return false;
}

static void visit_release(struct search *search, const struct digest *digest)
{
    const struct releases *after = &search->after;
    const struct release *leader = release_list_leader(&after->list);
    struct bytes version = releases_version_of(after, digest), tag;
    bool is_selected =
        promotion_withdraws(search->rollback, after->repository, digest) ||
        (leader != NULL && release_version_is_higher(version, bytes_of_string(leader->version)));

    if (!digest_set_add(&search->seen, digest) || release_list_find(&after->list, digest) != NULL) {
        return;
    }
    TAG_OF_FOR_EACH (tag, after->txn, after->repository, digest) {
        bool is_channel = !attachment_tag_is(tag) &&
                          releases_role_of(after, tag, digest) != TAG_PLAIN;

        if ((is_channel || (is_selected && bytes_equal(tag, version))) &&
            !is_planned(search, tag)) {
            search->visit(search->data, after->repository, tag, is_channel);
        }
    }
}

void kept_tags_find(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                    const struct promotion *rollback, kept_tag_visit visit, void *data)
{
    struct search search = {.rollback = rollback, .visit = visit, .data = data};
    struct digest digest = {};

    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &search.after);
    if (rollback->state == PROMOTION_OPEN) {
        (void)releases_advance(&search.after, rollback, UINT64_MAX);
        for (size_t i = rollback->n_items; i < promotion_size(rollback); i++) {
            const struct promotion_item *item = &rollback->items[i];

            if (!item->keeps_release && bytes_equal(item->target, repository)) {
                visit_release(&search, &item->root);
            }
        }
    }
    while (withdrawals_next(&search.after.withdrawals, &digest)) {
        visit_release(&search, &digest);
    }
    digest_set_release(&search.seen);
    releases_close(&search.after);
}
