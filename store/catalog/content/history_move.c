/* In TABLE_META, while a history moves: "history-move" -> [from, to, time of the renaming] */

#include "store/catalog/content/history_move.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/table.h"

#define MOVE_KEY BYTES_LITERAL("history-move")
constexpr unsigned MOVE_SIZE = 2u * NAME_MAX_SIZE + 32u;

struct move {
    struct catalog_txn *txn;
    struct bytes from, to;
    uint64_t before_ms; /* Later records belong to a new repository with the old name. */
};

/* --- intervals: their keys are repository, tag, from_ms --------------------------------------- */

static void interval_move(const struct move *move, const struct table_key *old)
{
    struct bytes key = table_key_view(old), value;
    struct table_key renamed = key_of_name(move->to);
    enum error error = table_get(move->txn, TABLE_TAG_INTERVALS, key, &value);

    CHECK(error == OK);
    table_key_add(&renamed, bytes_slice(key, move->from.size + 1, key.size));
    table_put(move->txn, TABLE_TAG_INTERVALS, table_key_view(&renamed), value);
    error = table_delete(move->txn, TABLE_TAG_INTERVALS, key);
    CHECK(error == OK);
}

/* Advance *place to the next interval from before the renaming. False: there is none. */
static bool interval_find(const struct move *move, struct table_key *place)
{
    ROW_FOR_EACH (row, table_cursor(move->txn, TABLE_TAG_INTERVALS, table_key_view(place),
                                    move->from.size + 1)) {
        if (key_number(row.key, row.key.size - KEY_NUMBER_SIZE) < move->before_ms) {
            *place = key_of_name(row.key);
            return true;
        }
    }
    return false;
}

/* Returns their number. */
static size_t intervals_move(const struct move *move, size_t max)
{
    struct table_key place = key_of_names(move->from, BYTES_NONE);
    size_t n = 0;

    for (; n < max && interval_find(move, &place); n++) {
        interval_move(move, &place);
    }
    return n;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* True: nothing is left. */
static bool move_part(const struct move *move, size_t max)
{
    size_t left = max - intervals_move(move, max);

    return left > 0 && deleted_rename(move->txn, move->from, move->to, move->before_ms, left);
}

void history_move_begin(const struct command_context *context, struct bytes from, struct bytes to,
                        size_t max)
{
    struct move move = {context->txn, from, to, context->stamp_ms};
    struct tag_record record;
    struct buffer value;
    struct bytes tag;

    PRE(!catalog_history_is_due(move.txn));
    prune_mark_rename(move.txn, from, to);
    TAG_RECORD_FOR_EACH (tag, record, move.txn, to) {
        struct table_key key = key_of_names(from, tag);

        table_key_add_uint(&key, record.time_ms);
        interval_move(&move, &key);
    }
    if (move_part(&move, max)) {
        return;
    }
    buffer_init(&value, MOVE_SIZE);
    pack_array(&value, 3);
    pack_string(&value, from);
    pack_string(&value, to);
    pack_uint(&value, move.before_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(move.txn, TABLE_META, MOVE_KEY, buffer_view(&value));
    buffer_release(&value);
}

bool catalog_history_is_due(struct catalog_txn *txn)
{
    struct bytes value;

    return table_get(txn, TABLE_META, MOVE_KEY, &value) == OK;
}

/* --- history.move: nil ------------------------------------------------------------------------ */

void command_history_move(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_begin(out, COMMAND_HISTORY_MOVE, id, actor);
    pack_nil(out);
}

void apply_history_move(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct move move = {.txn = context->txn};
    struct unpacker in;
    struct buffer copy;
    struct bytes value;

    (void)unpack_nil(body);
    if (!body_check(body, outcome) || table_get(move.txn, TABLE_META, MOVE_KEY, &value) != OK) {
        return; /* Another node's proposal has finished it. */
    }
    buffer_init(&copy, MOVE_SIZE);
    buffer_append(&copy, value);
    unpack_start(&in, buffer_view(&copy));
    unpack_array_of(&in, 3);
    move.from = unpack_string(&in, NAME_MAX_SIZE);
    move.to = unpack_string(&in, NAME_MAX_SIZE);
    move.before_ms = unpack_uint(&in);
    record_check(&in, TABLE_META);
    if (move_part(&move, HISTORY_MOVE_MAX)) {
        (void)table_delete(move.txn, TABLE_META, MOVE_KEY);
    }
    buffer_release(&copy);
}
