#ifndef STORE_CATALOG_ACCESS_ACCOUNTS_H
#define STORE_CATALOG_ACCESS_ACCOUNTS_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* The persons who have accounts under other names. From LEVEL_4 on this is an index, so that
 * creating an account or robot takes as long with 100,000 users as with ten. Only for apply. */

/* Does this person own an account with another name? */
bool accounts_exist(struct catalog_txn *txn, struct bytes person);

/* A user's person changes. */
struct account_move {
    struct table_key from, to; /* Empty: the user has no other person. */
};

/* Call this before the user's record changes, because the names may be borrowed from it, */
struct account_move account_move_of(struct bytes name, struct bytes old_person,
                                    struct bytes new_person);
/* and this after the change. */
void account_move_store(struct catalog_txn *txn, const struct account_move *move);

#endif
