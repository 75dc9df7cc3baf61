#ifndef STORE_CATALOG_CONTENT_RENAMES_H
#define STORE_CATALOG_CONTENT_RENAMES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Renaming repositories. One entry moves all records of a repository to its new name: tags, images,
 * leases, last pulls. A long history follows in further ones
 * (store/catalog/content/history_move.h). No content moves, because blobs do not depend on names.
 *
 * The old name may remain as an alias for a time. An alias is not a repository: requests for it
 * become requests for the new name (node/http/remote_name.c), with the rights on that. Meanwhile
 * pushes cannot create a repository with the old name; if a promotion does, the alias has no effect
 * while that repository exists. It has none in a promotion-only stage. */

struct command_id;
struct digest;

constexpr unsigned ALIASES_MAX = 1000;
constexpr uint64_t ALIAS_MAX_MS = 3650ull * 24 * 3600 * 1000;
/* The most records that one entry may move, because it holds up all others meanwhile. An image with
 * one tag and ten layers has about 30. */
constexpr unsigned RENAME_RECORDS_MAX = 100000;

struct alias {
    struct bytes name, repository; /* The old and the new name. */
    uint64_t until_ms;             /* In the log's time. */
};

/* Look up an alias. ERROR_NOT_FOUND: the name is not an alias (any more). */
enum error catalog_alias(struct catalog_txn *txn, struct bytes name, struct alias *out);

/* All aliases in effect, in bytewise order. */
#define ALIAS_FOR_EACH(alias, txn)                                                                 \
    RECORD_FOR_EACH (alias, table_cursor_under(txn, TABLE_ALIASES, BYTES_NONE), alias_next)
bool alias_next(struct table_cursor *cursor, struct alias *out);

/* One digest over all current holds. store/ cannot tell what a freeze covers, so the node that
 * proposes a renaming checks that, and sends this digest to show which holds it saw. */
void catalog_holds_mark(struct catalog_txn *txn, struct digest *out);

/* Both names must accept pushes. alias_ms: how long the old one remains as an alias; 0: not at all.
 * ERROR_REPOSITORY_UNKNOWN. ERROR_CONFLICT: the new name exists, or is an alias of another
 * repository, or only one of them is a cache. ERROR_BUSY: an image of the repository has an open
 * promotion, an upgrade is unfinished (catalog_order_is_due()), a history is moving, or the holds
 * differ from `holds` (NULL: ignore them). ERROR_DENIED: the repository is too large, it would
 * leave a deny rule, or there are ALIASES_MAX already. ERROR_PROMOTION_ONLY, ERROR_NAME_TAKEN, as
 * for pushes. */
void command_repository_rename(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes from, struct bytes to, uint64_t alias_ms,
                               const struct digest *holds);
/* End an alias. ERROR_NOT_FOUND. */
void command_alias_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_ALIASES. */
void alias_unpack(struct bytes name, struct bytes value, struct alias *out);
/* Is its time over? The record stays until the next renaming. */
bool alias_has_ended(struct catalog_txn *txn, const struct alias *alias);

#endif
