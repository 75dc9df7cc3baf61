#ifndef STORE_CATALOG_MIGRATIONS_RELEASES_CURSOR_H
#define STORE_CATALOG_MIGRATIONS_RELEASES_CURSOR_H

#include "base/bytes.h"
#include "store/catalog/keys.h"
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

/* Is the migration with this key done with the repository, whose name must be valid? Its cursor is
 * a key of TABLE_TAG_INTERVALS, before which everything is done. */
static inline bool migration_has_passed(struct catalog_txn *txn, struct bytes key,
                                        struct bytes repository)
{
    struct table_key end = key_of_name(repository);
    struct bytes cursor;

    end.data[end.size++] = 1; /* After the NUL that ends the name in the keys of its history. */
    return table_get(txn, TABLE_META, key, &cursor) != OK ||
           bytes_compare(table_key_view(&end), cursor) <= 0;
}

#endif
