#ifndef STORE_CATALOG_MIGRATIONS_RELEASES_CURSOR_H
#define STORE_CATALOG_MIGRATIONS_RELEASES_CURSOR_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* In TABLE_META: the releases from before LEVEL_9 are not all recorded yet
 * (promotion/migrations/release_migration.h). It is here because a rename must wait for them. */
#define RELEASES_MIGRATION_KEY BYTES_LITERAL("releases-cursor")
/* The same for the ledgers of LEVEL_12 (promotion/migrations/ledger_migration.h). */
#define LEDGER_MIGRATION_KEY BYTES_LITERAL("ledger-cursor")

/* Does the leader still have to propose releases.migrate? */
static inline bool catalog_releases_are_due(struct catalog_txn *txn)
{
    struct bytes cursor;

    return table_get(txn, TABLE_META, RELEASES_MIGRATION_KEY, &cursor) == OK ||
           table_get(txn, TABLE_META, LEDGER_MIGRATION_KEY, &cursor) == OK;
}

#endif
