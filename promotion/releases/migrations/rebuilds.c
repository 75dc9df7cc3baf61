#include "promotion/releases/migrations/rebuilds.h"

#include "base/text/commit_id.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>

struct bytes rebuilds_find_current(const struct releases *now, struct bytes tag)
{
    struct build_name name = build_name_of_commit(tag);
    struct build_history history;
    const struct release *release;
    int order;

    if (tag.size == 0) {
        return BYTES_NONE;
    }
    name.tag = tag;
    history = build_name_history(now, name);
    release = release_list_find(&now->list, &history.current);
    /* A channel, or a short tag such as 1.2, is no name. */
    if (release == NULL ||
        (name.commit.size == 0 &&
         (!release_version_compare(tag, bytes_of_string(release->version), &order) || order != 0 ||
          tag_short_parts(tag, bytes_of_string(release->version)) > 0))) {
        return BYTES_NONE;
    }
    return history.current_tag;
}

/* When the image first got the tag, or else the same commit ID. UINT64_MAX: it never did. */
static uint64_t named_ms(const struct releases *then, const struct digest *image, struct bytes tag)
{
    struct bytes other = releases_commit_tag_of(then, image);
    struct tag_interval interval;

    if (commit_ids_match(tag_commit_id(other), tag_commit_id(tag))) {
        tag = other;
    }
    INTERVAL_FOR_EACH (interval, then->txn, then->repository, tag) {
        if (digest_equal(&interval.digest, image)) {
            return interval.from_ms;
        }
    }
    return UINT64_MAX;
}

uint64_t rebuilds_first_ms(const struct releases *now, struct bytes tag, uint64_t entered_ms)
{
    struct releases before UNCLEARED;
    uint64_t first_ms = entered_ms, last_ms;

    do {
        last_ms = first_ms;
        releases_open(now->txn, now->stage, now->repository,
                      &(struct environment_instant){.time_ms = last_ms - 1}, &before);
        for (size_t i = 0; i < before.list.n; i++) {
            uint64_t ms = named_ms(&before, &before.list.releases[i].digest, tag);

            first_ms = ms < first_ms ? ms : first_ms;
        }
        releases_close(&before);
    } while (first_ms < last_ms);
    return first_ms;
}

static bool is_rebuild_of_withdrawn(struct catalog_txn *txn, const struct stage *stage,
                                    const struct promotion_item *item, struct bytes rollback_id)
{
    struct releases now UNCLEARED;
    struct promotion rollback;
    struct digest current;
    bool is_so;

    if (promotion_load(txn, rollback_id, &rollback) != OK) {
        return false;
    }
    releases_open(txn, stage, item->target, &ENVIRONMENT_NOW, &now);
    current = build_name_history(&now, build_name_of(txn, stage, item)).current;
    releases_close(&now);
    is_so = current.algorithm != 0 && !digest_equal(&current, &item->root) &&
            promotion_withdraws(&rollback, item->target, &current);
    promotion_destroy(&rollback);
    return is_so;
}

/* An open rollback leases its images in the stage, so most repositories cost one lookup. */
bool rebuilds_find_rollback(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char id[PROMOTION_ID_SIZE + 1])
{
    const struct bytes prefix = BYTES_LITERAL(LEASE_PROMOTION);
    enum promotion_kind kind;
    struct lease lease;

    LEASE_FOR_EACH (lease, txn, item->target, NULL, 0) {
        struct bytes holder = bytes_slice(lease.holder, prefix.size, lease.holder.size);

        if (bytes_starts_with(lease.holder, prefix) &&
            promotion_read_kind(txn, holder, &kind) == OK && kind == KIND_ROLLBACK &&
            is_rebuild_of_withdrawn(txn, stage, item, holder)) {
            snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(holder));
            return true;
        }
    }
    return false;
}
