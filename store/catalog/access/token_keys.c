/* TABLE_TOKEN_KEYS: made_ms -> [private key, public key]. */

#include "store/catalog/access/token_keys.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

static struct table_key key_of_time(uint64_t made_ms)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, made_ms);
    return key;
}

/* The stamp of the newest key, or 0 if there is none. */
static uint64_t newest_key(struct catalog_txn *txn)
{
    uint64_t made_ms = 0;

    TABLE_FOR_EACH (row, txn, TABLE_TOKEN_KEYS) {
        made_ms = key_number(row.key, 0);
    }
    return made_ms;
}

static void delete_before(struct catalog_txn *txn, uint64_t stamp_ms)
{
    struct table_key key;

    while (table_first_key(table_cursor_under(txn, TABLE_TOKEN_KEYS, BYTES_NONE), &key) &&
           key_number(table_key_view(&key), 0) < stamp_ms) {
        CHECK(table_delete(txn, TABLE_TOKEN_KEYS, table_key_view(&key)) == OK);
    }
}

void token_keys_forget(struct catalog_txn *txn)
{
    delete_before(txn, catalog_keys_forgotten(txn));
}

bool catalog_token_key_is_due(struct catalog_txn *txn, uint64_t stamp_ms)
{
    uint64_t made_ms = newest_key(txn);

    return made_ms == 0 || stamp_ms >= made_ms + TOKEN_KEY_MS ||
           made_ms < catalog_keys_replaced(txn);
}

enum error catalog_token_key(struct catalog_txn *txn, uint64_t made_ms, struct token_key *out)
{
    struct table_key key;
    struct unpacker in;
    struct bytes value;

    out->made_ms = made_ms != 0 ? made_ms : newest_key(txn);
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

/* Makes room for a new key. The newest one always stays, in case the clocks have jumped ahead.
 * After an early replacement, older ones may still have tokens in use. */
static void delete_old(const struct command_context *context)
{
    uint64_t kept_ms = newest_key(context->txn);

    if (!replays_below(context->txn, LEVEL_9) && context->stamp_ms < kept_ms + TOKEN_KEY_LIFE_MS) {
        kept_ms = context->stamp_ms > TOKEN_KEY_LIFE_MS ? context->stamp_ms - TOKEN_KEY_LIFE_MS : 0;
    }
    delete_before(context->txn, kept_ms);
}

void apply_token_key_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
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
    if (!catalog_token_key_is_due(context->txn, context->stamp_ms)) {
        return;
    }
    delete_old(context);
    buffer_init(&value, 128);
    pack_array(&value, 2);
    pack_bin(&value, private_key);
    pack_bin(&value, public_key);
    CHECK(buffer_status(&value) == OK);
    key = key_of_time(context->stamp_ms);
    table_put(context->txn, TABLE_TOKEN_KEYS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}
