#ifndef STORE_CATALOG_CONTENT_SETTINGS_H
#define STORE_CATALOG_CONTENT_SETTINGS_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* Replication settings: the number of copies, for the cluster and for patterns of repositories.
 * Content in several repositories gets the highest number among them
 * (store/catalog/content/wanted_copies.c). The settings are in the replicated state, so that every
 * node plans with the same numbers. */

struct command_context;
struct command_id;

constexpr unsigned COPIES_DEFAULT = 3;
constexpr unsigned WRITE_QUORUM_DEFAULT = 2;

/* Where content is kept (store/catalog/bucket/objects.h). The numbers are in the log. */
enum content_store : uint8_t {
    STORE_DISK,
    STORE_BOTH,   /* In the bucket, and with all its copies on disks. */
    STORE_BUCKET, /* Once it is in the bucket, its copies on disks are a cache. */
};

/* "disk", "both" or "bucket", and back. False: it is none of them. */
const char *content_store_name(enum content_store store);
bool content_store_parse(struct bytes name, enum content_store *out);

struct replication_setting {
    unsigned copies;          /* Nodes that should hold the content. */
    unsigned write_quorum;    /* Durable copies before a push is answered; at most copies. */
    enum content_store store; /* Other than STORE_DISK: from LEVEL_7 on, with a bucket. */
};

/* The setting of a repository: that of the most specific matching pattern, or else the cluster's;
 * repository empty: the cluster's. Below LEVEL_12, the longest pattern applies, and it still does
 * where it has more copies or a higher quorum. A remote has its own number of copies, and waits for
 * one, because its content can be fetched again. A cache has one copy
 * (store/catalog/content/caches.h). The numbers may exceed the number of members: see
 * setting_for_members() and catalog_write_quorum(). */
void catalog_setting(struct catalog_txn *txn, struct bytes repository,
                     struct replication_setting *out);
/* Both numbers, limited to the number of members. */
struct replication_setting setting_for_members(struct replication_setting setting,
                                               size_t n_members);
/* The durable copies that a push with this setting waits for now. Members that have not finished
 * joining do not count (store/catalog/newcomers.h). */
unsigned catalog_write_quorum(struct catalog_txn *txn, const struct replication_setting *setting);

/* The settings of patterns, in bytewise order; not the cluster's. */
#define REPLICATION_SETTING_FOR_EACH(glob, setting, txn)                                           \
    PAIR_FOR_EACH (glob, setting, replication_setting_cursor(txn), replication_setting_next)
struct table_cursor replication_setting_cursor(struct catalog_txn *txn);
bool replication_setting_next(struct table_cursor *cursor, struct bytes *glob,
                              struct replication_setting *out);

/* Does the cluster's setting, or that of a pattern, name the bucket? */
bool catalog_settings_name_bucket(struct catalog_txn *txn);

/* glob empty: the cluster's setting. copies 0: remove the setting. */
void command_settings_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob, const struct replication_setting *setting);

/* The upgrade of that command's row: at LEVEL_12, another pattern may apply to a repository. */
void settings_upgrade(const struct command_context *context, unsigned former_level);

/* For the catalog's own files: read a record of TABLE_SETTINGS. */
void setting_unpack(struct bytes value, struct replication_setting *out);

#endif
