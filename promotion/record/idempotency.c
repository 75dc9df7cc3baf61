#include "promotion/record/idempotency.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* TABLE_PROMOTION_KEYS: "k", actor, key -> [ids, request hash], and by age "t", index, actor, key
 * -> "". One log entry may add several keys, so the index alone does not identify one. */

static struct table_key name_of(struct bytes actor, struct bytes key)
{
    struct table_key name = key_of_names(BYTES_LITERAL("k"), actor);

    table_key_add(&name, key);
    return name;
}

enum error idempotency_find(struct catalog_txn *txn, struct bytes actor, struct bytes key,
                            struct bytes *ids, struct digest *request_hash)
{
    struct table_key name = name_of(actor, key);
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_PROMOTION_KEYS, table_key_view(&name), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    *ids = unpack_string(&in, value.size);
    unpack_digest(&in, request_hash);
    CHECK(unpack_end(&in) == OK);
    return OK;
}

/* "t", NUL, eight bytes of index big-endian, NUL, actor, NUL, key. */
constexpr unsigned AGE_NAMES_AT = 2 + 8 + 1;

/* "k", NUL, actor, NUL, key. */
constexpr unsigned NAME_NAMES_AT = 2;

static struct bytes actor_in(struct bytes key, size_t names_at)
{
    struct bytes names = bytes_slice(key, names_at, key.size);
    ptrdiff_t end = bytes_find(names, 0);

    CHECK(end > 0);
    return bytes_slice(names, 0, (size_t)end);
}

/* Returns the account that has more than half of the keys, borrowed; or empty bytes. */
static struct bytes find_majority(struct catalog_txn *txn)
{
    const struct table_key all = key_of_name(BYTES_LITERAL("k"));
    struct bytes actor = BYTES_NONE;
    size_t n = 0;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_PROMOTION_KEYS, table_key_view(&all))) {
        struct bytes next = actor_in(row.key, NAME_NAMES_AT);

        n = bytes_equal(next, actor) ? n + 1 : 1;
        actor = next;
        if (n > IDEMPOTENCY_KEPT / 2 + IDEMPOTENCY_BATCH) {
            return actor;
        }
    }
    return BYTES_NONE;
}

/* Deletes the n oldest keys of the actor, or of all accounts if the actor is empty. */
static void forget_oldest(struct catalog_txn *txn, struct bytes actor, size_t n)
{
    const struct table_key all = key_of_name(BYTES_LITERAL("t"));
    struct table_key *ages = memory_zero_array(n, sizeof *ages);
    size_t n_found = 0;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_PROMOTION_KEYS, table_key_view(&all))) {
        if (actor.size == 0 || bytes_equal(actor, actor_in(row.key, AGE_NAMES_AT))) {
            memcpy(ages[n_found].data, row.key.data, row.key.size);
            ages[n_found++].size = row.key.size;
        }
        if (n_found == n) {
            break;
        }
    }
    CHECK(n_found == n);
    for (size_t i = 0; i < n; i++) {
        struct bytes age = table_key_view(&ages[i]), owner = actor_in(age, AGE_NAMES_AT);
        struct table_key name =
            name_of(owner, bytes_slice(age, AGE_NAMES_AT + owner.size + 1, age.size));
        enum error error = table_delete(txn, TABLE_PROMOTION_KEYS, table_key_view(&name));

        CHECK(error == OK);
        error = table_delete(txn, TABLE_PROMOTION_KEYS, age);
        CHECK(error == OK);
    }
    free(ages);
}

/* The search for the majority reads all keys, so it is made once for a batch. */
static void make_room(struct catalog_txn *txn)
{
    if (replays_below(txn, LEVEL_11)) {
        while (table_count(txn, TABLE_PROMOTION_KEYS) >= 2u * IDEMPOTENCY_KEPT) {
            forget_oldest(txn, BYTES_NONE, 1);
        }
    } else if (table_count(txn, TABLE_PROMOTION_KEYS) >=
               2u * (IDEMPOTENCY_KEPT + IDEMPOTENCY_BATCH)) {
        forget_oldest(txn, find_majority(txn), IDEMPOTENCY_BATCH);
    }
}

void idempotency_save(struct catalog_txn *txn, struct bytes actor, struct bytes key, uint64_t index,
                      struct bytes ids, const struct digest *request_hash)
{
    struct table_key name = name_of(actor, key), age;
    struct buffer value;

    make_room(txn);
    age = key_of_name(BYTES_LITERAL("t"));
    table_key_add_uint(&age, index);
    table_key_add(&age, actor);
    table_key_add(&age, key);
    buffer_init(&value, 256);
    pack_array(&value, 2);
    pack_string(&value, ids);
    pack_digest(&value, request_hash);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_PROMOTION_KEYS, table_key_view(&name), buffer_view(&value));
    table_put(txn, TABLE_PROMOTION_KEYS, table_key_view(&age), BYTES_NONE);
    buffer_release(&value);
}
