#ifndef STORE_CATALOG_CONTENT_QUOTA_H
#define STORE_CATALOG_CONTENT_QUOTA_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Usage and quotas: the size of each repository, updated by every command, and limits for patterns
 * of repositories. Content counts once in each repository that refers to it. A quota limits the sum
 * over the repositories that match its pattern, without unnamed blobs, which belong to unfinished
 * or abandoned pushes and to deleted images. Matching images of remotes are evicted first: if those
 * are too many for one command, it fails with ERROR_CANCELED, and succeeds when it is sent again. A
 * command that would still exceed a quota is refused as a whole (ERROR_DENIED) and changes nothing.
 * Usage over a new quota may stay, but only shrink. */

struct catalog;
struct command_context;
struct command_id;
struct outcome;
struct quota_breach;

/* From this feature level on, unnamed blobs do not count. One that was pushed earlier counts until
 * its grace period ends or is renewed. */
constexpr unsigned QUOTA_NAMED_LEVEL = 3;

constexpr uint64_t QUOTA_NONE = UINT64_MAX;
constexpr int QUOTAS_MAX = 1000;

struct usage {
    uint64_t bytes; /* Blobs and manifests. */
    uint64_t tags;
    uint64_t unnamed; /* The part of bytes that is in blobs that no manifest names. */
};

struct quota {
    uint64_t max_bytes, max_tags; /* QUOTA_NONE: unlimited. */
    struct usage used; /* What the matching repositories use, including unnamed content. */
};

void catalog_usage(struct catalog_txn *txn, struct bytes repository, struct usage *out);
/* The usage of the repositories that match a pattern. Reads each of them, unless the pattern has a
 * quota. */
void catalog_usage_of(struct catalog_txn *txn, struct bytes glob, struct usage *out);
/* The quota with exactly this pattern. ERROR_NOT_FOUND. */
enum error catalog_quota(struct catalog_txn *txn, struct bytes glob, struct quota *out);

/* All quotas, in bytewise order of their patterns. */
#define QUOTA_FOR_EACH(glob, quota, txn)                                                           \
    PAIR_FOR_EACH (glob, quota, table_cursor_under(txn, TABLE_QUOTAS, BYTES_NONE), quota_next)
bool quota_next(struct table_cursor *cursor, struct bytes *glob, struct quota *out);

unsigned quota_level(void);

/* used is ignored. ERROR_BUSY: a cache with that pattern needs a size. */
void command_quota_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes glob, const struct quota *quota);
void command_quota_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Change a repository's usage. catalog_usage() and the quotas may show the change only after the
 * command. */
void usage_add(struct catalog_txn *txn, struct bytes repository, int64_t bytes, int64_t tags);
/* Change the number of its unnamed bytes. */
void usage_add_unnamed(struct catalog_txn *txn, struct bytes repository, int64_t bytes);
/* Read a record of TABLE_QUOTAS. */
void quota_unpack(struct bytes value, struct quota *out);
/* Set the limits of the pattern, and fill quota->used. False: there are too many quotas, and the
 * outcome has failed. */
bool quota_set(const struct command_context *context, struct bytes glob, struct quota *quota,
               struct outcome *outcome);
/* Before a command, and when the catalog closes: discard the changes and breaches for
 * quota_check(). */
void quota_forget(struct catalog *catalog);
/* ERROR_DENIED, with the sentence for a quota that would hold this many bytes. */
enum error quota_refuse_bytes(struct catalog_txn *txn, struct bytes glob, const struct quota *quota,
                              uint64_t bytes, struct reason *why);
/* Makes room for quota_check(): evict_for_quota() (store/catalog/cached/evictions.h). */
typedef bool (*quota_evict)(const struct command_context *context, struct quota_breach *breach,
                            const struct quota *quota);
/* At the end of a successful command: store the changes from usage_add(), and fail the outcome if
 * usage still exceeds a quota after evictions. */
void quota_check(const struct command_context *context, quota_evict evict, struct outcome *outcome);

#endif
