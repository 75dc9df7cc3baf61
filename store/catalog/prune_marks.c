/* TABLE_COLLECTION: "cut", the name of a part, repository (or empty) -> [n, time_ms, index]. */

#include "store/catalog/prune_marks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

static struct table_key mark_key(enum history_part part, struct bytes repository)
{
    struct table_key key =
        key_of_names(BYTES_LITERAL("cut"), bytes_of_string(history_part_names[part]));

    table_key_add(&key, repository);
    return key;
}

static struct prune_mark mark_read(struct bytes value)
{
    struct prune_mark mark;
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    mark.n = unpack_uint(&in);
    mark.time_ms = unpack_uint(&in);
    mark.index = unpack_uint(&in);
    record_check(&in, TABLE_COLLECTION);
    return mark;
}

struct prune_mark catalog_prune_mark(struct catalog_txn *txn, enum history_part part,
                                     struct bytes repository)
{
    struct table_key key = mark_key(part, bytes_slice(repository, 0, NAME_MAX_SIZE + 1));
    struct bytes value;

    return table_get(txn, TABLE_COLLECTION, table_key_view(&key), &value) == OK
               ? mark_read(value)
               : (struct prune_mark){};
}

struct table_cursor tag_prune_cursor(struct catalog_txn *txn)
{
    struct table_key prefix = mark_key(HISTORY_TAGS, BYTES_NONE);

    return table_cursor_under(txn, TABLE_COLLECTION, table_key_view(&prefix));
}

bool tag_prune_next(struct table_cursor *cursor, struct bytes *repository, struct prune_mark *out)
{
    if (!table_cursor_next_rest(cursor, repository)) {
        return false;
    }
    *out = mark_read(cursor->value);
    return true;
}

void prune_mark_add(struct catalog_txn *txn, enum history_part part, struct bytes repository,
                    struct prune_mark more)
{
    const struct prune_mark mark = catalog_prune_mark(txn, part, repository);
    struct table_key key = mark_key(part, repository);
    struct buffer value;

    buffer_init(&value, 32);
    pack_array(&value, 3);
    pack_uint(&value, mark.n + more.n);
    pack_uint(&value, mark.time_ms > more.time_ms ? mark.time_ms : more.time_ms);
    pack_uint(&value, mark.index > more.index ? mark.index : more.index);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_COLLECTION, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void prune_mark_rename(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    const struct prune_mark mark = catalog_prune_mark(txn, HISTORY_TAGS, from);
    struct table_key key = mark_key(HISTORY_TAGS, from);

    if (table_delete(txn, TABLE_COLLECTION, table_key_view(&key)) == OK) {
        prune_mark_add(txn, HISTORY_TAGS, to, mark);
    }
}
