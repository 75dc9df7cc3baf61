#include "store/catalog/scans/exceptions.h"

#include "base/assert.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/name.h"

#include <string.h>

/* TABLE_EXCEPTIONS: name -> [vulnerability, repositories, package, reason, until_ms, author,
 * time_ms, notices]. */

constexpr unsigned RECORD_MAX = 4096;

void exception_unpack(struct bytes name, struct bytes value, struct exception_record *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 8);
    out->vulnerability = unpack_string(&in, EXCEPTION_TEXT_MAX);
    out->repositories = unpack_string(&in, NAME_MAX_SIZE);
    out->package = unpack_string(&in, EXCEPTION_TEXT_MAX);
    out->reason = unpack_string(&in, EXCEPTION_REASON_MAX);
    out->until_ms = unpack_uint(&in);
    out->author = unpack_string(&in, ACTOR_MAX);
    out->time_ms = unpack_uint(&in);
    out->notices = unpack_uint(&in);
    record_check(&in, TABLE_EXCEPTIONS);
}

bool exception_next(struct table_cursor *cursor, struct exception_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    exception_unpack(cursor->key, cursor->value, out);
    return true;
}

enum error catalog_exception(struct catalog_txn *txn, struct bytes name,
                             struct exception_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > EXCEPTION_NAME_MAX ||
        table_get(txn, TABLE_EXCEPTIONS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    exception_unpack(name, value, out);
    return OK;
}

bool exception_applies(const struct exception_record *exception, struct bytes repository,
                       uint64_t now_ms)
{
    return now_ms < exception->until_ms &&
           repository_glob_match(exception->repositories, repository);
}

void exception_save(struct catalog_txn *txn, const struct exception_record *exception)
{
    /* The name may be borrowed from the table, which the write can move. */
    uint8_t name[EXCEPTION_NAME_MAX];
    struct buffer value;

    PRE(exception->name.size > 0 && exception->name.size <= sizeof name);
    memcpy(name, exception->name.data, exception->name.size);
    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 8);
    pack_string(&value, exception->vulnerability);
    pack_string(&value, exception->repositories);
    pack_string(&value, exception->package);
    pack_string(&value, exception->reason);
    pack_uint(&value, exception->until_ms);
    pack_string(&value, exception->author);
    pack_uint(&value, exception->time_ms);
    pack_uint(&value, exception->notices);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_EXCEPTIONS, bytes_of(name, exception->name.size), buffer_view(&value));
    buffer_release(&value);
}
