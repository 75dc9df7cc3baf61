/* Restoring a snapshot (store/catalog/snapshot_stream.h) into a new file, which replaces the
 * current one only if the number of records and the hash are right.
 *
 *   source -> reading thread: check frames, hash records -> blocks -> caller: fill the tables
 *                   ^------------------- empty blocks ------------------'
 *
 * Two threads share the work, because the node cannot serve before it is done. Each block belongs
 * to one of them at a time, so memory holds only these few blocks of the snapshot. The first error
 * on either side ends the reading; the new file is then removed and the current one
 * stays. */

#include "store/catalog/machine/catalog_restore.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/grow.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/changes.h"
#include "store/catalog/level.h"
#include "store/catalog/snapshot_stream.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

constexpr unsigned NAME_SIZE = 64; /* The maximum length of a table's name. */
constexpr unsigned BLOCKS = 4;
constexpr size_t BLOCK_SIZE = 256 << 10;
constexpr size_t BATCH_BYTES = 8 << 20; /* Put in one LMDB transaction. */

struct stored_record {
    enum table table;
    struct bytes key, value; /* In the block. */
};

struct block {
    uint8_t *bytes;
    size_t size, capacity;
    struct stored_record *records;
    size_t n, n_max;
    bool is_last;
};

/* Owned by the reading thread, except for blocks, semaphores and is_given_up. */
struct stream {
    enum error (*source)(void *source_data, void *out, size_t size, size_t *n);
    void *source_data;
    struct reason *why;
    enum error error;
    struct buffer rest;          /* The start of a frame that did not fit in the last block. */
    uint64_t hash[4], n;         /* The hash and the number of all records so far. */
    uint64_t index;              /* The head may name no later one. */
    enum table table;            /* TABLE_N: before the first, or in an unknown one. */
    char unknown[NAME_SIZE + 1]; /* The name of the last unknown table; "": there was none. */
    bool is_headed, is_ended, is_read;
    struct block blocks[BLOCKS];
    uv_sem_t empty, full;
    atomic_bool is_given_up; /* The caller could not put a record into its table. */
};

static enum error damaged(const struct stream *stream, const char *what)
{
    return fail(stream->why, ERROR_CORRUPT, "the metadata snapshot is damaged: %s", what);
}

/* --- frames ---------------------------------------------------------------------------------- */

static enum error take_head(struct stream *stream, struct unpacker *in)
{
    struct bytes magic = unpack_string(in, 64);
    uint64_t format = unpack_uint(in);
    uint64_t index = unpack_uint(in);

    if (unpack_end(in) != OK || stream->is_headed || !bytes_equal_string(magic, SNAPSHOT_MAGIC)) {
        return damaged(stream, "its head");
    }
    if (format != SNAPSHOT_FORMAT) {
        return fail(stream->why, ERROR_UNSUPPORTED,
                    "the metadata snapshot has format %llu, but this version supports format %d: "
                    "upgrade this node",
                    (unsigned long long)format, SNAPSHOT_FORMAT);
    }
    if (index > stream->index) {
        return damaged(stream, "it is newer than its file name indicates");
    }
    stream->is_headed = true;
    return OK;
}

static enum error take_table(struct stream *stream, struct unpacker *in)
{
    struct bytes name = unpack_string(in, NAME_SIZE);
    unsigned table;

    if (unpack_end(in) != OK) {
        return damaged(stream, "a table's name");
    }
    for (table = 0; table < TABLE_N; table++) {
        if (bytes_equal_string(name, table_name((enum table)table))) {
            stream->table = (enum table)table;
            return OK;
        }
    }
    /* Only the hash at the end tells a newer table from a damaged name. */
    stream->table = TABLE_N;
    snprintf(stream->unknown, sizeof stream->unknown, BYTES_FMT, BYTES_ARG(name));
    return OK;
}

static enum error take_record(struct stream *stream, struct unpacker *in, struct block *block)
{
    struct stored_record record = {.table = stream->table};

    record.key = unpack_bin(in, TABLE_KEY_MAX);
    record.value = unpack_bin(in, SNAPSHOT_FRAME_MAX);
    if (unpack_end(in) != OK || (stream->table == TABLE_N && stream->unknown[0] == '\0')) {
        return damaged(stream, "a record");
    }
    stream->n++;
    if (stream->table == TABLE_N) {
        state_hash_add_unknown(stream->hash, stream->unknown, record.key, record.value);
        return OK;
    }
    block->records = array_grow(block->records, block->n, &block->n_max, sizeof *block->records);
    block->records[block->n++] = record;
    state_hash_add(stream->hash, record.table, record.key, record.value);
    return OK;
}

static enum error take_end(struct stream *stream, struct unpacker *in)
{
    uint64_t n = unpack_uint(in);
    struct bytes expected = unpack_string(in, 64);
    char hash[65];

    state_hash_format(stream->hash, hash);
    if (unpack_end(in) != OK || n != stream->n) {
        return damaged(stream, "the number of records");
    }
    if (!bytes_equal_string(expected, hash)) {
        return damaged(stream, "the state hash");
    }
    if (stream->unknown[0] != '\0') {
        return fail(stream->why, ERROR_UNSUPPORTED,
                    "the metadata snapshot has a table \"%s\" that this version does not support: "
                    "upgrade this node",
                    stream->unknown);
    }
    stream->is_ended = true;
    return OK;
}

static enum error take_frame(struct stream *stream, struct bytes frame, struct block *block)
{
    struct unpacker in;
    uint64_t kind;

    unpack_start(&in, frame);
    (void)unpack_array(&in);
    kind = unpack_uint(&in);
    if (stream->is_ended || (!stream->is_headed && kind != FRAME_HEAD)) {
        return damaged(stream, "frames out of order");
    }
    switch (kind) {
    case FRAME_HEAD:
        return take_head(stream, &in);
    case FRAME_TABLE:
        return take_table(stream, &in);
    case FRAME_RECORD:
        return take_record(stream, &in, block);
    case FRAME_END:
        return take_end(stream, &in);
    default:
        return damaged(stream, "an unknown frame");
    }
}

/* --- the reading thread ---------------------------------------------------------------------- */

static size_t frame_size(const uint8_t *at)
{
    return (size_t)at[0] << 24 | (size_t)at[1] << 16 | (size_t)at[2] << 8 | at[3];
}

/* Start a block with the bytes that did not fit in the last one, and make room for more of their
 * frame. The room only doubles, so that a damaged size cannot claim memory by itself. */
static void block_begin(struct stream *stream, struct block *block)
{
    struct bytes rest = buffer_view(&stream->rest);
    size_t needed = 2 * rest.size > BLOCK_SIZE ? 2 * rest.size : BLOCK_SIZE;

    if (needed > block->capacity) {
        block->bytes = memory_resize(block->bytes, needed);
        block->capacity = needed;
    }
    if (rest.size > 0) {
        memcpy(block->bytes, rest.data, rest.size);
    }
    block->size = rest.size;
    block->n = 0;
    buffer_clear(&stream->rest);
}

static enum error block_read(struct stream *stream, struct block *block)
{
    while (block->size < block->capacity && !stream->is_read) {
        size_t n = 0;
        enum error error = stream->source(stream->source_data, block->bytes + block->size,
                                          block->capacity - block->size, &n);

        if (error != OK) {
            return fail(stream->why, error, "cannot read the metadata snapshot: %s",
                        error_text(error));
        }
        CHECK(n <= block->capacity - block->size);
        block->size += n;
        stream->is_read = n == 0;
    }
    return OK;
}

static enum error block_take_frames(struct stream *stream, struct block *block)
{
    struct bytes left = bytes_of(block->bytes, block->size);
    enum error error = OK;

    while (left.size >= SNAPSHOT_SIZE_SIZE && error == OK) {
        size_t size = frame_size(left.data);

        if (size == 0 || size > SNAPSHOT_FRAME_MAX) {
            return damaged(stream, "a frame of impossible size");
        }
        if (size > left.size - SNAPSHOT_SIZE_SIZE) {
            break;
        }
        error = take_frame(stream, bytes_slice(left, SNAPSHOT_SIZE_SIZE, size), block);
        left = bytes_slice(left, SNAPSHOT_SIZE_SIZE + size, left.size);
    }
    buffer_append(&stream->rest, left);
    return error;
}

static enum error check_end(const struct stream *stream)
{
    if (stream->rest.size > 0) {
        return damaged(stream, "it ends in the middle of a frame");
    }
    return stream->is_ended ? OK : damaged(stream, "it ends too early");
}

/* Fills the block with the next records. Returns true if it is the last one. */
static bool block_fill(struct stream *stream, struct block *block)
{
    block_begin(stream, block);
    stream->error = block_read(stream, block);
    if (stream->error == OK) {
        stream->error = block_take_frames(stream, block);
    }
    if (stream->error == OK && stream->is_read) {
        stream->error = check_end(stream);
    }
    return stream->error != OK || stream->is_read;
}

static void read_main(void *data)
{
    struct stream *stream = data;
    bool is_last = false;

    for (unsigned i = 0; !is_last; i++) {
        struct block *block = &stream->blocks[i % BLOCKS];

        uv_sem_wait(&stream->empty);
        is_last = block_fill(stream, block) || atomic_load(&stream->is_given_up);
        block->is_last = is_last;
        uv_sem_post(&stream->full);
    }
}

static void stream_open(struct stream *stream)
{
    stream->table = TABLE_N;
    buffer_init(&stream->rest, SNAPSHOT_SIZE_SIZE + SNAPSHOT_FRAME_MAX + BLOCK_SIZE);
    atomic_init(&stream->is_given_up, false);
    CHECK(uv_sem_init(&stream->empty, BLOCKS) == 0 && uv_sem_init(&stream->full, 0) == 0);
}

static void stream_close(struct stream *stream)
{
    for (unsigned i = 0; i < BLOCKS; i++) {
        free(stream->blocks[i].bytes);
        free(stream->blocks[i].records);
    }
    uv_sem_destroy(&stream->empty);
    uv_sem_destroy(&stream->full);
    buffer_release(&stream->rest);
}

/* --- the caller's thread --------------------------------------------------------------------- */

/* Put a block's records into their tables; *pending: bytes since the last commit. */
static enum error put_block(struct table_filler *filler, const struct block *block, size_t *pending)
{
    for (size_t i = 0; i < block->n; i++) {
        const struct stored_record *record = &block->records[i];
        enum error error = table_filler_put(filler, record->table, record->key, record->value);

        if (error != OK) {
            return error;
        }
        *pending += record->key.size + record->value.size;
    }
    return OK;
}

static enum error put_all(struct stream *stream, struct catalog_txn *txn)
{
    struct table_file *file = txn->file;
    struct table_filler filler = {.txn = txn};
    enum error error = OK;
    size_t pending = 0;
    bool is_last = false;

    for (unsigned i = 0; !is_last; i++) {
        const struct block *block = &stream->blocks[i % BLOCKS];

        uv_sem_wait(&stream->full);
        is_last = block->is_last;
        if (error == OK) {
            error = put_block(&filler, block, &pending);
            atomic_store(&stream->is_given_up, error != OK);
        }
        uv_sem_post(&stream->empty);
        if (pending >= BATCH_BYTES) {
            table_filler_pause(&filler);
            table_file_commit(txn, 0);
            table_file_begin(file, true, txn);
            pending = 0;
        }
    }
    table_filler_pause(&filler);
    return error;
}

/* Fill the transaction's file, with several commits. */
static enum error fill(struct stream *stream, struct catalog_txn *txn)
{
    uv_thread_t reader;
    enum error error;

    CHECK(uv_thread_create(&reader, read_main, stream) == 0);
    error = put_all(stream, txn);
    CHECK(uv_thread_join(&reader) == 0);
    if (stream->error != OK) {
        return stream->error;
    }
    if (error != OK) {
        return damaged(stream, "a record");
    }
    memcpy(txn->hash, stream->hash, sizeof txn->hash);
    return OK;
}

enum error catalog_restore(struct catalog *catalog, uint64_t index,
                           enum error (*source)(void *source_data, void *out, size_t size,
                                                size_t *n),
                           void *source_data, struct reason *why)
{
    struct stream stream = {
        .source = source, .source_data = source_data, .why = why, .index = index};
    struct catalog_txn txn = {.catalog = catalog};
    struct table_file *file;
    enum error error = catalog_new_file(catalog, &file, why);

    if (error != OK) {
        return error;
    }
    table_file_begin(file, true, &txn);
    stream_open(&stream);
    error = fill(&stream, &txn);
    stream_close(&stream);
    if (error != OK) {
        table_file_abort(&txn);
        file->is_obsolete = true;
        table_file_close(file);
        return error;
    }
    table_file_commit(&txn, index);
    FAILPOINT("catalog.before_swap");
    catalog_swap_file(catalog, file);
    FAILPOINT("catalog.after_swap");
    catalog_load_state(catalog);
    changes_forget(catalog);
    return level_check(catalog, why);
}

/* --- checking without restoring -------------------------------------------------------------- */

enum error catalog_restore_check(uint64_t index,
                                 enum error (*source)(void *source_data, void *out, size_t size,
                                                      size_t *n),
                                 void *source_data, struct reason *why)
{
    struct stream stream = {
        .source = source, .source_data = source_data, .why = why, .index = index};
    struct table_key last = {};
    struct block *block = &stream.blocks[0];
    enum table table = TABLE_N;
    bool is_last = false;

    stream_open(&stream);
    while (!is_last && stream.error == OK) {
        is_last = block_fill(&stream, block);
        /* The hash does not cover the order, which LMDB checks during a restore. */
        for (size_t i = 0; i < block->n && stream.error == OK; i++) {
            const struct stored_record *record = &block->records[i];

            if (bytes_compare(record->table == table ? table_key_view(&last) : BYTES_NONE,
                              record->key) >= 0) {
                stream.error = damaged(&stream, "the order of its records");
            }
            table = record->table;
            table_key_init(&last);
            table_key_add(&last, record->key);
        }
    }
    stream_close(&stream);
    return stream.error;
}
