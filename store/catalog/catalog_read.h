#ifndef STORE_CATALOG_CATALOG_READ_H
#define STORE_CATALOG_CATALOG_READ_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Read transactions on the catalog, and lookups of repositories in them. Strings in all records are
 * borrowed from the transaction. */

struct catalog;
struct digest;

/* Begin a consistent view of the current state. End it soon with catalog_read_end(), because the
 * pages it sees cannot be reused meanwhile. At most 1,024 views at a time. */
void catalog_read(struct catalog *catalog, struct catalog_txn *txn);

void catalog_read_end(struct catalog_txn *txn);

/* Applied index and state hash (64 hex digits and NUL) of the view. */
uint64_t catalog_txn_index(struct catalog_txn *txn);
/* False for a reader, which may refuse more than apply does at the cluster's level. */
bool catalog_txn_applies(const struct catalog_txn *txn);
void catalog_txn_hash(struct catalog_txn *txn, char text[65]);

/* Lookups in a repository return ERROR_REPOSITORY_UNKNOWN when it does not exist (invalid names
 * included), else ERROR_MANIFEST_UNKNOWN or ERROR_BLOB_UNKNOWN. A repository exists once content
 * was committed, mounted or put into it, until its last manifest and link are removed. */
enum error catalog_repository_exists(struct catalog_txn *txn, struct bytes repository);

/* Does it have neither a manifest nor a link? An existing repository is only empty if its content
 * was removed before the cluster reached LEVEL_3. */
bool catalog_repository_is_empty(struct catalog_txn *txn, struct bytes repository);

/* OK when the repository links the blob. Manifests are not linked: see catalog_manifest(). */
enum error catalog_link(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest);

/* The names of repositories after a name (empty: all), in bytewise order. */
#define REPOSITORY_FOR_EACH(name, txn, after)                                                      \
    RECORD_FOR_EACH (name, repository_cursor(txn, after), repository_next)
/* Those that begin with a prefix of at most NAME_MAX_SIZE bytes. */
#define REPOSITORY_FOR_EACH_UNDER(name, txn, prefix)                                               \
    RECORD_FOR_EACH (name, table_cursor_under(txn, TABLE_REPOSITORIES, prefix), repository_next)
struct table_cursor repository_cursor(struct catalog_txn *txn, struct bytes after);
bool repository_next(struct table_cursor *cursor, struct bytes *name);
/* The rows of a repository in a table whose keys begin with one; none if the name is invalid. */
struct table_cursor repository_rows(struct catalog_txn *txn, enum table table,
                                    struct bytes repository);

/* The next name after last if it begins with prefix; otherwise empty. Valid until the transaction
 * changes something. */
struct bytes catalog_next_repository(struct catalog_txn *txn, struct bytes last,
                                     struct bytes prefix);

/* The stamp of the newest command in this view (store/catalog/stamps.h). In apply, that is the
 * current command. */
uint64_t catalog_last_stamp(struct catalog_txn *txn);

#endif
