/* The names of objects that no record has. TABLE_OBJECTS:
 *   "begun", digest, number             -> [size, since, writer, false]
 *   "dead", digest, number              -> [size, since, 0, was stored]
 *   "due-unused", since, digest, number -> nothing: the dead names that no record had
 *   "due-stored", since, digest, number -> nothing: the other dead names
 *   "sum-names", "sum-bytes"            -> a number: of all dead names, if there are any
 * From LEVEL_8 on, with sums of their own:
 *   "adopted", digest, number           -> as "dead": the unused adopted names
 *   "due-adopted", since, digest, number -> nothing
 *   "unreadable", digest, number        -> [size, since, [cause, offset, text]]: a record has it */

#include "store/catalog/content/object_names.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/pack.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#define BEGUN       BYTES_LITERAL("begun")
#define DEAD        BYTES_LITERAL("dead")
#define DUE_UNUSED  BYTES_LITERAL("due-unused")
#define DUE_STORED  BYTES_LITERAL("due-stored")
#define ADOPTED     BYTES_LITERAL("adopted")
#define DUE_ADOPTED BYTES_LITERAL("due-adopted")
#define UNREADABLE  BYTES_LITERAL("unreadable")

constexpr unsigned FORGOTTEN_MAX = 1000; /* Records in one command. */

constexpr unsigned REWRITES_AT_ONCE = 3;
constexpr uint64_t REWRITE_PAUSE_MS = 3600000;
constexpr unsigned REWRITE_DOUBLINGS_MAX = 3;

/* The keys of the number of some names, and of the size of their objects. */
struct sums {
    const char *names, *bytes;
};

static const struct sums dead_sums = {"sum-names", "sum-bytes"};
static const struct sums adopted_sums = {"sum-adopted-names", "sum-adopted-bytes"};
static const struct sums unreadable_sums = {"sum-unreadable-names", "sum-unreadable-bytes"};

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key name_key(struct bytes space, const struct object_name *name)
{
    struct table_key key = key_of_name_digest(space, &name->digest);

    table_key_add_uint(&key, name->number);
    return key;
}

static struct table_key due_key(struct bytes space, const struct object_record *object)
{
    struct table_key key = key_of_name(space);

    table_key_add_uint(&key, object->since_ms);
    table_key_add_digest(&key, &object->name.digest);
    table_key_add_uint(&key, object->name.number);
    return key;
}

static void name_take(struct bytes key, struct object_name *out)
{
    key_take_digest(&key, &out->digest);
    out->number = key_take_number(&key);
}

static void value_unpack(struct bytes value, struct object_record *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    out->size = unpack_uint(&in);
    out->since_ms = unpack_uint(&in);
    out->writer = unpack_uint(&in);
    out->was_stored = unpack_bool(&in);
    record_check(&in, TABLE_OBJECTS);
}

static bool record_get(struct catalog_txn *txn, struct bytes space, const struct object_name *name,
                       struct object_record *out)
{
    struct table_key key = name_key(space, name);
    struct bytes value;

    if (table_get(txn, TABLE_OBJECTS, table_key_view(&key), &value) != OK) {
        return false;
    }
    out->name = *name;
    value_unpack(value, out);
    return true;
}

static void record_put(struct catalog_txn *txn, struct bytes space,
                       const struct object_record *object)
{
    struct table_key key = name_key(space, &object->name);
    struct buffer value;

    buffer_init(&value, 64);
    pack_array(&value, 4);
    pack_uint(&value, object->size);
    pack_uint(&value, object->since_ms);
    pack_uint(&value, object->writer);
    pack_bool(&value, object->was_stored);
    table_put(txn, TABLE_OBJECTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

static void key_delete(struct catalog_txn *txn, struct table_key key)
{
    enum error error = table_delete(txn, TABLE_OBJECTS, table_key_view(&key));

    CHECK(error == OK);
}

static void sum_change(struct catalog_txn *txn, struct bytes key, uint64_t amount, int change)
{
    uint64_t sum = number_get(txn, TABLE_OBJECTS, key);

    sum = change > 0 ? sum + amount : sum - amount;
    if (sum > 0) {
        number_put(txn, TABLE_OBJECTS, key, sum);
    } else {
        (void)table_delete(txn, TABLE_OBJECTS, key);
    }
}

static void sums_change(struct catalog_txn *txn, const struct sums *sums, uint64_t size, int change)
{
    sum_change(txn, bytes_of_string(sums->names), 1, change);
    sum_change(txn, bytes_of_string(sums->bytes), size, change);
}

static struct blobs_count sums_get(struct catalog_txn *txn, const struct sums *sums)
{
    return (struct blobs_count){number_get(txn, TABLE_OBJECTS, bytes_of_string(sums->names)),
                                number_get(txn, TABLE_OBJECTS, bytes_of_string(sums->bytes))};
}

void object_begin(struct catalog_txn *txn, const struct object_record *object)
{
    record_put(txn, BEGUN, object);
}

bool object_unbegin(struct catalog_txn *txn, const struct object_name *name,
                    struct object_record *out)
{
    if (!record_get(txn, BEGUN, name, out)) {
        return false;
    }
    key_delete(txn, name_key(BEGUN, name));
    return true;
}

void object_bury(struct catalog_txn *txn, const struct object_record *object)
{
    struct table_key due = due_key(object->was_stored ? DUE_STORED : DUE_UNUSED, object);

    record_put(txn, DEAD, object);
    table_put(txn, TABLE_OBJECTS, table_key_view(&due), BYTES_NONE);
    sums_change(txn, &dead_sums, object->size, 1);
}

void object_unbury(struct catalog_txn *txn, const struct object_name *name)
{
    struct object_record object;

    if (record_get(txn, DEAD, name, &object)) {
        key_delete(txn, name_key(DEAD, name));
        key_delete(txn, due_key(object.was_stored ? DUE_STORED : DUE_UNUSED, &object));
        sums_change(txn, &dead_sums, object.size, -1);
    } else if (name->number == OBJECT_ADOPTED && record_get(txn, ADOPTED, name, &object)) {
        key_delete(txn, name_key(ADOPTED, name));
        key_delete(txn, due_key(DUE_ADOPTED, &object));
        sums_change(txn, &adopted_sums, object.size, -1);
    }
}

static void leave_unused(struct catalog_txn *txn, const struct object_record *object)
{
    struct table_key due = due_key(DUE_ADOPTED, object);

    record_put(txn, ADOPTED, object);
    table_put(txn, TABLE_OBJECTS, table_key_view(&due), BYTES_NONE);
    sums_change(txn, &adopted_sums, object->size, 1);
}

void object_retire(struct catalog_txn *txn, const struct digest *digest,
                   const struct blob_record *blob, uint64_t time_ms)
{
    const struct object_record object = {
        {*digest, blob->object}, blob->size, time_ms, .was_stored = true};
    struct bucket_record bucket;

    if (blob->object == 0 || !catalog_bucket(txn, &bucket)) {
        return;
    }
    object_fault_delete(txn, &object.name);
    if (blob->object != OBJECT_ADOPTED || bucket.deletes_adopted) {
        object_bury(txn, &object);
    } else if (!replays_below(txn, LEVEL_8)) {
        leave_unused(txn, &object);
    }
}

bool objects_forget(struct catalog_txn *txn)
{
    struct table_key key;
    size_t n = 0;

    while (n < FORGOTTEN_MAX && !catalog_has_bucket(txn) &&
           table_first_key(table_cursor_under(txn, TABLE_OBJECTS, BYTES_NONE), &key)) {
        key_delete(txn, key);
        n++;
    }
    return n == FORGOTTEN_MAX;
}

/* --- reading ---------------------------------------------------------------------------------- */

enum object_state catalog_object_state(struct catalog_txn *txn, const struct object_name *name)
{
    struct object_record object;
    struct blob_record blob;

    if (name->number != 0 && catalog_blob(txn, &name->digest, &blob) == OK &&
        blob.object == name->number) {
        return blob.has_object ? OBJECT_STORED : OBJECT_LOST;
    }
    if (record_get(txn, BEGUN, name, &object)) {
        return OBJECT_BEGUN;
    }
    return record_get(txn, DEAD, name, &object) ? OBJECT_DEAD : OBJECT_UNKNOWN;
}

struct table_cursor object_begun_cursor(struct catalog_txn *txn)
{
    return table_cursor_under(txn, TABLE_OBJECTS, BEGUN);
}

struct table_cursor object_unused_cursor(struct catalog_txn *txn)
{
    return table_cursor_under(txn, TABLE_OBJECTS, ADOPTED);
}

bool object_record_next(struct table_cursor *cursor, struct object_record *out)
{
    struct bytes key;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    key = cursor->key;
    (void)key_take_name(&key);
    name_take(key, &out->name);
    value_unpack(cursor->value, out);
    return true;
}

size_t catalog_objects_due(struct catalog_txn *txn, uint64_t now_ms, size_t skip,
                           struct object_record *out, size_t max)
{
    const struct {
        struct bytes due, space;
        bool is_kept;
    } queues[] = {
        {DUE_UNUSED, DEAD, false}, {DUE_STORED, DEAD, true}, {DUE_ADOPTED, ADOPTED, true}};
    struct bucket_record bucket;
    size_t n = 0;

    if (!catalog_writes_bucket(txn) || !catalog_bucket(txn, &bucket)) {
        return 0;
    }
    for (size_t i = 0; i < (bucket.deletes_adopted ? 3u : 2u); i++) {
        ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_OBJECTS, queues[i].due)) {
            struct bytes key = row.key;
            struct object_name name;
            uint64_t since_ms;

            (void)key_take_name(&key);
            since_ms = key_take_number(&key);
            if (n == max || (queues[i].is_kept && since_ms + bucket.keep_deleted_ms > now_ms)) {
                break;
            }
            name_take(key, &name);
            if (skip > 0) {
                skip--;
            } else if (record_get(txn, queues[i].space, &name, &out[n])) {
                n++;
            }
        }
    }
    return n;
}

/* A faulty bucket may lose or damage every new object, and each upload costs money. The cluster
 * therefore slows down if it has had to replace the same layer's object three times within the
 * `--keep-deleted` period. It then waits an hour before it uploads the layer again. The delay
 * doubles each time, up to eight hours. Meanwhile, the layer remains on the disks, and partial
 * backups include it. If a client uploads the layer again, the object is replaced immediately. If
 * `caisson bucket verify` finds that the object which was to be replaced is intact after all, the
 * cluster uses that object again. */
uint64_t catalog_rewrite_due_ms(struct catalog_txn *txn, const struct digest *digest,
                                const struct blob_record *blob)
{
    struct table_key prefix = key_of_name_digest(DEAD, digest);
    struct object_record object;
    uint64_t last_ms = 0, pause_ms = REWRITE_PAUSE_MS;
    size_t n = 0;

    if (blob->object == 0 || blob->has_object) {
        return 0;
    }
    RECORD_FOR_EACH (object, table_cursor_under(txn, TABLE_OBJECTS, table_key_view(&prefix)),
                     object_record_next) {
        n += object.was_stored;
        last_ms = object.was_stored && object.since_ms > last_ms ? object.since_ms : last_ms;
    }
    if (n < REWRITES_AT_ONCE) {
        return 0;
    }
    n -= REWRITES_AT_ONCE;
    pause_ms <<= n < REWRITE_DOUBLINGS_MAX ? n : REWRITE_DOUBLINGS_MAX;
    return last_ms + (FAILPOINT_FAILS("bucket.short_pauses") ? pause_ms / 400 : pause_ms);
}

struct blobs_count catalog_count_dead(struct catalog_txn *txn)
{
    return sums_get(txn, &dead_sums);
}

struct blobs_count catalog_count_unused(struct catalog_txn *txn)
{
    return sums_get(txn, &adopted_sums);
}

/* --- unreadable objects ----------------------------------------------------------------------- */

const char *fault_cause_name(enum fault_cause cause)
{
    static const char *const names[FAULT_CAUSES] = {
        [FAULT_ARCHIVED] = "archived", [FAULT_REFUSED] = "refused", [FAULT_FAILING] = "failing"};

    return names[cause];
}

void object_fault_set_text(struct object_fault *fault, struct bytes text)
{
    size_t n = text.size < FAULT_TEXT_MAX ? text.size : FAULT_TEXT_MAX;

    for (size_t i = 0; i < n; i++) {
        fault->text[i] = (char)(text.data[i] >= ' ' && text.data[i] <= '~' ? text.data[i] : '?');
    }
    fault->text[n] = '\0';
}

void object_fault_pack(struct buffer *out, const struct object_fault *fault)
{
    pack_array(out, 3);
    pack_uint(out, fault->cause);
    pack_uint(out, fault->offset);
    pack_string(out, bytes_of_string(fault->text));
}

void object_fault_unpack(struct unpacker *in, struct object_fault *out)
{
    uint64_t cause;

    unpack_array_of(in, 3);
    cause = unpack_uint(in);
    out->cause = cause < FAULT_CAUSES ? (enum fault_cause)cause : FAULT_FAILING;
    out->offset = unpack_uint(in);
    object_fault_set_text(out, unpack_string(in, FAULT_TEXT_MAX));
}

static void unreadable_unpack(struct bytes value, struct unreadable_object *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->size = unpack_uint(&in);
    out->since_ms = unpack_uint(&in);
    object_fault_unpack(&in, &out->fault);
    record_check(&in, TABLE_OBJECTS);
}

bool catalog_unreadable(struct catalog_txn *txn, const struct object_name *name,
                        struct unreadable_object *out)
{
    struct table_key key = name_key(UNREADABLE, name);
    struct bytes value;

    if (table_get(txn, TABLE_OBJECTS, table_key_view(&key), &value) != OK) {
        return false;
    }
    out->name = *name;
    unreadable_unpack(value, out);
    return true;
}

void object_fault_put(struct catalog_txn *txn, const struct unreadable_object *object)
{
    struct table_key key = name_key(UNREADABLE, &object->name);
    struct unreadable_object old;
    bool is_new = !catalog_unreadable(txn, &object->name, &old);
    struct buffer value;

    buffer_init(&value, 64 + FAULT_TEXT_MAX);
    pack_array(&value, 3);
    pack_uint(&value, object->size);
    pack_uint(&value, is_new ? object->since_ms : old.since_ms);
    object_fault_pack(&value, &object->fault);
    table_put(txn, TABLE_OBJECTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    if (is_new) {
        sums_change(txn, &unreadable_sums, object->size, 1);
    }
}

void object_fault_delete(struct catalog_txn *txn, const struct object_name *name)
{
    struct unreadable_object old;

    if (catalog_unreadable(txn, name, &old)) {
        key_delete(txn, name_key(UNREADABLE, name));
        sums_change(txn, &unreadable_sums, old.size, -1);
    }
}

struct table_cursor object_unreadable_cursor(struct catalog_txn *txn, const struct digest *after)
{
    struct table_key key = {.size = 0};

    if (after->algorithm != 0) {
        key = name_key(UNREADABLE, &(struct object_name){*after, UINT64_MAX});
    }
    return table_cursor_page(txn, TABLE_OBJECTS, UNREADABLE, table_key_view(&key));
}

bool object_unreadable_next(struct table_cursor *cursor, struct unreadable_object *out)
{
    struct bytes key;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    key = cursor->key;
    (void)key_take_name(&key);
    name_take(key, &out->name);
    unreadable_unpack(cursor->value, out);
    return true;
}

struct blobs_count catalog_count_unreadable(struct catalog_txn *txn)
{
    return sums_get(txn, &unreadable_sums);
}
