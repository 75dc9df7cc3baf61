#include "store/catalog/events/event_log.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <string.h>

/* TABLE_EVENTS: number -> [time_ms, audit, action], or for a tag
 * [time_ms, repository, tag, actor, promotion, [digest or none], [previous or none]]. */
constexpr int AUDIT_FIELDS = 3;
constexpr int TAG_FIELDS = 7;
constexpr unsigned RECORD_MAX = 2048;

static struct table_key key_of(uint64_t number)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, number);
    return key;
}

static uint64_t number_of(struct bytes key)
{
    uint64_t number = 0;

    for (size_t i = 0; i < key.size; i++) {
        number = number << 8 | key.data[i];
    }
    return number;
}

uint64_t event_log_last(struct catalog_txn *txn)
{
    struct table_key end = key_of(UINT64_MAX);

    ROW_FOR_EACH (row, table_cursor_back(txn, TABLE_EVENTS, table_key_view(&end), 0)) {
        return number_of(row.key);
    }
    return 0;
}

uint64_t event_log_dropped(struct catalog_txn *txn)
{
    return event_log_last(txn) - table_count(txn, TABLE_EVENTS);
}

/* --- reading ---------------------------------------------------------------------------------- */

struct table_cursor event_log_cursor(struct catalog_txn *txn, uint64_t after)
{
    struct table_key key = key_of(after);

    return table_cursor_after(txn, TABLE_EVENTS, table_key_view(&key), 0);
}

static bool unpack_digest_if_any(struct unpacker *in, struct digest *out)
{
    if (unpack_array(in) == 0) {
        return false;
    }
    unpack_digest(in, out);
    return true;
}

struct table_cursor event_log_cursor_back(struct catalog_txn *txn)
{
    struct table_key end = key_of(UINT64_MAX);

    return table_cursor_back(txn, TABLE_EVENTS, table_key_view(&end), 0);
}

bool event_log_next(struct table_cursor *cursor, struct event_record *out)
{
    struct unpacker in;
    size_t n;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    *out = (struct event_record){.number = number_of(cursor->key)};
    unpack_start(&in, cursor->value);
    n = unpack_array(&in);
    out->time_ms = unpack_uint(&in);
    if (n == AUDIT_FIELDS) {
        out->audit = unpack_uint(&in);
        out->action = unpack_string(&in, RECORD_MAX);
    } else {
        out->repository = unpack_string(&in, RECORD_MAX);
        out->tag = unpack_string(&in, RECORD_MAX);
        out->actor = unpack_string(&in, RECORD_MAX);
        out->promotion = unpack_string(&in, RECORD_MAX);
        out->has_digest = unpack_digest_if_any(&in, &out->digest);
        out->has_previous = unpack_digest_if_any(&in, &out->previous);
    }
    record_check(&in, TABLE_EVENTS);
    return true;
}

/* --- writing ---------------------------------------------------------------------------------- */

bool event_log_takes(const char *action)
{
    /* A tag that goes has an event of its own. Logins change nothing, and strangers can cause their
     * records. */
    return strcmp(action, "tag.removed") != 0 && strcmp(action, "images.evicted") != 0 &&
           !bytes_starts_with(bytes_of_string(action), BYTES_LITERAL("login."));
}

/* Releases record. */
static void append(struct catalog_txn *txn, struct buffer *record)
{
    uint64_t number = event_log_last(txn) + 1;
    struct table_key key = key_of(number);

    CHECK(buffer_status(record) == OK);
    table_put(txn, TABLE_EVENTS, table_key_view(&key), buffer_view(record));
    buffer_release(record);
    if (number > EVENTS_KEPT) {
        key = key_of(number - EVENTS_KEPT);
        CHECK(table_delete(txn, TABLE_EVENTS, table_key_view(&key)) == OK);
    }
}

static void pack_digest_if_any(struct buffer *out, const struct digest *digest)
{
    pack_array(out, digest != NULL);
    if (digest != NULL) {
        pack_digest(out, digest);
    }
}

void event_log_add_tag(const struct command_context *context, struct bytes repository,
                       struct bytes tag, const struct digest *digest, const struct digest *previous)
{
    struct buffer record;

    if (replays_below(context->txn, LEVEL_7)) {
        return;
    }
    buffer_init(&record, RECORD_MAX);
    pack_array(&record, TAG_FIELDS);
    pack_uint(&record, context->stamp_ms);
    pack_string(&record, repository);
    pack_string(&record, tag);
    pack_string(&record, context->actor);
    pack_string(&record, context->promotion);
    pack_digest_if_any(&record, digest);
    pack_digest_if_any(&record, previous);
    append(context->txn, &record);
}

void event_log_add_audit(const struct command_context *context, uint64_t audit, const char *action)
{
    struct buffer record;

    if (replays_below(context->txn, LEVEL_7) || !event_log_takes(action)) {
        return;
    }
    buffer_init(&record, RECORD_MAX);
    pack_array(&record, AUDIT_FIELDS);
    pack_uint(&record, context->stamp_ms);
    pack_uint(&record, audit);
    pack_text(&record, action);
    append(context->txn, &record);
}
