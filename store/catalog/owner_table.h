#ifndef STORE_CATALOG_OWNER_TABLE_H
#define STORE_CATALOG_OWNER_TABLE_H

#include "base/bytes.h"

#include <stdint.h>

/* The stored owners of settings. store/catalog/config/owners.h says what they mean, and changes
 * them. */

struct catalog_txn;
struct table_cursor;

/* The kinds of settings that can have an owner. The numbers are stored. */
enum owned_kind : uint8_t {
    OWNED_NONE, /* Any other kind. */
    OWNED_GROUP,
    OWNED_ROBOT,
    OWNED_WEBHOOK,
    OWNED_RETENTION,
    OWNED_EXCEPTION,
    OWNED_PIPELINE,
};

/* The owner of a setting, borrowed from the transaction. Empty: it is the cluster's, or does not
 * exist, or the kind is OWNED_NONE. */
struct bytes catalog_owner(struct catalog_txn *txn, enum owned_kind kind, struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* A setting with its owner. */
struct ownership {
    enum owned_kind kind;
    struct bytes name, owner;
};

/* Store the owner, or delete it if it is empty. The name has at most NAME_MAX_SIZE bytes. */
void owner_table_put(struct catalog_txn *txn, const struct ownership *ownership);
/* The records of one kind, by name. */
struct table_cursor owner_table_cursor(struct catalog_txn *txn, enum owned_kind kind);
/* Read a record of TABLE_SETTING_OWNERS. The result borrows from both. */
struct ownership ownership_unpack(struct bytes key, struct bytes value);

#endif
