#include "store/catalog/config/owners.h"

#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* TABLE_SETTING_OWNERS: kind, name -> the pattern. */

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

void owners_state(struct buffer *owners, enum owned_kind kind, struct bytes name,
                  struct bytes owner)
{
    pack_array(owners, 3);
    pack_uint(owners, kind);
    pack_string(owners, name);
    pack_string(owners, owner);
}
