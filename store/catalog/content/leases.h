#ifndef STORE_CATALOG_CONTENT_LEASES_H
#define STORE_CATALOG_CONTENT_LEASES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

/* Leases keep a manifest in its repository even without a tag (struct lease:
 * store/catalog/untagged_lifetime.h). */

struct command_context;
struct command_id;
struct digest;
struct outcome;
struct unpacker;

/* The leases that are live at now_ms: of one manifest, of a repository (digest NULL), or all
 * (repository empty). now_ms is a time of day. A synced lease stays live past its end
 * (lease_holders.h), and then has the until_ms 0. */
#define LEASE_FOR_EACH(lease, txn, repository, digest, now_ms)                                     \
    WALK_FOR_EACH (lease, lease_walk, lease_walk(txn, repository, digest, now_ms))
/* The leases of one repository, or of all, that follow the lease `after`. If the repository of
 * `after` is empty, the walk begins at the start. */
#define LEASE_FOR_EACH_AFTER(lease, txn, repository, after, now_ms)                                \
    WALK_FOR_EACH (lease, lease_walk, lease_walk_after(txn, repository, after, now_ms))
struct lease_walk {
    /* Private. */
    struct table_cursor cursor;
    uint64_t now_ms;
};
struct lease_walk lease_walk(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest, uint64_t now_ms);
struct lease_walk lease_walk_after(struct catalog_txn *txn, struct bytes repository,
                                   const struct lease *after, uint64_t now_ms);
bool lease_walk_next(struct lease_walk *walk, struct lease *out);
void lease_walk_close(struct lease_walk *walk);
/* The end of the lease with this repository, digest and holder, which may be past. UINT64_MAX: it
 * has none; 0: there is no such lease. */
uint64_t catalog_lease_end(struct catalog_txn *txn, const struct lease *lease);
/* Is this a holder that only the registry itself uses, for a promotion or a revision? */
bool lease_is_reserved(struct bytes holder);
/* The accounts that sync this lease, each followed by a space; empty: it is not synced. Borrowed.
 */
struct bytes catalog_lease_accounts(struct catalog_txn *txn, const struct lease *lease);
constexpr unsigned LEASE_ACCOUNTS_MAX = 2048; /* In bytes. */
/* Read a record of TABLE_LEASES, and return its accounts. Both borrow from the record. */
struct bytes lease_record_unpack(struct bytes key, struct bytes value, struct lease *out);

/* For promotion/, inside its own apply: add a lease, even on a manifest that does not exist. */
void catalog_lease_put(struct catalog_txn *txn, const struct lease *lease);
/* Remove a lease. ERROR_NOT_FOUND: there was none. */
enum error catalog_lease_delete(struct catalog_txn *txn, const struct lease *lease);
/* A tag moves away from a manifest: lease it as one of the tag's last `keep` revisions, so that a
 * rollback is possible. */
void catalog_keep_revision(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct digest *digest, size_t keep);
/* Remove all those leases of a repository. */
void catalog_forget_revisions(struct catalog_txn *txn, struct bytes repository);

void command_lease_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct lease *lease);
/* The same, but a lease that ends later stays as it is. Needs LEVEL_7. */
void command_lease_extend(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct lease *lease);
void command_lease_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct lease *lease);

/* Fails the outcome if a live lease protects the manifest (digest NULL: any of the repository) from
 * deletion; leases of promotions and revisions do not. */
bool leases_check(const struct command_context *context, struct bytes repository,
                  const struct digest *digest, struct outcome *outcome);
/* The manifest is gone: remove its leases. */
void leases_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);

/* --- for lease_holders.c ---------------------------------------------------------------------- */

void lease_pack(struct buffer *out, const struct lease *lease, bool only_extends);
/* The lease must end the body. only_extends NULL: the command cannot have that member. False: the
 * outcome has failed. */
bool lease_unpack(struct unpacker *body, struct lease *out, bool *only_extends,
                  struct outcome *outcome);
/* Create or change a user's lease, which keeps its accounts. False: the outcome has failed. */
bool lease_take(const struct command_context *context, struct lease lease, bool only_extends,
                struct outcome *outcome);
/* The lease must exist. */
void lease_set_accounts(struct catalog_txn *txn, const struct lease *lease, struct bytes accounts);

#endif
