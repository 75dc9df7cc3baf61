#include "promotion/record/kept_checks.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_PROMOTIONS: "checks" id -> [is whole, [[digest, context, reporter, state, url, time]]]. */

static struct table_key key_of(struct bytes id)
{
    return key_of_names(BYTES_LITERAL("checks"), id);
}

void kept_checks_save(struct catalog_txn *txn, struct bytes id, const struct kept_check *checks,
                      size_t n, bool is_whole)
{
    struct table_key key = key_of(id);
    struct buffer value;

    PRE(n <= KEPT_CHECKS_MAX);
    buffer_init(&value, SIZE_MAX / 8);
    pack_array(&value, 2);
    pack_bool(&value, is_whole);
    pack_array(&value, n);
    for (size_t i = 0; i < n; i++) {
        const struct status_record *status = &checks[i].status;

        pack_array(&value, 6);
        pack_digest(&value, &checks[i].digest);
        pack_string(&value, status->context);
        pack_string(&value, status->reporter);
        pack_uint(&value, status->state);
        pack_string(&value, status->url);
        pack_uint(&value, status->time_ms);
    }
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void kept_checks_delete(struct catalog_txn *txn, struct bytes id)
{
    struct table_key key = key_of(id);

    (void)table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key));
}

size_t kept_checks_load(struct catalog_txn *txn, struct bytes id, struct kept_check *out,
                        bool *is_whole)
{
    struct table_key key = key_of(id);
    struct unpacker in;
    struct bytes value;
    size_t n;

    *is_whole = false;
    if (table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &value) != OK) {
        return 0;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    *is_whole = unpack_bool(&in);
    n = unpack_array(&in);
    CHECK(n <= KEPT_CHECKS_MAX);
    for (size_t i = 0; i < n; i++) {
        struct status_record *status = &out[i].status;

        *status = (struct status_record){.until_ms = 0};
        unpack_array_of(&in, 6);
        unpack_digest(&in, &out[i].digest);
        status->context = unpack_string(&in, STATUS_CONTEXT_MAX);
        status->reporter = unpack_string(&in, ACTOR_MAX);
        status->state = unpack_uint8(&in);
        status->url = unpack_string(&in, STATUS_URL_MAX);
        status->time_ms = unpack_uint(&in);
    }
    record_check(&in, TABLE_PROMOTIONS);
    return n;
}
