#include "promotion/record/webhook_answer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_PROMOTIONS, "w" promotion gate -> [state, plan hash, until, round, text]. */

static struct table_key answer_key(struct bytes promotion, struct bytes gate)
{
    struct table_key key = key_of_names(BYTES_LITERAL("w"), promotion);

    table_key_add(&key, gate);
    return key;
}

enum error webhook_find(struct catalog_txn *txn, struct bytes promotion, const char *gate,
                        struct webhook_answer *out)
{
    struct table_key key = answer_key(promotion, bytes_of_string(gate));
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 5);
    out->state = unpack_uint8(&in);
    unpack_digest(&in, &out->plan_hash);
    out->until_ms = unpack_uint(&in);
    out->round_ms = unpack_uint(&in);
    out->text = unpack_string(&in, WEBHOOK_TEXT_MAX);
    CHECK(unpack_end(&in) == OK);
    return OK;
}

void webhook_save(struct catalog_txn *txn, struct bytes promotion, struct bytes gate,
                  const struct webhook_answer *answer)
{
    struct table_key key = answer_key(promotion, gate);
    struct buffer value;

    buffer_init(&value, WEBHOOK_TEXT_MAX + 256);
    pack_array(&value, 5);
    pack_uint(&value, answer->state);
    pack_digest(&value, &answer->plan_hash);
    pack_uint(&value, answer->until_ms);
    pack_uint(&value, answer->round_ms);
    pack_string(&value, answer->text);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void webhook_answers_delete(struct catalog_txn *txn, struct bytes promotion)
{
    struct table_key prefix = answer_key(promotion, BYTES_NONE);

    table_delete_under(txn, TABLE_PROMOTIONS, table_key_view(&prefix));
}
