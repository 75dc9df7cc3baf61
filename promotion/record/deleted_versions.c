#include "promotion/record/deleted_versions.h"

#include "base/assert.h"
#include "base/digest.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* TABLE_DELETED_VERSIONS: repository, tag -> the packed digest. */

void deleted_version_store(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           const struct digest *digest)
{
    struct table_key key = key_of_names(repository, tag);
    uint8_t packed[DIGEST_RAW_MAX + 1];

    table_put(txn, TABLE_DELETED_VERSIONS, table_key_view(&key),
              bytes_of(packed, digest_pack(digest, packed)));
}

bool deleted_version_find(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                          struct digest *out)
{
    struct table_key key;
    struct bytes value;

    if (repository.size > NAME_MAX_SIZE || tag.size > TAG_MAX_SIZE) {
        return false;
    }
    key = key_of_names(repository, tag);
    if (table_get(txn, TABLE_DELETED_VERSIONS, table_key_view(&key), &value) != OK) {
        return false;
    }
    CHECK(digest_unpack(value, out) == OK);
    return true;
}
