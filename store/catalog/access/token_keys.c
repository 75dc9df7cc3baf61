/* TABLE_TOKEN_KEYS: made_ms -> [private key, public key]. At most two. */

#include "store/catalog/access/token_keys.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

static struct table_key key_of_time(uint64_t made_ms)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, made_ms);
    return key;
}

struct key_times {
    uint64_t newest_ms, oldest_ms; /* 0: there is none. */
};

static struct key_times key_times(struct catalog_txn *txn)
{
    struct key_times times = {0, 0};

    TABLE_FOR_EACH (row, txn, TABLE_TOKEN_KEYS) {
        times.newest_ms = key_number(row.key, 0);
        times.oldest_ms = times.oldest_ms == 0 ? times.newest_ms : times.oldest_ms;
    }
    return times;
}

enum error catalog_token_key(struct catalog_txn *txn, uint64_t made_ms, struct token_key *out)
{
    struct table_key key;
    struct unpacker in;
    struct bytes value;

    out->made_ms = made_ms != 0 ? made_ms : key_times(txn).newest_ms;
    key = key_of_time(out->made_ms);
    if (table_get(txn, TABLE_TOKEN_KEYS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->private_key = unpack_bin(&in, TOKEN_KEY_SIZE);
    out->public_key = unpack_bin(&in, TOKEN_KEY_SIZE);
    record_check(&in, TABLE_TOKEN_KEYS);
    return OK;
}

/* --- token-key.put: [private key, public key] ------------------------------------------------- */

void command_token_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes private_key, struct bytes public_key)
{
    command_begin(out, COMMAND_TOKEN_KEY_PUT, id, actor);
    pack_array(out, 2);
    pack_bin(out, private_key);
    pack_bin(out, public_key);
}

void apply_token_key_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct key_times old = key_times(context->txn);
    struct bytes private_key, public_key;
    struct table_key key;
    struct buffer value;

    unpack_array_of(body, 2);
    private_key = unpack_bin(body, TOKEN_KEY_SIZE);
    public_key = unpack_bin(body, TOKEN_KEY_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (private_key.size != TOKEN_KEY_SIZE || public_key.size != TOKEN_KEY_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a token key must have %d bytes",
                           TOKEN_KEY_SIZE);
        return;
    }
    if (old.newest_ms != 0 && context->stamp_ms - old.newest_ms < TOKEN_KEY_MS) {
        return;
    }
    if (old.oldest_ms != old.newest_ms) {
        key = key_of_time(old.oldest_ms);
        CHECK(table_delete(context->txn, TABLE_TOKEN_KEYS, table_key_view(&key)) == OK);
    }
    buffer_init(&value, 128);
    pack_array(&value, 2);
    pack_bin(&value, private_key);
    pack_bin(&value, public_key);
    CHECK(buffer_status(&value) == OK);
    key = key_of_time(context->stamp_ms);
    table_put(context->txn, TABLE_TOKEN_KEYS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}
