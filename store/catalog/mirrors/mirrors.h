#ifndef STORE_CATALOG_MIRRORS_MIRRORS_H
#define STORE_CATALOG_MIRRORS_MIRRORS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Scheduled mirrors: images of a remote that are fetched before anybody pulls them, and again when
 * their tags move. The settings are a JSON object (store/catalog/remotes/mirror_settings.h);
 * store/catalog/mirrors/mirrored.h has the progress. */

struct command_id;

constexpr unsigned MIRRORS_MAX = 200;
constexpr unsigned MIRROR_NAME_MAX = 63;

struct mirror_record {
    struct bytes name;
    struct bytes settings; /* JSON: mirror_settings_read(). */
    uint64_t revision;     /* The log's time of their last change. */
};

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_mirror(struct catalog_txn *txn, struct bytes name, struct mirror_record *out);
/* By name. Borrowed from the transaction. */
#define MIRROR_FOR_EACH(mirror, txn)                                                               \
    RECORD_FOR_EACH (mirror, table_cursor_under(txn, TABLE_MIRRORS, BYTES_NONE), mirror_next)
bool mirror_next(struct table_cursor *cursor, struct mirror_record *out);

/* Add or change a mirror. settings: from mirror_settings_write(), with whole names
 * (remote_repository_whole()). Repositories that are no longer named are released: their images
 * stay until the remote needs room. ERROR_INVALID: the name or the settings are invalid, or the
 * remote may not have a repository. ERROR_NOT_FOUND: there is no such remote. ERROR_DENIED: there
 * are MIRRORS_MAX already. */
void command_mirror_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name, struct bytes settings);
/* Forget a mirror; the images stay until the remote needs room. ERROR_NOT_FOUND. */
void command_mirror_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name);
/* Sync all its repositories soon, regardless of its schedule. ERROR_NOT_FOUND. */
void command_mirror_run(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_MIRRORS. */
void mirror_unpack(struct bytes name, struct bytes value, struct mirror_record *out);
/* Append the name of a mirror that fetches images of this remote. False: there is none. */
bool mirror_of_remote(struct catalog_txn *txn, struct bytes remote, struct buffer *out);

#endif
