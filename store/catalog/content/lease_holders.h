#ifndef STORE_CATALOG_CONTENT_LEASE_HOLDERS_H
#define STORE_CATALOG_CONTENT_LEASE_HOLDERS_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* Holders that sync their leases, from LEVEL_9 on.
 *
 * Silence is no evidence that an image has stopped running, so a synced lease does not expire. A
 * sync renews every lease that it still needs. A lease whose end had passed when a complete sync
 * started was therefore not among them, and that sync deletes it. This never ends a lease early, so
 * it needs no further permission.
 *
 * Anybody can claim a holder's name, so each account that uses the name has its own record, and a
 * lease lists the accounts that sync it. It is deleted when the last of them gives it up.
 *
 * Clients of version 0.8 do not report that a sync is complete. Their requests are noted at most
 * four times in a lease's lifetime. Such a note counts as a complete sync once the next one follows
 * without a silence in between. */

struct command_context;
struct command_id;
struct lease;
struct outcome;
struct unpacker;

/* For each account. The leases of further holders are not synced: they expire. */
constexpr unsigned LEASE_HOLDERS_MAX = 1000;

struct lease_holder {
    struct bytes account, name;
    uint64_t synced_ms; /* The stamp of its last complete sync, or else of its first lease. */
    uint64_t for_ms;    /* The lifetime of its leases. */
    uint64_t due_ms;    /* A time of day before which a sync need not look for leases to delete. */
};

/* All holders, by account and name. They borrow from the transaction. */
#define LEASE_HOLDER_FOR_EACH(holder, txn)                                                         \
    RECORD_FOR_EACH (holder, table_cursor_under(txn, TABLE_LEASE_HOLDERS, BYTES_NONE),             \
                     lease_holder_next)
bool lease_holder_next(struct table_cursor *cursor, struct lease_holder *out);
/* Has it completed no sync for the lifetime of its leases? now_ms is a time of day. */
bool lease_holder_is_silent(struct catalog_txn *txn, const struct lease_holder *holder,
                            uint64_t now_ms);

/* One image of a sync. */
struct lease_sync {
    const struct lease *lease;
    uint64_t for_ms;
    bool will_finish; /* The client reports when its sync is complete. */
};
/* Is command_lease_sync() needed even if the lease lasts long enough? */
bool lease_sync_is_news(struct catalog_txn *txn, struct bytes account,
                        const struct lease_sync *sync, uint64_t now_ms);
/* Create or extend the lease, and keep it until the actor's holder gives it up. */
void command_lease_sync(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct lease_sync *sync);
/* The actor's holder has leased all its images since started_ms, a time of day. Fails with
 * ERROR_NOT_FOUND if there is no such holder. */
void command_lease_sync_finish(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes holder, uint64_t started_ms);
/* Remove a holder with its synced leases, except those that have no end. Fails with ERROR_NOT_FOUND
 * if there is no such holder. */
void command_lease_holder_forget(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes account, struct bytes holder);

/* For the table of commands. */
void apply_lease_sync(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome);

#endif
