/* Grace periods, uses and drops: the tables for the decisions of gc.collect. Every command that
 * links, unlinks, puts or deletes content keeps them up to date.
 *   TABLE_GRACE_PERIODS  repository (or nothing), digest -> until_ms
 *   TABLE_GRACE_ENDS     until_ms, repository, digest -> unnamed, or nothing: the same, as a queue
 *   TABLE_USES           digest -> number of links, manifests and scans that keep it; absent for 0
 *   TABLE_DROPS          digest -> time of its last drop
 *   TABLE_DROP_ORDER     time, digest -> (nothing)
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
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#define DROPS_FORGOTTEN_KEY BYTES_LITERAL("drops-forgotten")

uint64_t command_stamp(const struct catalog_txn *txn)
{
    PRE(txn->is_write);
    return txn->catalog->state.stamp_ms;
}

/* --- grace periods ---------------------------------------------------------------------------- */

static struct table_key end_key(uint64_t until_ms, struct bytes repository,
                                const struct digest *digest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, until_ms);
    table_key_add(&key, repository);
    table_key_add_digest(&key, digest);
    return key;
}

uint64_t catalog_grace_until(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    return number_get(txn, TABLE_GRACE_PERIODS, table_key_view(&key));
}

/* until_ms: of the grace period; 0: there is none. */
static uint64_t unnamed_until(struct catalog_txn *txn, struct bytes repository,
                              const struct digest *digest, uint64_t until_ms)
{
    struct table_key key = end_key(until_ms, repository, digest);
    struct bytes value;

    return until_ms > 0 && table_get(txn, TABLE_GRACE_ENDS, table_key_view(&key), &value) == OK &&
                   value.size > 0
               ? number_read(TABLE_GRACE_ENDS, value)
               : 0;
}

uint64_t grace_unnamed(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest)
{
    return unnamed_until(txn, repository, digest, catalog_grace_until(txn, repository, digest));
}

/* The new value for grace_unnamed(). Manifests may have grace periods too, but never count as
 * unnamed. */
static uint64_t unnamed_now(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest)
{
    struct blob_record blob;

    return repository.size > 0 && catalog_level(txn) >= QUOTA_NAMED_LEVEL &&
                   catalog_link(txn, repository, digest) == OK &&
                   catalog_blob(txn, digest, &blob) == OK
               ? blob.size
               : 0;
}

void grace_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);
    uint64_t until_ms = catalog_grace_until(txn, repository, digest);
    enum error error;

    if (until_ms == 0) {
        return;
    }
    usage_add_unnamed(txn, repository, -(int64_t)unnamed_until(txn, repository, digest, until_ms));
    error = table_delete(txn, TABLE_GRACE_PERIODS, table_key_view(&key));
    CHECK(error == OK);
    key = end_key(until_ms, repository, digest);
    error = table_delete(txn, TABLE_GRACE_ENDS, table_key_view(&key));
    CHECK(error == OK);
}

/* Grants one and a half times the promised grace period, so that among many HEADs only one per half
 * grace period has to write. */
void grace_grant(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                 uint64_t time_ms)
{
    uint64_t until_ms = catalog_grace_until(txn, repository, digest);
    uint64_t unnamed = unnamed_now(txn, repository, digest);
    struct collection_setting setting;
    struct table_key key;

    catalog_collection_setting(txn, &setting);
    if (until_ms >= time_ms + setting.grace_ms &&
        unnamed_until(txn, repository, digest, until_ms) == unnamed) {
        return;
    }
    grace_end(txn, repository, digest);
    until_ms = time_ms + setting.grace_ms + setting.grace_ms / 2;
    key = key_of_name_digest(repository, digest);
    number_put(txn, TABLE_GRACE_PERIODS, table_key_view(&key), until_ms);
    key = end_key(until_ms, repository, digest);
    if (unnamed > 0) {
        number_put(txn, TABLE_GRACE_ENDS, table_key_view(&key), unnamed);
        usage_add_unnamed(txn, repository, (int64_t)unnamed);
    } else {
        table_put(txn, TABLE_GRACE_ENDS, table_key_view(&key), BYTES_NONE);
    }
}

bool grace_next(struct table_cursor *cursor, struct grace *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->until_ms = key_take_number(&cursor->key);
    out->repository = key_take_name(&cursor->key);
    key_take_digest(&cursor->key, &out->digest);
    return true;
}

bool grace_first_due(struct catalog_txn *txn, uint64_t now_ms, struct grace_due *out)
{
    struct grace grace;

    out->until_ms = UINT64_MAX;
    GRACE_FOR_EACH(grace, txn)
    {
        CHECK(grace.repository.size <= sizeof out->name);
        memcpy(out->name, grace.repository.data, grace.repository.size);
        out->name_size = grace.repository.size;
        out->digest = grace.digest;
        out->until_ms = grace.until_ms;
        break;
    }
    return out->until_ms <= now_ms;
}

/* --- uses ------------------------------------------------------------------------------------- */

uint64_t catalog_uses(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest);

    return number_get(txn, TABLE_USES, table_key_view(&key));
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
