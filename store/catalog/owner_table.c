#include "store/catalog/owner_table.h"

#include "base/assert.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* TABLE_SETTING_OWNERS: kind, name -> the pattern. */

constexpr size_t KEY_PREFIX_SIZE = 2; /* The kind, and the separator. */

static struct table_key owner_key(enum owned_kind kind, struct bytes name)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add(&key, bytes_of(&kind, sizeof kind));
    table_key_add(&key, name);
    return key;
}

struct bytes catalog_owner(struct catalog_txn *txn, enum owned_kind kind, struct bytes name)
{
    struct table_key key;
    struct bytes owner;

    if (kind == OWNED_NONE || name.size > NAME_MAX_SIZE) {
        return BYTES_NONE;
    }
    key = owner_key(kind, name);
    return table_get(txn, TABLE_SETTING_OWNERS, table_key_view(&key), &owner) == OK ? owner
                                                                                    : BYTES_NONE;
}

struct table_cursor owner_table_cursor(struct catalog_txn *txn, enum owned_kind kind)
{
    return table_cursor_under(txn, TABLE_SETTING_OWNERS, bytes_of(&kind, sizeof kind));
}

struct ownership ownership_unpack(struct bytes key, struct bytes value)
{
    CHECK(key.size > KEY_PREFIX_SIZE);
    return (struct ownership){key.data[0], bytes_slice(key, KEY_PREFIX_SIZE, key.size), value};
}

void owner_table_put(struct catalog_txn *txn, const struct ownership *ownership)
{
    struct table_key key = owner_key(ownership->kind, ownership->name);

    if (ownership->owner.size > 0) {
        table_put(txn, TABLE_SETTING_OWNERS, table_key_view(&key), ownership->owner);
    } else {
        (void)table_delete(txn, TABLE_SETTING_OWNERS, table_key_view(&key));
    }
}
