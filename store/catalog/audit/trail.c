#include "store/catalog/audit/trail.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/origins.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_AUDIT: number -> [number, time_ms, index, actor, kind, pipeline, subject, details,
 * previous], and from LEVEL_3 on [..., from, object, before, after(, origin)]. */
constexpr int AUDIT_FIELDS_FIRST = 9;
constexpr int AUDIT_FIELDS = 13;
constexpr unsigned AUDIT_RECORD_MAX = 3 * AUDIT_DETAILS_MAX + 8192;

static struct table_key audit_key(uint64_t number)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, number);
    return key;
}

static uint64_t count_pruned(struct catalog_txn *txn)
{
    return catalog_prune_mark(txn, HISTORY_AUDIT, BYTES_NONE).n;
}

static struct digest digest_of_record(struct catalog_txn *txn, uint64_t number)
{
    struct digest digest = {};
    struct table_key key = audit_key(number);
    struct bytes value;

    if (number > 0) {
        CHECK(table_get(txn, TABLE_AUDIT, table_key_view(&key), &value) == OK);
        digest_of(DIGEST_SHA256, value, &digest);
    }
    return digest;
}

/* Pack a document as text; replaces it if it is too long. */
static void pack_document(struct buffer *out, const json_t *document)
{
    struct buffer text;

    buffer_init(&text, AUDIT_DETAILS_MAX);
    if (document != NULL) {
        json_write(&text, document);
    }
    if (buffer_status(&text) != OK) {
        buffer_clear(&text);
        buffer_append_string(&text, "{\"truncated\":true}");
    }
    pack_string(out, buffer_view(&text));
    buffer_release(&text);
}

struct change {
    struct bytes object;
    const json_t *before, *after;
};

static void append(const struct command_context *context, const char *kind, struct bytes pipeline,
                   struct bytes subject, const json_t *details, const struct change *change)
{
    bool has_from = !replays_below(context->txn, LEVEL_3);
    bool has_origin = has_from && context->origin.size > 0;
    uint64_t number = count_pruned(context->txn) + table_count(context->txn, TABLE_AUDIT) + 1;
    struct digest previous = digest_of_record(context->txn, number - 1);
    struct table_key key = audit_key(number);
    struct buffer record;

    buffer_init(&record, AUDIT_RECORD_MAX);
    pack_array(&record, has_from ? AUDIT_FIELDS + has_origin : AUDIT_FIELDS_FIRST);
    pack_uint(&record, number);
    pack_uint(&record, context->stamp_ms);
    pack_uint(&record, context->index);
    pack_string(&record, context->actor);
    pack_text(&record, kind);
    pack_string(&record, pipeline);
    pack_string(&record, subject);
    pack_document(&record, details);
    pack_digest(&record, &previous);
    if (has_from) {
        pack_string(&record, context->from);
        pack_string(&record, change->object);
        pack_document(&record, change->before);
        pack_document(&record, change->after);
    }
    if (has_origin) {
        pack_bin(&record, context->origin);
    }
    CHECK(buffer_status(&record) == OK);
    table_put(context->txn, TABLE_AUDIT, table_key_view(&key), buffer_view(&record));
    buffer_release(&record);
    event_log_add_audit(context, number, kind);
}

void audit_append(const struct command_context *context, const char *kind, struct bytes pipeline,
                  struct bytes subject, json_t *details)
{
    json_t *document = details != NULL ? details : json_object();

    append(context, kind, pipeline, subject, document, &(struct change){.object = BYTES_NONE});
    json_decref(document);
}

void audit_append_change(const struct command_context *context, const char *kind,
                         struct bytes object, const json_t *before, const json_t *after)
{
    json_t *details = json_object();

    append(context, kind, BYTES_NONE, BYTES_NONE, details, &(struct change){object, before, after});
    json_decref(details);
}

/* --- reading ---------------------------------------------------------------------------------- */

static void record_read(struct bytes value, struct audit_record *out)
{
    struct unpacker in;
    size_t n;

    *out = (struct audit_record){.packed = value};
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->number = unpack_uint(&in);
    out->time_ms = unpack_uint(&in);
    out->index = unpack_uint(&in);
    out->actor = unpack_string(&in, AUDIT_RECORD_MAX);
    out->kind = unpack_string(&in, AUDIT_RECORD_MAX);
    out->pipeline = unpack_string(&in, AUDIT_RECORD_MAX);
    out->subject = unpack_string(&in, AUDIT_RECORD_MAX);
    out->details = unpack_string(&in, AUDIT_DETAILS_MAX);
    unpack_digest(&in, &out->previous);
    if (n > AUDIT_FIELDS_FIRST) {
        out->from = unpack_string(&in, AUDIT_RECORD_MAX);
        out->object = unpack_string(&in, AUDIT_RECORD_MAX);
        out->before = unpack_string(&in, AUDIT_DETAILS_MAX);
        out->after = unpack_string(&in, AUDIT_DETAILS_MAX);
    }
    if (n > AUDIT_FIELDS) {
        out->origin = unpack_bin(&in, ORIGIN_SIZE_MAX);
    }
    record_check(&in, TABLE_AUDIT);
}

struct table_cursor audit_cursor(struct catalog_txn *txn, uint64_t after)
{
    struct table_key key = audit_key(after);

    return table_cursor_after(txn, TABLE_AUDIT, table_key_view(&key), 0);
}

struct table_cursor audit_cursor_back(struct catalog_txn *txn, uint64_t before)
{
    struct table_key end = audit_key(before > 0 ? before : UINT64_MAX);

    return table_cursor_back(txn, TABLE_AUDIT, table_key_view(&end), 0);
}

bool audit_next(struct table_cursor *cursor, struct audit_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    record_read(cursor->value, out);
    return true;
}

static uint64_t time_of_record(struct catalog_txn *txn, uint64_t number)
{
    struct table_key key = audit_key(number);
    struct audit_record record;
    struct bytes value;

    CHECK(table_get(txn, TABLE_AUDIT, table_key_view(&key), &value) == OK);
    record_read(value, &record);
    return record.time_ms;
}

uint64_t audit_last_before(struct catalog_txn *txn, uint64_t time_ms)
{
    uint64_t before = count_pruned(txn), after = before + table_count(txn, TABLE_AUDIT) + 1;

    while (after - before > 1) { /* Record `before` is older than time_ms, record `after` is not. */
        uint64_t middle = before + (after - before) / 2;

        if (time_of_record(txn, middle) < time_ms) {
            before = middle;
        } else {
            after = middle;
        }
    }
    return before;
}

/* --- cutting ---------------------------------------------------------------------------------- */

bool audit_can_prune(struct catalog_txn *txn, uint64_t before_ms)
{
    return table_count(txn, TABLE_AUDIT) > 1 &&
           time_of_record(txn, count_pruned(txn) + 1) < before_ms;
}

void audit_prune_oldest(struct catalog_txn *txn)
{
    uint64_t number = count_pruned(txn) + 1;
    struct table_key key = audit_key(number);

    prune_mark_add(txn, HISTORY_AUDIT, BYTES_NONE,
                   (struct prune_mark){.n = 1, .time_ms = time_of_record(txn, number)});
    CHECK(table_delete(txn, TABLE_AUDIT, table_key_view(&key)) == OK);
}
