/* Grace periods, uses and drops: the tables for the decisions of gc.collect. Every command that
 * links, unlinks, puts or deletes content keeps them up to date.
 *   TABLE_GRACE_PERIODS  repository (or nothing), digest -> period
 *   TABLE_GRACE_ENDS     period, repository, digest -> unnamed, or nothing: the same, as queues
 *   TABLE_USES           digest -> number of links, manifests and scans that keep it; absent for 0
 *   TABLE_DROPS          digest -> time of its last drop
 *   TABLE_DROP_ORDER     time, digest -> (nothing)
 *
 * period: the enum grace_cause in the highest byte, so that each cause has its own queue, and a
 * stamp in the others. That is the end for GRACE_UNKNOWN, and otherwise the beginning.
 *
 * An undo period is stored like the grace period of a link in the repository UNDO_NAME.
 *
 * unnamed: the grace period's part of the repository's unnamed bytes
 * (store/catalog/content/quota.h). */

#include "store/catalog/content/grace.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/slow_pushes.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#define DROPS_FORGOTTEN_KEY BYTES_LITERAL("drops-forgotten")
#define UNDO_NAME           BYTES_LITERAL("(undo)") /* No repository can have this name. */
constexpr unsigned CAUSE_SHIFT = 56;

uint64_t command_stamp(const struct catalog_txn *txn)
{
    PRE(txn->is_write);
    return txn->catalog->state.stamp_ms;
}

/* --- grace periods ---------------------------------------------------------------------------- */

static enum grace_cause cause_of(uint64_t period)
{
    return (enum grace_cause)(period >> CAUSE_SHIFT);
}

static uint64_t period_make(enum grace_cause cause, uint64_t began_ms)
{
    return (uint64_t)cause << CAUSE_SHIFT | began_ms;
}

/* The end of a grace period that began at this stamp, by the present setting. */
static uint64_t end_by_setting(struct catalog_txn *txn, enum grace_cause cause, uint64_t began_ms)
{
    struct grace_changes changes = catalog_grace_changes(txn);
    struct collection_setting setting;
    uint64_t until_ms, promised_ms;

    if (began_ms <= changes.over_ms) {
        return changes.over_ms;
    }
    catalog_collection_setting(txn, &setting);
    until_ms = began_ms + grace_granted_ms(&setting);
    /* Until the setting was shortened, HEADs may have relied on this period without a write. */
    promised_ms = cause == GRACE_DELETION ? 0 : changes.shortened_ms + setting.grace_ms;
    return until_ms > promised_ms ? until_ms : promised_ms;
}

/* The end of a grace period, which decides when its content may be collected. Within a cause, a
 * later period never ends earlier, so the queues stay in order whatever the setting is. */
static uint64_t period_end(struct catalog_txn *txn, uint64_t period)
{
    uint64_t stamp_ms = period & ((1ull << CAUSE_SHIFT) - 1), latest_ms;
    enum grace_cause cause = cause_of(period);

    if (period == 0 || replays_below(txn, LEVEL_10)) {
        return period;
    }
    if ((cause == GRACE_DELETION || cause == GRACE_UNDO) && stamp_ms <= catalog_released(txn)) {
        return GRACE_RELEASED;
    }
    if (cause == GRACE_UNDO) { /* Stamps stay ahead after clocks that were wrong are set back. */
        return stamp_at(txn, stamp_time(txn, stamp_ms) + UNDO_PERIOD_MS);
    }
    if (cause != GRACE_UNKNOWN) {
        return end_by_setting(txn, cause, stamp_ms);
    }
    latest_ms = end_by_setting(txn, cause, catalog_level_since(txn, LEVEL_10));
    return stamp_ms < latest_ms ? stamp_ms : latest_ms;
}

/* 0: there is none. */
static uint64_t period_of(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    return number_get(txn, TABLE_GRACE_PERIODS, table_key_view(&key));
}

static struct table_key end_key(uint64_t period, struct bytes repository,
                                const struct digest *digest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, period);
    table_key_add(&key, repository);
    table_key_add_digest(&key, digest);
    return key;
}

uint64_t catalog_grace_until(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest)
{
    uint64_t period = period_of(txn, repository, digest);

    if (cause_of(period) == GRACE_PUSH && repository.size > 0) {
        uint64_t renewed = period_make(GRACE_PUSH, slow_push_renewal(txn, repository, digest));

        period = renewed > period ? renewed : period;
    }
    return period_end(txn, period);
}

bool catalog_grace_is_of_deletion(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest)
{
    return cause_of(period_of(txn, repository, digest)) == GRACE_DELETION;
}

static uint64_t unnamed_in(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, uint64_t period)
{
    struct table_key key = end_key(period, repository, digest);
    struct bytes value;

    return period > 0 && table_get(txn, TABLE_GRACE_ENDS, table_key_view(&key), &value) == OK &&
                   value.size > 0
               ? number_read(TABLE_GRACE_ENDS, value)
               : 0;
}

uint64_t grace_unnamed(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest)
{
    return unnamed_in(txn, repository, digest, period_of(txn, repository, digest));
}

/* The new value for grace_unnamed(). Manifests may have grace periods too, but never count as
 * unnamed. */
static uint64_t unnamed_now(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest)
{
    struct blob_record blob;

    return repository.size > 0 && !replays_below(txn, QUOTA_NAMED_LEVEL) &&
                   catalog_link(txn, repository, digest) == OK &&
                   catalog_blob(txn, digest, &blob) == OK
               ? blob.size
               : 0;
}

void grace_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);
    uint64_t period = period_of(txn, repository, digest);
    enum error error;

    if (period == 0) {
        return;
    }
    usage_add_unnamed(txn, repository, -(int64_t)unnamed_in(txn, repository, digest, period));
    error = table_delete(txn, TABLE_GRACE_PERIODS, table_key_view(&key));
    CHECK(error == OK);
    key = end_key(period, repository, digest);
    error = table_delete(txn, TABLE_GRACE_ENDS, table_key_view(&key));
    CHECK(error == OK);
}

/* Replace the grace period, if there is one. */
static void period_put(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest, uint64_t period, uint64_t unnamed)
{
    struct table_key key = key_of_name_digest(repository, digest);

    grace_end(txn, repository, digest);
    number_put(txn, TABLE_GRACE_PERIODS, table_key_view(&key), period);
    key = end_key(period, repository, digest);
    if (unnamed > 0) {
        number_put(txn, TABLE_GRACE_ENDS, table_key_view(&key), unnamed);
        usage_add_unnamed(txn, repository, (int64_t)unnamed);
    } else {
        table_put(txn, TABLE_GRACE_ENDS, table_key_view(&key), BYTES_NONE);
    }
}

void grace_grant(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                 enum grace_cause cause, uint64_t time_ms)
{
    uint64_t period = period_of(txn, repository, digest), until_ms = period_end(txn, period);
    uint64_t unnamed = unnamed_now(txn, repository, digest);
    bool was_deletion = cause_of(period) == GRACE_DELETION;
    struct collection_setting setting;

    PRE(cause == GRACE_PUSH || cause == GRACE_DELETION);
    catalog_collection_setting(txn, &setting);
    if (until_ms >= time_ms + setting.grace_ms && !(was_deletion && cause == GRACE_PUSH) &&
        unnamed_in(txn, repository, digest, period) == unnamed) {
        return;
    }
    if (until_ms > time_ms && !was_deletion) {
        cause = GRACE_PUSH; /* A deletion does not take back what a push was promised. */
    }
    period = !replays_below(txn, LEVEL_10) ? period_make(cause, time_ms)
                                           : time_ms + grace_granted_ms(&setting);
    period_put(txn, repository, digest, period, unnamed);
}

void grace_follow_push(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest)
{
    period_put(txn, repository, digest,
               period_make(GRACE_PUSH, slow_push_renewal(txn, repository, digest)),
               grace_unnamed(txn, repository, digest));
}

/* The period goes on, because it may also keep the content of a deleted repository. */
void grace_linked(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms)
{
    if (cause_of(period_of(txn, BYTES_NONE, digest)) == GRACE_PUSH) {
        grace_end(txn, BYTES_NONE, digest);
        grace_grant(txn, BYTES_NONE, digest, GRACE_DELETION, time_ms);
    }
}

struct table_cursor grace_cursor(struct catalog_txn *txn, enum grace_cause cause)
{
    const uint8_t prefix = (uint8_t)cause;

    return table_cursor_under(txn, TABLE_GRACE_ENDS, bytes_of(&prefix, 1));
}

bool grace_next(struct table_cursor *cursor, struct grace *out)
{
    uint64_t period;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    period = key_take_number(&cursor->key);
    out->until_ms = period_end(cursor->txn, period);
    out->cause = cause_of(period);
    out->repository = key_take_name(&cursor->key);
    out->repository.size = out->cause == GRACE_UNDO ? 0 : out->repository.size;
    key_take_digest(&cursor->key, &out->digest);
    return true;
}

bool grace_first_due(struct catalog_txn *txn, uint64_t now_ms, struct grace_due *out)
{
    out->until_ms = UINT64_MAX;
    for (enum grace_cause cause = 0; cause < GRACE_CAUSES; cause++) {
        SCOPED_CURSOR(cursor) = grace_cursor(txn, cause);
        struct grace grace;

        if (grace_next(&cursor, &grace) && grace.until_ms < out->until_ms) {
            CHECK(grace.repository.size <= sizeof out->name);
            memcpy(out->name, grace.repository.data, grace.repository.size);
            out->name_size = grace.repository.size;
            out->digest = grace.digest;
            out->until_ms = grace.until_ms;
            out->cause = cause;
        }
    }
    return out->until_ms <= now_ms;
}

/* --- undo periods ----------------------------------------------------------------------------- */

void undo_period_begin(struct catalog_txn *txn, const struct digest *digest, uint64_t began_ms)
{
    uint64_t before = period_of(txn, UNDO_NAME, digest), period = period_make(GRACE_UNDO, began_ms);

    if (catalog_level(txn) < LEVEL_12 || period <= before) {
        return;
    }
    if (before == 0) {
        content_ref(txn, digest);
    }
    period_put(txn, UNDO_NAME, digest, period, 0);
}

void undo_period_end(struct catalog_txn *txn, const struct digest *digest)
{
    grace_end(txn, UNDO_NAME, digest);
    (void)content_unref(txn, digest); /* The caller drops the content, or its grace period will. */
}

uint64_t catalog_undo_until(struct catalog_txn *txn, const struct digest *digest)
{
    return period_end(txn, period_of(txn, UNDO_NAME, digest));
}

/* --- uses ------------------------------------------------------------------------------------- */

uint64_t catalog_uses(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest);

    return number_get(txn, TABLE_USES, table_key_view(&key));
}

uint64_t catalog_lasting_uses(struct catalog_txn *txn, const struct digest *digest)
{
    return catalog_uses(txn, digest) - (period_of(txn, UNDO_NAME, digest) != 0 ? 1 : 0);
}

void content_ref(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest);

    number_put(txn, TABLE_USES, table_key_view(&key), catalog_uses(txn, digest) + 1);
}

bool content_unref(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest);
    uint64_t count = catalog_uses(txn, digest);
    enum error error;

    CHECK(count > 0);
    if (count > 1) {
        number_put(txn, TABLE_USES, table_key_view(&key), count - 1);
        return false;
    }
    error = table_delete(txn, TABLE_USES, table_key_view(&key));
    CHECK(error == OK);
    return true;
}

/* --- drops ------------------------------------------------------------------------------------ */

static struct table_key drop_key(uint64_t time_ms, const struct digest *digest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, time_ms);
    table_key_add_digest(&key, digest);
    return key;
}

void drop_note(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms)
{
    struct table_key key = key_of_digest(digest), order;
    uint64_t before_ms = number_get(txn, TABLE_DROPS, table_key_view(&key));

    if (before_ms > 0) {
        enum error error;

        order = drop_key(before_ms, digest);
        error = table_delete(txn, TABLE_DROP_ORDER, table_key_view(&order));
        CHECK(error == OK);
    }
    number_put(txn, TABLE_DROPS, table_key_view(&key), time_ms);
    order = drop_key(time_ms, digest);
    table_put(txn, TABLE_DROP_ORDER, table_key_view(&order), BYTES_NONE);
}

struct table_cursor drop_cursor(struct catalog_txn *txn, const struct drop *after)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, after->time_ms);
    if (after->digest.algorithm != 0) {
        table_key_add_digest(&key, &after->digest);
    }
    return table_cursor_after(txn, TABLE_DROP_ORDER, table_key_view(&key), 0);
}

bool drop_next(struct table_cursor *cursor, struct drop *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->time_ms = key_take_number(&cursor->key);
    key_take_digest(&cursor->key, &out->digest);
    return true;
}

static bool drop_first(struct catalog_txn *txn, struct drop *out)
{
    SCOPED_CURSOR(cursor) = table_cursor_under(txn, TABLE_DROP_ORDER, BYTES_NONE);

    return drop_next(&cursor, out);
}

void drops_forget(struct catalog_txn *txn, uint64_t time_ms, size_t max)
{
    struct drop first;

    for (; max > 0 && drop_first(txn, &first); max--) {
        struct table_key key;
        enum error error;

        if (first.time_ms > time_ms || time_ms - first.time_ms < DROPS_KEPT_MS) {
            return;
        }
        key = drop_key(first.time_ms, &first.digest);
        error = table_delete(txn, TABLE_DROP_ORDER, table_key_view(&key));
        CHECK(error == OK);
        key = key_of_digest(&first.digest);
        error = table_delete(txn, TABLE_DROPS, table_key_view(&key));
        CHECK(error == OK);
        number_put(txn, TABLE_META, DROPS_FORGOTTEN_KEY, first.time_ms);
    }
}

/* If the content's record is older than the claim, it was not dropped since. Otherwise the list of
 * drops decides, unless as_of_ms is older than the list. */
bool claim_holds(struct catalog_txn *txn, const struct digest *digest, uint64_t as_of_ms)
{
    struct table_key key = key_of_digest(digest);
    struct blob_record blob;

    if (catalog_blob(txn, digest, &blob) == OK && blob.generation <= as_of_ms) {
        return true;
    }
    return number_get(txn, TABLE_META, DROPS_FORGOTTEN_KEY) <= as_of_ms &&
           number_get(txn, TABLE_DROPS, table_key_view(&key)) <= as_of_ms;
}

bool claim_check(struct catalog_txn *txn, const struct digest *digest, uint64_t as_of_ms,
                 struct outcome *outcome)
{
    if (claim_holds(txn, digest, as_of_ms)) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_UNAVAILABLE,
                       "garbage collection removed the content during the push: push it again");
    return false;
}
