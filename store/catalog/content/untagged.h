#ifndef STORE_CATALOG_CONTENT_UNTAGGED_H
#define STORE_CATALOG_CONTENT_UNTAGGED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

/* Manifests without a tag: a list of them, and how long they are kept
 * (store/catalog/untagged_lifetime.h). */

struct command_id;
struct outcome;
struct unpacker;

/* The setting of exactly this pattern; false if there is none. */
bool catalog_untagged_lifetime(struct catalog_txn *txn, struct bytes glob, uint64_t *kept_ms);

/* The stamp since which the manifest has had no tag. 0: it has one, or does not exist. */
uint64_t untagged_since(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest);

/* A change of one setting, for previews. */
struct untagged_setting {
    struct bytes glob; /* Empty: the cluster's. */
    uint64_t kept_ms;  /* 0: for ever. */
    bool is_removed;
};
/* The repository's time limit for untagged manifests, in milliseconds. It is at least one grace
 * period, or 0 if there is none. draft may be NULL. */
uint64_t untagged_limit(struct catalog_txn *txn, struct bytes repository,
                        const struct untagged_setting *draft);
/* How long a pull keeps this manifest: for its undo period if it is retired
 * (store/catalog/content/retired.h), and otherwise for that limit. 0: it has a tag, or no limit. */
uint64_t untagged_period(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, const struct untagged_setting *draft);

/* Does any setting let manifests expire, or has a rule retired some
 * (store/catalog/content/retired.h)? */
bool catalog_has_untagged_lifetime(struct catalog_txn *txn);

/* All settings of the lifetime, the cluster's (glob empty) first. kept_ms 0: for ever. */
#define UNTAGGED_LIFETIME_FOR_EACH(glob, kept_ms, txn)                                             \
    PAIR_FOR_EACH (glob, kept_ms, untagged_lifetime_cursor(txn), untagged_lifetime_next)
struct table_cursor untagged_lifetime_cursor(struct catalog_txn *txn);
bool untagged_lifetime_next(struct table_cursor *cursor, struct bytes *glob, uint64_t *kept_ms);

struct untagged {
    struct bytes key; /* To continue after it. Borrowed, like repository. */
    struct bytes repository;
    struct digest digest;
    uint64_t since_ms; /* A stamp. */
};
/* Manifests without a tag after such a key (empty: all), in the order of repositories. */
#define UNTAGGED_FOR_EACH(untagged, txn, after)                                                    \
    RECORD_FOR_EACH (untagged, table_cursor_after(txn, TABLE_UNTAGGED, after, 0), untagged_next)
bool untagged_next(struct table_cursor *cursor, struct untagged *out);

/* glob empty: the cluster's; kept_ms 0: for ever. */
void command_untagged_lifetime_put(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, struct bytes glob, uint64_t kept_ms);
/* Decode and check the body of that command. False: the outcome has failed. */
bool untagged_lifetime_put_read(struct unpacker *body, struct bytes *glob, uint64_t *kept_ms,
                                struct outcome *outcome);
void command_untagged_lifetime_delete(struct buffer *out, const struct command_id *id,
                                      struct bytes actor, struct bytes glob);

/* The manifest is new and has no tag yet, or has lost its last one. */
void untagged_begin(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* It was pushed again: if it has no tag, restart its time. */
void untagged_renew(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* It has a tag now, or has left the repository. */
void untagged_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);

#endif
