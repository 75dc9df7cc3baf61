#include "store/catalog/catalog_read.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/shared_view.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"

#include <stdio.h>
#include <string.h>

void catalog_read(struct catalog *catalog, struct catalog_txn *txn)
{
    if (shared_view_lend(catalog, txn)) {
        return;
    }
    *txn = (struct catalog_txn){.catalog = catalog};
    table_file_begin(catalog_hold_file(catalog), false, txn);
}

void catalog_read_end(struct catalog_txn *txn)
{
    PRE(!txn->is_write);
    if (shared_view_take_back(txn)) {
        return;
    }
    table_file_abort(txn);
    catalog_drop_file(txn->catalog, txn->file);
}

uint64_t catalog_txn_index(struct catalog_txn *txn)
{
    struct local_record local;

    table_file_local(txn, &local);
    return local.applied_index;
}

bool catalog_txn_applies(const struct catalog_txn *txn)
{
    return txn->is_write;
}

uint64_t catalog_last_stamp(struct catalog_txn *txn)
{
    struct unpacker in;
    struct bytes value;
    uint64_t time_ms;

    if (txn->is_write) { /* The stored one depends on how this node groups its commits. */
        return txn->catalog->state.stamp_ms;
    }
    if (table_get(txn, TABLE_META, BYTES_LITERAL("state"), &value) != OK) {
        return 0;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    unpack_uint(&in); /* Index. */
    unpack_uint(&in); /* Term. */
    time_ms = unpack_uint(&in);
    unpack_uint(&in); /* Next sequence. */
    record_check(&in, TABLE_META);
    return time_ms;
}

void catalog_txn_hash(struct catalog_txn *txn, char text[65])
{
    state_hash_format(txn->hash, text);
}

enum error catalog_repository_exists(struct catalog_txn *txn, struct bytes repository)
{
    struct bytes value;

    if (!repository_name_is_valid(repository) ||
        table_get(txn, TABLE_REPOSITORIES, repository, &value) != OK) {
        return ERROR_REPOSITORY_UNKNOWN;
    }
    return OK;
}

struct table_cursor repository_rows(struct catalog_txn *txn, enum table table,
                                    struct bytes repository)
{
    struct table_key prefix;

    if (!repository_name_is_valid(repository)) {
        return table_cursor_none();
    }
    prefix = key_of_names(repository, BYTES_NONE); /* Ends in the NUL. */
    return table_cursor_under(txn, table, table_key_view(&prefix));
}

bool catalog_repository_is_empty(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key key;

    return !table_first_key(repository_rows(txn, TABLE_REPOSITORY_MANIFESTS, repository), &key) &&
           !table_first_key(repository_rows(txn, TABLE_LINKS, repository), &key);
}

enum error catalog_link(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest)
{
    enum error error = catalog_repository_exists(txn, repository);
    struct table_key key;
    struct bytes value;

    if (error != OK) {
        return error;
    }
    key = key_of_name_digest(repository, digest);
    return table_get(txn, TABLE_LINKS, table_key_view(&key), &value) == OK ? OK
                                                                           : ERROR_BLOB_UNKNOWN;
}

struct table_cursor repository_cursor(struct catalog_txn *txn, struct bytes after)
{
    return table_cursor_after(txn, TABLE_REPOSITORIES, bytes_slice(after, 0, NAME_MAX_SIZE), 0);
}

bool repository_next(struct table_cursor *cursor, struct bytes *name)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    *name = cursor->key;
    return true;
}

struct bytes catalog_next_repository(struct catalog_txn *txn, struct bytes last,
                                     struct bytes prefix)
{
    struct bytes name;

    REPOSITORY_FOR_EACH (name, txn, last) {
        return bytes_starts_with(name, prefix) ? name : BYTES_NONE;
    }
    return BYTES_NONE;
}
