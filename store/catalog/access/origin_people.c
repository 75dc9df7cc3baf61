#include "store/catalog/access/origin_people.h"

#include "base/assert.h"
#include "base/error.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"

struct image_origin origin_of_action(const struct command_context *context)
{
    struct image_origin origin;
    enum error error = origin_read(context->origin, &origin);

    CHECK(error == OK); /* A command with another origin is not applied. */
    if (catalog_level(context->txn) >= LEVEL_12) {
        struct bytes person = catalog_person(context->txn, context->actor);

        origin.owner = bytes_equal(person, context->actor) ? BYTES_NONE : person;
        origin.holders = key_holders_of_command(context);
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
