/* member.depart: id
 *   TABLE_META  "departing" -> id; "departing-until" -> a stamp */

#include "store/catalog/departure.h"

#include "base/bytes.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#define MEMBER_KEY BYTES_LITERAL("departing")
#define UNTIL_KEY  BYTES_LITERAL("departing-until")

uint64_t catalog_departing(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, UNTIL_KEY) > catalog_last_stamp(txn)
               ? number_get(txn, TABLE_META, MEMBER_KEY)
               : 0;
}

void command_member_depart(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member)
{
    command_begin(out, COMMAND_MEMBER_DEPART, id, actor);
    pack_uint(out, member);
}

void apply_member_depart(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    uint64_t member = unpack_uint(body);

    if (body_check(body, outcome)) {
        number_put(context->txn, TABLE_META, MEMBER_KEY, member);
        number_put(context->txn, TABLE_META, UNTIL_KEY, context->stamp_ms + DEPARTURE_MS);
    }
}
