#include "store/catalog/undo.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

constexpr size_t UNDO_KEPT_MAX = 1 << 20; /* Memory above this is freed after a command. */

struct undo_mark {
    enum table table;
    bool existed;
    size_t key_size, value_size;
};

void undo_init(struct undo *undo)
{
    buffer_init(&undo->changes, (size_t)1 << 40);
    undo->is_active = false;
}

void undo_release(struct undo *undo)
{
    buffer_release(&undo->changes);
}

void undo_begin(struct undo *undo)
{
    PRE(!undo->is_active);
    buffer_clear(&undo->changes);
    undo->is_active = true;
}

void undo_note(struct undo *undo, enum table table, struct bytes key, const struct bytes *old)
{
    struct undo_mark mark = {.table = table, .existed = old != NULL, .key_size = key.size};

    if (!undo->is_active) {
        return;
    }
    buffer_append(&undo->changes, key);
    if (old != NULL) {
        mark.value_size = old->size;
        buffer_append(&undo->changes, *old);
    }
    buffer_append(&undo->changes, bytes_of(&mark, sizeof mark));
    CHECK(buffer_status(&undo->changes) == OK);
}

void undo_keep(struct undo *undo)
{
    PRE(undo->is_active);
    undo->is_active = false;
    if (undo->changes.size > UNDO_KEPT_MAX) {
        buffer_release(&undo->changes);
        undo_init(undo);
    }
}

bool undo_change_at(const struct undo *undo, size_t end, struct undo_change *out)
{
    struct undo_mark mark;
    const uint8_t *start;

    if (end == 0) {
        return false;
    }
    CHECK(end >= sizeof mark && end <= undo->changes.size);
    end -= sizeof mark;
    memcpy(&mark, undo->changes.data + end, sizeof mark);
    CHECK(end >= mark.key_size + mark.value_size);
    out->start = end - mark.key_size - mark.value_size;
    start = undo->changes.data + out->start;
    out->table = mark.table;
    out->existed = mark.existed;
    out->key = bytes_of(start, mark.key_size);
    out->old = bytes_of(start + mark.key_size, mark.value_size);
    return true;
}

bool undo_get_original(const struct undo *undo, struct catalog_txn *txn, enum table table,
                       struct bytes key, struct bytes *value)
{
    bool existed = table_get(txn, table, key, value) == OK;
    struct undo_change change;

    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (change.table == table && bytes_equal(change.key, key)) {
            existed = change.existed;
            *value = change.old;
        }
    }
    return existed;
}

void undo_revert(struct undo *undo, struct catalog_txn *txn)
{
    struct undo_change change;
    size_t end;

    PRE(undo->is_active);
    undo->is_active = false; /* Do not record the changes of the undo itself. */
    for (end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (change.existed) {
            table_put(txn, change.table, change.key, change.old);
        } else {
            enum error error = table_delete(txn, change.table, change.key);

            CHECK(error == OK);
        }
    }
    undo->is_active = true;
    undo_keep(undo);
}
