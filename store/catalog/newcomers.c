#include "store/catalog/newcomers.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* In TABLE_META: [id, ...], in the order of joining; absent if there are none. It is one record
 * because every push reads it. */
#define NEWCOMERS_KEY BYTES_LITERAL("newcomers")

struct newcomers {
    uint64_t ids[MEMBERS_MAX];
    size_t n;
};

static void newcomers_read(struct catalog_txn *txn, struct newcomers *out)
{
    struct unpacker in;
    struct bytes value;

    out->n = 0;
    if (table_get(txn, TABLE_META, NEWCOMERS_KEY, &value) != OK) {
        return;
    }
    unpack_start(&in, value);
    for (size_t n = unpack_array(&in); out->n < n && out->n < MEMBERS_MAX; out->n++) {
        out->ids[out->n] = unpack_uint(&in);
    }
    record_check(&in, TABLE_META);
}

static void newcomers_store(struct catalog_txn *txn, const struct newcomers *newcomers)
{
    struct buffer value;

    if (newcomers->n == 0) {
        CHECK(table_delete(txn, TABLE_META, NEWCOMERS_KEY) == OK);
        return;
    }
    buffer_init(&value, 256);
    pack_array(&value, newcomers->n);
    for (size_t i = 0; i < newcomers->n; i++) {
        pack_uint(&value, newcomers->ids[i]);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, NEWCOMERS_KEY, buffer_view(&value));
    buffer_release(&value);
}

size_t catalog_established_members(struct catalog_txn *txn)
{
    size_t n = table_count(txn, TABLE_MEMBERS), n_left_out;
    struct member_record member;
    struct newcomers newcomers;

    newcomers_read(txn, &newcomers);
    n_left_out = newcomers.n;
    if (table_count(txn, TABLE_SITES) > 0) {
        MEMBER_FOR_EACH (member, txn) {
            n_left_out += member.labels.is_standby &&
                          !members_contain(newcomers.ids, newcomers.n, member.id);
        }
    }
    return n > n_left_out || n == 0 ? n - n_left_out : 1;
}

size_t catalog_established_voters(struct catalog_txn *txn, uint64_t out[MEMBERS_MAX])
{
    struct member_record member;
    struct newcomers newcomers;
    size_t n = 0;

    newcomers_read(txn, &newcomers);
    MEMBER_FOR_EACH (member, txn) {
        if (member_should_vote(&member.labels) &&
            !members_contain(newcomers.ids, newcomers.n, member.id)) {
            out[n++] = member.id;
        }
    }
    return n;
}

size_t catalog_newcomers(struct catalog_txn *txn, uint64_t out[MEMBERS_MAX])
{
    struct newcomers newcomers;

    newcomers_read(txn, &newcomers);
    memcpy(out, newcomers.ids, newcomers.n * sizeof out[0]);
    return newcomers.n;
}

bool newcomer_is(struct catalog_txn *txn, uint64_t id)
{
    struct newcomers newcomers;

    newcomers_read(txn, &newcomers);
    return members_contain(newcomers.ids, newcomers.n, id);
}

void newcomer_add(struct catalog_txn *txn, uint64_t id)
{
    struct newcomers newcomers;

    if (replays_below(txn, LEVEL_8)) {
        return;
    }
    newcomers_read(txn, &newcomers);
    CHECK(newcomers.n < MEMBERS_MAX); /* All of them are other members. */
    newcomers.ids[newcomers.n++] = id;
    newcomers_store(txn, &newcomers);
}

void newcomer_remove(struct catalog_txn *txn, uint64_t id)
{
    struct newcomers before, after = {.n = 0};

    newcomers_read(txn, &before);
    for (size_t i = 0; i < before.n; i++) {
        if (before.ids[i] != id) {
            after.ids[after.n++] = before.ids[i];
        }
    }
    if (after.n < before.n) {
        newcomers_store(txn, &after);
    }
}
