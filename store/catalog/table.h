#ifndef STORE_CATALOG_TABLE_H
#define STORE_CATALOG_TABLE_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The tables of the catalog are ordered maps from bytes to bytes in one LMDB file. Any thread
 * can read them from a snapshot (MVCC). Only apply writes them, on the control thread.
 *
 * Every put and delete goes through this module and updates the state hash. That hash is the sum
 * of SHA-256(table, key, value) over all records, modulo 2^256, in four 64-bit words. It
 * excludes the message in a command's result. It depends only on the content and not on the
 * history, so nodes at the same index must have the same hash, and recomputing it verifies the
 * catalog (store/catalog/table_walk.h). */

struct catalog;
struct digest;
struct table_file;
struct table_filler;
struct unpacker;

/* The name of each table, as used in the file and in snapshots. Add tables only at the end, and
 * never rename one. All of them are part of the state hash. The only record that may differ
 * between nodes holds the hash itself and the node's applied index. It has its own LMDB table,
 * which is not listed here. */
#define TABLE_LIST(X)                                                                              \
    X(TABLE_META, "meta")                                                                          \
    X(TABLE_COMMANDS, "commands")                                                                  \
    X(TABLE_COMMAND_ORDER, "command-order")                                                        \
    X(TABLE_REPOSITORIES, "repositories")                                                          \
    X(TABLE_RULES, "rules")                                                                        \
    X(TABLE_LINKS, "links")                                                                        \
    X(TABLE_BLOBS, "blobs")                                                                        \
    X(TABLE_MANIFESTS, "manifests")                                                                \
    X(TABLE_REPOSITORY_MANIFESTS, "repository-manifests")                                          \
    X(TABLE_TAGS, "tags")                                                                          \
    X(TABLE_TAG_INTERVALS, "tag-intervals")                                                        \
    X(TABLE_REFERRERS, "referrers")                                                                \
    X(TABLE_USERS, "users")                                                                        \
    X(TABLE_MEMBERS, "members")                                                                    \
    X(TABLE_JOIN_TOKENS, "join-tokens")                                                            \
    X(TABLE_PIPELINES, "pipelines")                                                                \
    X(TABLE_PROMOTIONS, "promotions")                                                              \
    X(TABLE_PROMOTION_KEYS, "promotion-keys")                                                      \
    X(TABLE_AUDIT, "audit")                                                                        \
    X(TABLE_REFERENCE_COUNTS, "reference-counts")                                                  \
    X(TABLE_HOLDER_SETS, "holder-sets")                                                            \
    X(TABLE_BLOBS_BY_HOLDERS, "blobs-by-holders")                                                  \
    X(TABLE_TAGS_BY_DIGEST, "tags-by-digest")                                                      \
    X(TABLE_RETIRED_MEMBERS, "retired-members")                                                    \
    X(TABLE_STATUSES, "statuses")                                                                  \
    X(TABLE_HOLDS, "holds")                                                                        \
    X(TABLE_MEMBER_LEVELS, "member-levels")                                                        \
    X(TABLE_DRILLS, "drills")                                                                      \
    X(TABLE_SETTINGS, "settings")                                                                  \
    X(TABLE_USAGE, "usage")                                                                        \
    X(TABLE_QUOTAS, "quotas")                                                                      \
    X(TABLE_GRACE_PERIODS, "leases")                                                               \
    X(TABLE_GRACE_ENDS, "lease-ends")                                                              \
    X(TABLE_USES, "uses")                                                                          \
    X(TABLE_DROPS, "drops")                                                                        \
    X(TABLE_DROP_ORDER, "drop-order")                                                              \
    X(TABLE_COLLECTION, "collection")                                                              \
    X(TABLE_EVIDENCE, "evidence")                                                                  \
    X(TABLE_EVIDENCE_AGES, "evidence-ages")                                                        \
    X(TABLE_PROOFS, "proofs")                                                                      \
    X(TABLE_USERS_OF, "users-of")                                                                  \
    X(TABLE_CANDIDATES, "candidates")                                                              \
    X(TABLE_UNTAGGED, "untagged")                                                                  \
    X(TABLE_LEASES, "pins")                                                                        \
    X(TABLE_TOKEN_KEYS, "token-keys")                                                              \
    X(TABLE_REVISIONS, "revisions")                                                                \
    X(TABLE_FORMER_ACCOUNTS, "former-accounts")                                                    \
    X(TABLE_GROUPS, "groups")                                                                      \
    X(TABLE_MEMBERSHIPS, "memberships")                                                            \
    X(TABLE_ROBOTS, "robots")                                                                      \
    X(TABLE_ROBOT_KEYS, "robot-keys")                                                              \
    X(TABLE_IMPORTED, "imported-passwords")                                                        \
    X(TABLE_KEYS, "keys")                                                                          \
    X(TABLE_KEY_NAMES, "key-names")                                                                \
    X(TABLE_ENDED_SESSIONS, "ended-sessions")                                                      \
    X(TABLE_PROVIDERS, "sources")                                                                  \
    X(TABLE_EXTERNAL, "outside-people")                                                            \
    X(TABLE_EXTERNAL_IDS, "outside-ids")                                                           \
    X(TABLE_MAPPINGS, "group-mappings")                                                            \
    X(TABLE_TRUST, "trust-rules")                                                                  \
    X(TABLE_ACCOUNTS, "accounts")                                                                  \
    X(TABLE_REMOTES, "remotes")                                                                    \
    X(TABLE_BLOCKED, "barred-digests")                                                             \
    X(TABLE_GONE_TAGS, "gone-tags")                                                                \
    X(TABLE_PULLS, "last-pulls")                                                                   \
    X(TABLE_PULL_ORDER, "pull-order")                                                              \
    X(TABLE_KNOWN_KEYS, "known-keys")                                                              \
    X(TABLE_VIRTUALS, "virtuals")                                                                  \
    X(TABLE_OWNERS, "virtual-owners")                                                              \
    X(TABLE_FORMER_CAS, "former-cas")                                                              \
    X(TABLE_MEMBER_CERTIFICATES, "member-certificates")                                            \
    X(TABLE_BACKUPS, "backups")                                                                    \
    X(TABLE_MIRRORS, "mirrors")                                                                    \
    X(TABLE_MIRROR_STATES, "mirror-states")                                                        \
    X(TABLE_MIRRORED, "mirrored")                                                                  \
    X(TABLE_RECEIPTS, "receipts")                                                                  \
    X(TABLE_RECEIPTS_OF, "receipts-of")                                                            \
    X(TABLE_TAG_ORDER, "tag-order")                                                                \
    X(TABLE_REPOSITORY_ORDER, "repository-order")                                                  \
    X(TABLE_COMMITS, "commits")                                                                    \
    X(TABLE_COMMIT_OF, "commit-of")                                                                \
    X(TABLE_CACHES, "caches")                                                                      \
    X(TABLE_CACHE_ORDER, "cache-order")                                                            \
    X(TABLE_ALIASES, "aliases")                                                                    \
    X(TABLE_RETENTION_RULES, "keep-rules")                                                         \
    X(TABLE_TAG_PUSHES, "tag-pushes")                                                              \
    X(TABLE_TAG_ENDS, "tag-ends")                                                                  \
    X(TABLE_TAG_END_ORDER, "tag-end-order")                                                        \
    X(TABLE_RETIRED, "retired-manifests")                                                          \
    X(TABLE_DELETED, "deleted-manifests")                                                          \
    X(TABLE_READ_ONLY, "read-only")                                                                \
    X(TABLE_MIRRORED_TAGS, "mirrored-tags")                                                        \
    X(TABLE_RECEIPTS_THROUGH, "receipts-through")                                                  \
    X(TABLE_ACME, "acme")                                                                          \
    X(TABLE_SCANNERS, "scanners")                                                                  \
    X(TABLE_CONFIRMATIONS, "confirmations")                                                        \
    X(TABLE_EVENTS, "events")                                                                      \
    X(TABLE_WEBHOOKS, "webhooks")                                                                  \
    X(TABLE_WEBHOOK_STATES, "webhook-states")                                                      \
    X(TABLE_AWAITED, "awaited-approvals")                                                          \
    X(TABLE_STAGE_RECEIPTS, "stage-receipts")                                                      \
    X(TABLE_SCANS, "scans")                                                                        \
    X(TABLE_STATISTICS, "statistics")                                                              \
    X(TABLE_BUCKET, "bucket")                                                                      \
    X(TABLE_OBJECTS, "objects")                                                                    \
    X(TABLE_UNFILED, "unfiled")                                                                    \
    X(TABLE_EXCEPTIONS, "exceptions")                                                              \
    X(TABLE_SITES, "sites")                                                                        \
    X(TABLE_RELEASE_LISTS, "release-lists")                                                        \
    X(TABLE_WITHDRAWALS, "withdrawals")                                                            \
    X(TABLE_DELETED_VERSIONS, "deleted-versions")                                                  \
    X(TABLE_KEPT_DENY_RULES, "kept-deny-rules")                                                    \
    X(TABLE_LEASE_HOLDERS, "lease-holders")                                                        \
    X(TABLE_PUBLIC, "public-repositories")                                                         \
    X(TABLE_RELEASES, "releases")                                                                  \
    X(TABLE_UNLISTED_TAGS, "unlisted-tags")                                                        \
    X(TABLE_EXCERPTS, "excerpts")                                                                  \
    X(TABLE_SETTING_OWNERS, "owners")                                                              \
    X(TABLE_LAST_USES, "last-uses")

enum table {
#define X(id, name) id,
    TABLE_LIST(X)
#undef X
        TABLE_N
};

const char *table_name(enum table table);

constexpr int TABLE_KEY_MAX = 500; /* In bytes. The limit of LMDB is 511. */

/* A transaction is a frozen view for readers, and a set of changes for apply. The caller keeps
 * it on the stack. */
struct catalog_txn {
    /* Private. */
    struct catalog *catalog;
    struct table_file *file;
    void *mdb;
    bool is_write;
    uint64_t hash[4];
    uint64_t walked, walked_max; /* See store/catalog/content/walk_budget.h. */
};

/* A key consists of parts that are joined by a NUL, so that all keys of a repository are
 * adjacent. A part of variable length, such as a name, must not contain a NUL unless it is the
 * last part. Packed digests and numbers have known lengths. A key that is too long is a bug in
 * the caller, so check lengths first. */
struct table_key {
    size_t size;
    uint8_t data[TABLE_KEY_MAX];
};

void table_key_init(struct table_key *key);
void table_key_add(struct table_key *key, struct bytes part);
void table_key_add_digest(struct table_key *key, const struct digest *digest);
/* Adds the number as eight big-endian bytes, so that keys sort in numeric order. */
void table_key_add_uint(struct table_key *key, uint64_t number);
struct bytes table_key_view(const struct table_key *key);

/* Returns OK or ERROR_NOT_FOUND. value is borrowed until the transaction ends or, in a write
 * transaction, until the next change. */
enum error table_get(struct catalog_txn *txn, enum table table, struct bytes key,
                     struct bytes *value);
/* key and value may be borrowed from the same transaction. */
void table_put(struct catalog_txn *txn, enum table table, struct bytes key, struct bytes value);
/* Returns ERROR_NOT_FOUND if the key does not exist. */
enum error table_delete(struct catalog_txn *txn, enum table table, struct bytes key);

/* Deletes the first record whose key begins with prefix, and copies it to key and value, whose
 * limit must be large enough. Returns false if there is no such record. */
bool table_take_first(struct catalog_txn *txn, enum table table, struct bytes prefix,
                      struct table_key *key, struct buffer *value);
/* Deletes all keys that begin with prefix. BYTES_NONE empties the whole table. */
void table_delete_under(struct catalog_txn *txn, enum table table, struct bytes prefix);

/* An iterator over records in key order. The first table_cursor_next() moves to the first
 * record. Use the loop macros below, which close the cursor on every way out of the loop. */
struct table_cursor {
    /* The current record, borrowed as from table_get(). The caller may shorten both slices. */
    struct bytes key, value;
    struct catalog_txn *txn;
    size_t prefix_size;
    /* Private. */
    enum table table;
    bool is_backward, is_over;
    void *mdb;
    struct table_key start;
};

/* Returns a cursor that starts at the first key >= from, and continues while keys begin with the
 * first prefix_size bytes of from. from is copied. */
struct table_cursor table_cursor(struct catalog_txn *txn, enum table table, struct bytes from,
                                 size_t prefix_size);

/* Like table_cursor(), but starts at the first key > after. */
struct table_cursor table_cursor_after(struct catalog_txn *txn, enum table table,
                                       struct bytes after, size_t prefix_size);

/* Like table_cursor(), but moves backward from the last key < before. before must not be empty. */
struct table_cursor table_cursor_back(struct catalog_txn *txn, enum table table,
                                      struct bytes before, size_t prefix_size);
/* Returns a cursor over all keys that begin with prefix. BYTES_NONE selects the whole table. */
struct table_cursor table_cursor_under(struct catalog_txn *txn, enum table table,
                                       struct bytes prefix);

/* Returns a cursor over the keys that begin with prefix and are greater than after, which may be
 * any key, or empty. */
struct table_cursor table_cursor_page(struct catalog_txn *txn, enum table table,
                                      struct bytes prefix, struct bytes after);
/* Like table_cursor_under(), in reverse order. */
struct table_cursor table_cursor_back_under(struct catalog_txn *txn, enum table table,
                                            struct bytes prefix);

/* Returns a cursor without records. Use it for names that cannot occur in a key. */
struct table_cursor table_cursor_none(void);
/* Moves to the next record. Returns false at the end, and in all later calls. */
bool table_cursor_next(struct table_cursor *cursor);
void table_cursor_close(struct table_cursor *cursor);
/* The current key without the prefix. */
struct bytes table_cursor_rest(const struct table_cursor *cursor);

/* table_cursor_next() and table_cursor_rest(), for loops over names. */
bool table_cursor_next_rest(struct table_cursor *cursor, struct bytes *rest);

/* Copies the first key of a new cursor, for loops that change the table. Returns false if there
 * is no key. */
bool table_first_key(struct table_cursor cursor, struct table_key *out);

/* The body of these loops may use break, continue and return. It must not end the transaction or
 * change the table. The header of each table has a loop over its decoded records, such as
 * REMOTE_FOR_EACH. */

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names of variables. */
#define SCOPED_CURSOR(name) struct table_cursor name [[gnu::cleanup(table_cursor_close)]]
/* Declares row, a struct table_cursor. */
#define ROW_FOR_EACH(row, cursor) for (SCOPED_CURSOR(row) = (cursor); table_cursor_next(&row);)
#define TABLE_FOR_EACH(row, txn, table) ROW_FOR_EACH (row, table_cursor(txn, table, BYTES_NONE, 0))
/* record is a variable of the caller. bool next(struct table_cursor *, TYPE *record) fills it
 * from the next matching row, so the compiler checks its type. */
#define RECORD_FOR_EACH(record, cursor, next)                                                      \
    for (SCOPED_CURSOR(cursor_of_##record) = (cursor); next(&cursor_of_##record, &record);)
/* Like RECORD_FOR_EACH with two variables, for records that do not contain their key. */
#define PAIR_FOR_EACH(key, record, cursor, next)                                                   \
    for (SCOPED_CURSOR(cursor_of_##key) = (cursor); next(&cursor_of_##key, &key, &record);)
/* A loop for iterators that have more state than a cursor. start is a struct TYPE, which is
 * passed to TYPE_next() and TYPE_close(). */
#define WALK_FOR_EACH(record, type, start)                                                         \
    for (struct type walk_of_##record [[gnu::cleanup(type##_close)]] = (start);                    \
         type##_next(&walk_of_##record, &record);)
/* Like RECORD_FOR_EACH, for a next(cursor, ..., &record) that selects records by further
 * arguments. These arguments are evaluated for each record. */
#define RECORD_FOR_EACH_WHERE(record, cursor, next, ...)                                           \
    for (SCOPED_CURSOR(cursor_of_##record) = (cursor);                                             \
         next(&cursor_of_##record, __VA_ARGS__, &record);)
/* NOLINTEND(bugprone-macro-parentheses) */

uint64_t table_count(struct catalog_txn *txn, enum table table);

/* Use this instead of unpack_end() for records: stops the node, naming the table, if one is
 * malformed. */
void record_check(const struct unpacker *in, enum table table);
/* Write and read a record that is a single number. number_get() returns 0 if there is no record. */
void number_put(struct catalog_txn *txn, enum table table, struct bytes key, uint64_t number);
uint64_t number_get(struct catalog_txn *txn, enum table table, struct bytes key);
/* Decode the value of such a record. */
uint64_t number_read(enum table table, struct bytes value);

/* Append a record; the transaction's hash does not change. ERROR_CORRUPT: the keys are out of
 * order. */
enum error table_filler_put(struct table_filler *filler, enum table table, struct bytes key,
                            struct bytes value);
/* Call this before the transaction ends; the next put continues in the next transaction. */
void table_filler_pause(struct table_filler *filler);

/* Add a record to a state hash. */
void state_hash_add(uint64_t hash[4], enum table table, struct bytes key, struct bytes value);
/* Like state_hash_add(), for a table that only a newer version knows, given by its name. */
void state_hash_add_unknown(uint64_t hash[4], const char *name, struct bytes key,
                            struct bytes value);
void state_hash_format(const uint64_t hash[4], char text[65]);

#endif
