#include "store/catalog/table.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/changes.h"
#include "store/catalog/record_size.h"
#include "store/catalog/stage_rule_index.h"
#include "store/catalog/table_file.h"
#include "store/catalog/undo.h"

#include <lmdb.h>

/* So many operations on records usually take less than a millisecond. */
constexpr unsigned PROGRESS_OPERATIONS = 256;

static const char *const names[TABLE_N] = {
#define X(id, name) name,
    TABLE_LIST(X)
#undef X
};

const char *table_name(enum table table)
{
    PRE(table < TABLE_N);
    return names[table];
}

/* --- keys ------------------------------------------------------------------------------------ */

void table_key_init(struct table_key *key)
{
    key->size = 0;
}

void table_key_add(struct table_key *key, struct bytes part)
{
    size_t separator = key->size > 0 ? 1 : 0;

    PRE(part.size + separator <= sizeof key->data - key->size);
    if (separator > 0) {
        key->data[key->size++] = '\0';
    }
    if (part.size > 0) {
        memcpy(key->data + key->size, part.data, part.size);
    }
    key->size += part.size;
}

void table_key_add_digest(struct table_key *key, const struct digest *digest)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];

    table_key_add(key, bytes_of(packed, digest_pack(digest, packed)));
}

void table_key_add_uint(struct table_key *key, uint64_t number)
{
    uint8_t wide[8];
    size_t i;

    for (i = 0; i < sizeof wide; i++) {
        wide[i] = (uint8_t)(number >> (56 - 8 * i));
    }
    table_key_add(key, bytes_of(wide, sizeof wide));
}

struct bytes table_key_view(const struct table_key *key)
{
    return bytes_of(key->data, key->size);
}

/* --- the state hash -------------------------------------------------------------------------- */

static uint64_t little_endian(const uint8_t at[8])
{
    return (uint64_t)at[0] | (uint64_t)at[1] << 8 | (uint64_t)at[2] << 16 | (uint64_t)at[3] << 24 |
           (uint64_t)at[4] << 32 | (uint64_t)at[5] << 40 | (uint64_t)at[6] << 48 |
           (uint64_t)at[7] << 56;
}

/* The parts of a value that the state hash covers: all of it, but in a command's result not the
 * sentence after the error's name, because other versions may word it differently. */
static void counted_parts(enum table table, struct bytes value, struct bytes parts[2])
{
    struct bytes name, sentence;
    struct unpacker in;

    parts[0] = value;
    parts[1] = BYTES_NONE;
    if (table != TABLE_COMMANDS) {
        return;
    }
    unpack_start(&in, value);
    (void)unpack_array(&in);
    name = unpack_string(&in, value.size);
    sentence = unpack_string(&in, value.size);
    if (unpack_status(&in) == OK) {
        parts[0] = bytes_slice(value, 0, (size_t)(name.data + name.size - value.data));
        parts[1] =
            bytes_slice(value, (size_t)(sentence.data + sentence.size - value.data), value.size);
    }
}

/* SHA-256 over table name, NUL, size of key (4 bytes, big-endian), key and the counted parts of the
 * value, as four little-endian numbers. */
static void record_hash(enum table table, const char *name, struct bytes key, struct bytes value,
                        uint64_t lanes[4])
{
    const uint8_t size[] = {0, (uint8_t)(key.size >> 24), (uint8_t)(key.size >> 16),
                            (uint8_t)(key.size >> 8), (uint8_t)key.size};
    struct bytes parts[5] = {bytes_of_string(name), bytes_of(size, sizeof size), key};
    uint8_t raw[SHA256_SIZE];
    size_t i;

    counted_parts(table, value, parts + 3);
    sha256_of(parts, sizeof parts / sizeof parts[0], raw);
    for (i = 0; i < 4; i++) {
        lanes[i] = little_endian(raw + 8 * i);
    }
}

static void add_lanes(uint64_t hash[4], const uint64_t lanes[4])
{
    for (size_t i = 0; i < 4; i++) {
        hash[i] += lanes[i];
    }
}

void state_hash_add(uint64_t hash[4], enum table table, struct bytes key, struct bytes value)
{
    uint64_t lanes[4];

    record_hash(table, names[table], key, value, lanes);
    add_lanes(hash, lanes);
}

void state_hash_add_unknown(uint64_t hash[4], const char *name, struct bytes key,
                            struct bytes value)
{
    uint64_t lanes[4];

    record_hash(TABLE_N, name, key, value, lanes);
    add_lanes(hash, lanes);
}

static void state_hash_subtract(uint64_t hash[4], enum table table, struct bytes key,
                                struct bytes value)
{
    uint64_t lanes[4];
    size_t i;

    record_hash(table, names[table], key, value, lanes);
    for (i = 0; i < 4; i++) {
        hash[i] -= lanes[i];
    }
}

void state_hash_format(const uint64_t hash[4], char text[65])
{
    static const char digits[] = "0123456789abcdef";
    size_t i;

    for (i = 0; i < 64; i++) {
        text[i] = digits[hash[i / 16] >> (60 - 4 * (i % 16)) & 0x0f];
    }
    text[64] = '\0';
}

/* --- records --------------------------------------------------------------------------------- */

static MDB_val val_of(struct bytes bytes)
{
    return (MDB_val){bytes.size, (void *)(uintptr_t)bytes.data};
}

static struct bytes bytes_of_val(const MDB_val *val)
{
    return bytes_of(val->mv_data, val->mv_size);
}

static MDB_dbi dbi_of(const struct catalog_txn *txn, enum table table)
{
    PRE(table < TABLE_N);
    return txn->file->tables[table];
}

[[noreturn]] static void table_failed(const struct catalog_txn *txn, enum table table, int code)
{
    fail_stop("table %s of the metadata database in %s: %s", names[table], txn->file->directory,
              mdb_strerror(code));
}

/* See catalog_watch_progress(). Readers do not count, because they run on any thread. */
static void count_operation(const struct catalog_txn *txn)
{
    struct catalog *catalog = txn->catalog;

    if (txn->is_write && catalog->progress != NULL &&
        ++catalog->n_operations % PROGRESS_OPERATIONS == 0) {
        catalog->progress(catalog->progress_data);
    }
}

enum error table_get(struct catalog_txn *txn, enum table table, struct bytes key,
                     struct bytes *value)
{
    MDB_val mdb_key = val_of(key), mdb_value;
    int code;

    PRE(key.size > 0 && key.size <= TABLE_KEY_MAX);
    count_operation(txn);
    code = mdb_get(txn->mdb, dbi_of(txn, table), &mdb_key, &mdb_value);
    if (code == MDB_NOTFOUND) {
        *value = BYTES_NONE;
        return ERROR_NOT_FOUND;
    }
    if (code != 0) {
        table_failed(txn, table, code);
    }
    *value = bytes_of_val(&mdb_value);
    return OK;
}

static void note_change(struct catalog_txn *txn, enum table table, struct bytes key)
{
    changes_note(&txn->catalog->changes, table, key);
    if (table == TABLE_RULES) {
        stage_rule_index_forget(txn);
    }
}

/* Remove the old record from the hash, and save it for undo. */
static void forget_old(struct catalog_txn *txn, enum table table, struct bytes key,
                       struct bytes old)
{
    undo_note(&txn->catalog->undo, table, key, &old);
    state_hash_subtract(txn->hash, table, key, old);
}

void table_put(struct catalog_txn *txn, enum table table, struct bytes key, struct bytes value)
{
    struct buffer *scratch = &txn->catalog->scratch;
    MDB_val mdb_key, mdb_value, old;
    int code;

    PRE(txn->is_write && key.size > 0 && key.size <= TABLE_KEY_MAX);
    count_operation(txn);
    note_change(txn, table, key);
    state_hash_add(txn->hash, table, key, value);
    txn->catalog->has_put_large_record |= value.size > RECORD_SIZE_MAX;
    /* Copy both, because LMDB must not read from pages that it is about to change. */
    buffer_clear(scratch);
    buffer_append(scratch, key);
    buffer_append(scratch, value);
    CHECK(buffer_status(scratch) == OK);
    key = bytes_of(scratch->data, key.size);
    mdb_key = val_of(key);
    old = mdb_value = (MDB_val){value.size, scratch->data + key.size};
    /* Most keys are new, and need only this one search. For the others it finds the old value. */
    code = mdb_put(txn->mdb, dbi_of(txn, table), &mdb_key, &old, MDB_NOOVERWRITE);
    if (code == 0) {
        undo_note(&txn->catalog->undo, table, key, NULL);
    } else if (code == MDB_KEYEXIST) {
        forget_old(txn, table, key, bytes_of_val(&old));
        mdb_key = val_of(key);
        code = mdb_put(txn->mdb, dbi_of(txn, table), &mdb_key, &mdb_value, 0);
    }
    if (code != 0) {
        table_failed(txn, table, code);
    }
}

/* Delete the record at an LMDB cursor, which saves a second search for it. */
static void delete_at(struct catalog_txn *txn, enum table table, MDB_cursor *mdb, struct bytes key,
                      struct bytes old)
{
    int code;

    forget_old(txn, table, key, old);
    note_change(txn, table, key);
    code = mdb_cursor_del(mdb, 0);
    if (code != 0) {
        table_failed(txn, table, code);
    }
}

enum error table_delete(struct catalog_txn *txn, enum table table, struct bytes key)
{
    MDB_val mdb_key = val_of(key), old;
    MDB_cursor *mdb = NULL;
    int code;

    PRE(txn->is_write && key.size > 0 && key.size <= TABLE_KEY_MAX);
    count_operation(txn);
    code = mdb_cursor_open(txn->mdb, dbi_of(txn, table), &mdb);
    if (code == 0) {
        code = mdb_cursor_get(mdb, &mdb_key, &old, MDB_SET);
    }
    if (code == 0) {
        delete_at(txn, table, mdb, key, bytes_of_val(&old));
    } else if (code != MDB_NOTFOUND) {
        table_failed(txn, table, code);
    }
    mdb_cursor_close(mdb);
    return code == 0 ? OK : ERROR_NOT_FOUND;
}

enum error table_filler_put(struct table_filler *filler, enum table table, struct bytes key,
                            struct bytes value)
{
    MDB_val mdb_key = val_of(key), mdb_value = val_of(value);
    int code = 0;

    PRE(filler->txn->is_write);
    if (key.size == 0 || key.size > TABLE_KEY_MAX) {
        return ERROR_CORRUPT;
    }
    if (filler->cursor == NULL || table != filler->table) {
        table_filler_pause(filler);
        filler->table = table;
        code = mdb_cursor_open(filler->txn->mdb, dbi_of(filler->txn, table), &filler->cursor);
    }
    if (code == 0) {
        code = mdb_cursor_put(filler->cursor, &mdb_key, &mdb_value, MDB_APPEND);
    }
    if (code == MDB_KEYEXIST) {
        return ERROR_CORRUPT;
    }
    if (code != 0) {
        table_failed(filler->txn, table, code);
    }
    return OK;
}

void table_filler_pause(struct table_filler *filler)
{
    if (filler->cursor != NULL) {
        mdb_cursor_close(filler->cursor);
        filler->cursor = NULL;
    }
}

struct table_cursor table_cursor(struct catalog_txn *txn, enum table table, struct bytes from,
                                 size_t prefix_size)
{
    struct table_cursor cursor = {.txn = txn, .prefix_size = prefix_size, .table = table};

    PRE(prefix_size <= from.size && from.size <= TABLE_KEY_MAX);
    if (from.size > 0) {
        memcpy(cursor.start.data, from.data, from.size);
    }
    cursor.start.size = from.size;
    return cursor;
}

struct table_cursor table_cursor_after(struct catalog_txn *txn, enum table table,
                                       struct bytes after, size_t prefix_size)
{
    struct table_cursor cursor = table_cursor(txn, table, after, prefix_size);

    PRE(after.size < TABLE_KEY_MAX);
    cursor.start.data[cursor.start.size++] = '\0'; /* The least later key. */
    return cursor;
}

struct table_cursor table_cursor_back(struct catalog_txn *txn, enum table table,
                                      struct bytes before, size_t prefix_size)
{
    struct table_cursor cursor = table_cursor(txn, table, before, prefix_size);

    PRE(before.size > 0);
    cursor.is_backward = true;
    return cursor;
}

struct table_cursor table_cursor_under(struct catalog_txn *txn, enum table table,
                                       struct bytes prefix)
{
    return table_cursor(txn, table, prefix, prefix.size);
}

struct table_cursor table_cursor_page(struct catalog_txn *txn, enum table table,
                                      struct bytes prefix, struct bytes after)
{
    if (bytes_starts_with(after, prefix)) {
        return table_cursor_after(txn, table, after, prefix.size);
    }
    return bytes_compare(after, prefix) < 0 ? table_cursor_under(txn, table, prefix)
                                            : table_cursor_none();
}

struct table_cursor table_cursor_back_under(struct catalog_txn *txn, enum table table,
                                            struct bytes prefix)
{
    struct table_cursor cursor = table_cursor_under(txn, table, prefix);

    memset(cursor.start.data + prefix.size, 0xff, TABLE_KEY_MAX - prefix.size);
    cursor.start.size = TABLE_KEY_MAX;
    cursor.is_backward = true;
    return cursor;
}

struct table_cursor table_cursor_none(void)
{
    return (struct table_cursor){.is_over = true};
}

/* Returns LMDB's code. */
static int cursor_open(struct table_cursor *cursor, MDB_val *key, MDB_val *value)
{
    MDB_cursor *mdb;
    int code = mdb_cursor_open(cursor->txn->mdb, dbi_of(cursor->txn, cursor->table), &mdb);
    if (code != 0) {
        return code;
    }
    cursor->mdb = mdb;
    *key = (MDB_val){cursor->start.size, cursor->start.data};
    code = mdb_cursor_get(mdb, key, value, key->mv_size > 0 ? MDB_SET_RANGE : MDB_FIRST);
    if (cursor->is_backward && (code == 0 || code == MDB_NOTFOUND)) {
        code = mdb_cursor_get(mdb, key, value, code == 0 ? MDB_PREV : MDB_LAST);
    }
    return code;
}

bool table_cursor_next(struct table_cursor *cursor)
{
    MDB_cursor_op step = cursor->is_backward ? MDB_PREV : MDB_NEXT;
    MDB_val key = {}, value = {};
    int code;

    if (cursor->is_over) {
        return false;
    }
    count_operation(cursor->txn);
    code = cursor->mdb == NULL ? cursor_open(cursor, &key, &value)
                               : mdb_cursor_get(cursor->mdb, &key, &value, step);
    if (code != 0 && code != MDB_NOTFOUND) {
        table_failed(cursor->txn, cursor->table, code);
    }
    cursor->key = bytes_of_val(&key);
    cursor->value = bytes_of_val(&value);
    cursor->is_over =
        code != 0 ||
        (cursor->prefix_size > 0 &&
         !bytes_starts_with(cursor->key, bytes_of(cursor->start.data, cursor->prefix_size)));
    return !cursor->is_over;
}

void table_cursor_close(struct table_cursor *cursor)
{
    if (cursor->mdb != NULL) {
        mdb_cursor_close(cursor->mdb);
        cursor->mdb = NULL;
    }
}

struct bytes table_cursor_rest(const struct table_cursor *cursor)
{
    return bytes_slice(cursor->key, cursor->prefix_size, cursor->key.size - cursor->prefix_size);
}

bool table_cursor_next_rest(struct table_cursor *cursor, struct bytes *rest)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    *rest = table_cursor_rest(cursor);
    return true;
}

bool table_first_key(struct table_cursor cursor, struct table_key *out)
{
    bool is_found = table_cursor_next(&cursor);

    table_key_init(out);
    if (is_found) {
        table_key_add(out, cursor.key);
    }
    table_cursor_close(&cursor);
    return is_found;
}

bool table_take_first(struct catalog_txn *txn, enum table table, struct bytes prefix,
                      struct table_key *key, struct buffer *value)
{
    PRE(txn->is_write);
    ROW_FOR_EACH (row, table_cursor_under(txn, table, prefix)) {
        table_key_init(key);
        table_key_add(key, row.key);
        buffer_clear(value);
        buffer_append(value, row.value);
        CHECK(buffer_status(value) == OK);
        delete_at(txn, table, row.mdb, row.key, row.value);
        return true;
    }
    return false;
}

void table_delete_under(struct catalog_txn *txn, enum table table, struct bytes prefix)
{
    struct table_key key;

    while (table_first_key(table_cursor_under(txn, table, prefix), &key)) {
        enum error error = table_delete(txn, table, table_key_view(&key));

        CHECK(error == OK);
    }
}

uint64_t table_count(struct catalog_txn *txn, enum table table)
{
    MDB_stat stat;
    int code = mdb_stat(txn->mdb, dbi_of(txn, table), &stat);

    if (code != 0) {
        table_failed(txn, table, code);
    }
    return stat.ms_entries;
}

/* --- records ---------------------------------------------------------------------------------- */

void record_check(const struct unpacker *in, enum table table)
{
    if (unpack_end(in) != OK) {
        fail_stop("the metadata database is damaged: cannot decode a record of table %s",
                  table_name(table));
    }
}

void number_put(struct catalog_txn *txn, enum table table, struct bytes key, uint64_t number)
{
    struct buffer value;

    buffer_init(&value, 16);
    pack_uint(&value, number);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, table, key, buffer_view(&value));
    buffer_release(&value);
}

uint64_t number_get(struct catalog_txn *txn, enum table table, struct bytes key)
{
    struct bytes value;

    return table_get(txn, table, key, &value) == OK ? number_read(table, value) : 0;
}

uint64_t number_read(enum table table, struct bytes value)
{
    struct unpacker in;
    uint64_t number;

    unpack_start(&in, value);
    number = unpack_uint(&in);
    record_check(&in, table);
    return number;
}
