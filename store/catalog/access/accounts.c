/* TABLE_ACCOUNTS: person, account -> "1". The first lookup after the cluster has reached
 * LEVEL_4 fills the table from all users, and records that in TABLE_META. */

#include "store/catalog/access/accounts.h"

#include "base/bytes.h"
#include "store/catalog/access/users.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#define IS_MADE BYTES_LITERAL("accounts-made")

static void add(struct catalog_txn *txn, const struct table_key *key)
{
    table_put(txn, TABLE_ACCOUNTS, table_key_view(key), BYTES_LITERAL("1"));
}

static void add_all(struct catalog_txn *txn)
{
    struct user_record user;

    USER_FOR_EACH (user, txn) {
        if (user.person.size > 0) {
            struct table_key key = key_of_names(user.person, user.name);

            add(txn, &key);
        }
    }
}

bool accounts_exist(struct catalog_txn *txn, struct bytes person)
{
    struct table_key prefix = key_of_names(person, BYTES_NONE), first;
    struct user_record user;

    if (replays_below(txn, LEVEL_4)) {
        USER_FOR_EACH (user, txn) {
            if (bytes_equal(user.person, person)) {
                return true;
            }
        }
        return false;
    }
    if (number_get(txn, TABLE_META, IS_MADE) == 0) {
        add_all(txn);
        number_put(txn, TABLE_META, IS_MADE, 1);
    }
    return table_first_key(table_cursor_under(txn, TABLE_ACCOUNTS, table_key_view(&prefix)),
                           &first);
}

static struct table_key key_of_account(struct bytes person, struct bytes name)
{
    return person.size > 0 ? key_of_names(person, name) : (struct table_key){.size = 0};
}

struct account_move account_move_of(struct bytes name, struct bytes old_person,
                                    struct bytes new_person)
{
    return (struct account_move){key_of_account(old_person, name),
                                 key_of_account(new_person, name)};
}

void account_move_store(struct catalog_txn *txn, const struct account_move *move)
{
    if (number_get(txn, TABLE_META, IS_MADE) == 0 ||
        bytes_equal(table_key_view(&move->from), table_key_view(&move->to))) {
        return;
    }
    if (move->from.size > 0) {
        (void)!table_delete(txn, TABLE_ACCOUNTS, table_key_view(&move->from));
    }
    if (move->to.size > 0) {
        add(txn, &move->to);
    }
}
