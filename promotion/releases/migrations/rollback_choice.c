#include "promotion/releases/migrations/rollback_choice.h"

#include "base/text/commit_id.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/deleted_versions.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/releases/migrations/rebuilds.h"
#include "promotion/releases/migrations/rollback_forward.h"
#include "promotion/releases/releases.h"

#define AT(ms) (&(const struct environment_instant){.time_ms = (ms)})

/* Two equally precise versions or two commit IDs name two releases, even on one image. */
static bool are_rivals(struct bytes a, struct bytes b)
{
    int order;

    if (release_version_compare(a, b, &order)) {
        return order != 0 && bytes_equal(release_version_renew(a, b), b) &&
               bytes_equal(release_version_renew(b, a), a);
    }
    return tag_is_exact(a) && tag_is_exact(b) && release_version_choose(BYTES_NONE, a).size == 0 &&
           release_version_choose(BYTES_NONE, b).size == 0 &&
           !commit_ids_match(tag_commit_id(a), tag_commit_id(b));
}

/* A build without changes gives a healthy image a new version. That release begins at the retag,
 * and replaces the one with the earlier version. */
static void compare_names(struct catalog_txn *txn, const struct rollback_wish *wish,
                          uint64_t named_ms, struct rollback_choice *out)
{
    struct tag_record record;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, wish->repository, &out->digest) {
        if (are_rivals(wish->release, tag) &&
            catalog_tag(txn, wish->repository, tag, &record) == OK &&
            kept_tag_undone_ms(txn, wish->repository, tag, &out->digest) == 0) {
            out->is_retag |= record.time_ms < named_ms;
            out->outcome = record.time_ms > named_ms ? ROLLBACK_REPLACED : out->outcome;
        }
    }
    if (out->is_retag &&
        kept_tag_undone_ms(txn, wish->repository, wish->release, &out->digest) != 0) {
        out->outcome = ROLLBACK_WITHDRAWN;
    }
}

/* A release enters again with each new tag, and keeps its time when a rollback restores it. */
static uint64_t first_entered_ms(const struct releases *now, const struct digest *digest)
{
    const struct release *release = release_list_find(&now->list, digest);
    uint64_t entered_ms = UINT64_MAX;
    struct releases before;

    while (release != NULL && release->entered_ms < entered_ms) {
        entered_ms = release->entered_ms;
        releases_open(now->txn, now->stage, now->repository, AT(entered_ms - 1), &before);
        releases_close(&before);
        release = release_list_find(&before.list, digest);
    }
    return entered_ms;
}

/* Must a rollback go back beyond the image as it was at that time? It skips withdrawn releases. One
 * that was withdrawn only by the undoing of a rollback counts as it was before that rollback. */
static bool is_ruled_out(struct releases *now, const struct digest *digest, uint64_t time_ms)
{
    return releases_state_of(now, digest) == RELEASE_WITHDRAWN &&
           rollback_undone_restore_ms(now->txn, now->repository, digest) <= time_ms;
}

/* A tag returns to the release from which it was taken, even if that entered after the bad one.
 * Returns the last time at which such a release got its tag. */
static uint64_t last_predecessor_ms(struct releases *now, const struct digest *digest)
{
    struct tag_interval interval;
    uint64_t last_ms = 0;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, now->txn, now->repository, digest) {
        INTERVAL_FOR_EACH_BACK (interval, now->txn, now->repository, tag, SIZE_MAX) {
            if (!digest_equal(&interval.digest, digest) &&
                !is_ruled_out(now, &interval.digest, interval.from_ms)) {
                last_ms = interval.from_ms > last_ms ? interval.from_ms : last_ms;
                break;
            }
        }
    }
    return last_ms;
}

/* The change at that time may have replaced a release that was withdrawn since. The rollback then
 * undoes that release too. Returns the time of the earliest change to undo. */
static uint64_t skip_withdrawn(struct releases *now, uint64_t began_ms)
{
    struct releases before, after;
    uint64_t last_ms;

    do {
        last_ms = began_ms;
        releases_open(now->txn, now->stage, now->repository, AT(last_ms - 1), &before);
        releases_open(now->txn, now->stage, now->repository, AT(last_ms), &after);
        for (size_t i = 0; i < before.list.n; i++) {
            const struct release *old = &before.list.releases[i];
            const struct release *new = release_list_find(&after.list, &old->digest);

            if ((new == NULL || new->has_successor != old->has_successor) &&
                is_ruled_out(now, &old->digest, last_ms - 1)) {
                uint64_t entered_ms = first_entered_ms(&before, &old->digest);

                began_ms = entered_ms < began_ms ? entered_ms : began_ms;
            }
        }
        releases_close(&after);
        releases_close(&before);
    } while (began_ms < last_ms);
    return began_ms;
}

/* For a current release: the time of the change to undo. 0: it was the first. name: its version or
 * commit ID if its earlier builds are undone with it, and otherwise empty. */
static uint64_t release_began_ms(struct releases *now, struct bytes name, uint64_t named_ms,
                                 struct rollback_choice *out)
{
    uint64_t began_ms = first_entered_ms(now, &out->digest);
    uint64_t least_ms = last_predecessor_ms(now, &out->digest) + 1;
    uint64_t built_ms = name.size > 0 ? rebuilds_first_ms(now, name, began_ms) : began_ms;
    struct releases before;

    if (built_ms < began_ms) {
        out->is_retag = false;
        began_ms = built_ms;
        least_ms = 0;
    }
    out->is_retag &= named_ms > began_ms;
    began_ms = out->is_retag ? named_ms : skip_withdrawn(now, began_ms);
    began_ms = began_ms > least_ms ? began_ms : least_ms;
    releases_open(now->txn, now->stage, now->repository, AT(began_ms - 1), &before);
    releases_close(&before);
    return before.list.n > 0 ? began_ms : 0;
}

/* is_build: the wish has the version or commit ID of a current release, with all its rebuilds. */
static enum error judge_named(struct releases *now, const struct rollback_wish *wish, bool is_build,
                              struct rollback_choice *out, uint64_t *began_ms, struct reason *why)
{
    struct bytes tag = rollback_wish_tag(wish);
    struct digest digest;
    uint64_t named_ms = 0;
    bool is_several = rollback_find_image(now->txn, wish, &out->digest, &named_ms) && !is_build;
    bool is_known = out->digest.algorithm != 0;

    if (rollback_check_digest(now->txn, wish, is_several, is_known, why) != OK) {
        return ERROR_INVALID;
    }
    if (is_known && release_list_find(&now->list, &out->digest) != NULL) {
        if (!is_several &&
            (tag.size == 0 || releases_role_of(now, tag, &out->digest) == TAG_PLAIN)) {
            compare_names(now->txn, wish, named_ms, out);
        } else if (stage_is_forward_only(now->txn, wish->stage)) {
            out->outcome = ROLLBACK_MOVING_TAG;
        }
        *began_ms = out->outcome == ROLLBACK_POSSIBLE
                        ? release_began_ms(now, is_build ? tag : BYTES_NONE, named_ms, out)
                        : 0;
    } else if (is_known) {
        out->outcome = releases_state_of(now, &out->digest) == RELEASE_WITHDRAWN
                           ? ROLLBACK_WITHDRAWN
                       : image_has_tag(now->txn, now->repository, &out->digest) ? ROLLBACK_REPLACED
                                                                                : ROLLBACK_ABSENT;
    } else {
        out->outcome = ROLLBACK_ABSENT;
    }
    /* This record outlasts the image and its withdrawal. */
    if (out->outcome == ROLLBACK_ABSENT && tag.size > 0 &&
        deleted_version_find(now->txn, now->repository, tag, &digest)) {
        out->outcome = ROLLBACK_WITHDRAWN;
    }
    return OK;
}

enum error level_11_choose_named(struct catalog_txn *txn, const struct rollback_wish *wish,
                                 struct rollback_choice *out, uint64_t *began_ms,
                                 struct reason *why)
{
    struct rollback_wish named = *wish;
    struct bytes build = BYTES_NONE;
    struct releases now;
    enum error error;

    releases_open(txn, wish->stage, wish->repository, &ENVIRONMENT_NOW, &now);
    if (stage_is_forward_only(txn, wish->stage)) {
        build = rebuilds_find_current(&now, rollback_wish_tag(wish));
    }
    named.release = build.size > 0 ? build : wish->release;
    error = judge_named(&now, &named, build.size > 0, out, began_ms, why);
    releases_close(&now);
    return error;
}
