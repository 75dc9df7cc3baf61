#include "store/catalog/access/origin_people.h"

#include "base/assert.h"
#include "base/error.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/users.h"
#include "store/catalog/level.h"

struct image_origin origin_of_action(struct catalog_txn *txn, struct bytes actor,
                                     struct bytes packed)
{
    struct image_origin origin;
    enum error error = origin_read(packed, &origin);

    CHECK(error == OK); /* A command with another origin is not applied. */
    if (catalog_level(txn) >= LEVEL_12) {
        struct bytes person = catalog_person(txn, actor);

        origin.owner = bytes_equal(person, actor) ? BYTES_NONE : person;
    }
    return origin;
}

struct bytes origin_linked_starter(struct catalog_txn *txn, const struct image_origin *origin)
{
    struct external_identity link;

    return catalog_external_by_id(txn, origin->parts[FROM_ISSUER], origin->starter_id, &link) == OK
               ? link.user
               : BYTES_NONE;
}
