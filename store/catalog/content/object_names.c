/* The names of objects that no record has. TABLE_OBJECTS:
 *   "begun", digest, number             -> [size, since, writer, false]
 *   "dead", digest, number              -> [size, since, 0, was stored]
 *   "due-unused", since, digest, number -> nothing: the dead names that no record had
 *   "due-stored", since, digest, number -> nothing: the other dead names
 *   "sum-names", "sum-bytes"            -> a number: of all dead names, if there are any */

#include "store/catalog/content/object_names.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#define BEGUN      BYTES_LITERAL("begun")
#define DEAD       BYTES_LITERAL("dead")
#define DUE_UNUSED BYTES_LITERAL("due-unused")
#define DUE_STORED BYTES_LITERAL("due-stored")
#define SUM_NAMES  BYTES_LITERAL("sum-names")
#define SUM_BYTES  BYTES_LITERAL("sum-bytes")

#define FORGOTTEN_MAX 1000u /* Records in one command. */

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key name_key(struct bytes space, const struct object_name *name)
{
    struct table_key key = key_of_name_digest(space, &name->digest);

    table_key_add_uint(&key, name->number);
    return key;
}

static struct table_key due_key(const struct object_record *object)
{
    struct table_key key = key_of_name(object->was_stored ? DUE_STORED : DUE_UNUSED);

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
    struct table_key due = due_key(object);

    record_put(txn, DEAD, object);
    table_put(txn, TABLE_OBJECTS, table_key_view(&due), BYTES_NONE);
    sum_change(txn, SUM_NAMES, 1, 1);
    sum_change(txn, SUM_BYTES, object->size, 1);
}

void object_unbury(struct catalog_txn *txn, const struct object_name *name)
{
    struct object_record dead;

    if (record_get(txn, DEAD, name, &dead)) {
        key_delete(txn, name_key(DEAD, name));
        key_delete(txn, due_key(&dead));
        sum_change(txn, SUM_NAMES, 1, -1);
        sum_change(txn, SUM_BYTES, dead.size, -1);
    }
}

void object_retire(struct catalog_txn *txn, const struct digest *digest,
                   const struct blob_record *blob, uint64_t time_ms)
{
    struct bucket_record bucket;

    if (blob->object != 0 && catalog_bucket(txn, &bucket) &&
        (blob->object != OBJECT_ADOPTED || bucket.deletes_adopted)) {
        object_bury(txn, &(struct object_record){
                             {*digest, blob->object}, blob->size, time_ms, .was_stored = true});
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

bool object_begun_next(struct table_cursor *cursor, struct object_record *out)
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
    struct bucket_record bucket;
    size_t n = 0;

    if (!catalog_writes_bucket(txn) || !catalog_bucket(txn, &bucket)) {
        return 0;
    }
    for (int was_stored = 0; was_stored <= 1; was_stored++) {
        ROW_FOR_EACH (
            row, table_cursor_under(txn, TABLE_OBJECTS, was_stored ? DUE_STORED : DUE_UNUSED)) {
            struct bytes key = row.key;
            struct object_name name;
            uint64_t since_ms;

            (void)key_take_name(&key);
            since_ms = key_take_number(&key);
            if (n == max || (was_stored && since_ms + bucket.keep_deleted_ms > now_ms)) {
                break;
            }
            name_take(key, &name);
            if (skip > 0) {
                skip--;
            } else if (record_get(txn, DEAD, &name, &out[n])) {
                n++;
            }
        }
    }
    return n;
}

struct blobs_count catalog_count_dead(struct catalog_txn *txn)
{
    return (struct blobs_count){number_get(txn, TABLE_OBJECTS, SUM_NAMES),
                                number_get(txn, TABLE_OBJECTS, SUM_BYTES)};
}
