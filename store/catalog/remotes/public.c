/* Public repositories of remotes.
 *   TABLE_PUBLIC: repository -> [state, confirmed, has unconfirmed]
 *                 prefix of a remote ("hub/") -> "", if the remote has lost its credentials */

#include "store/catalog/remotes/public.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <string.h>

static bool has_row(struct catalog_txn *txn, struct bytes key)
{
    struct bytes value;

    return table_get(txn, TABLE_PUBLIC, key, &value) == OK;
}

/* Settings that cannot be read may have credentials. */
static bool is_guarded(struct catalog_txn *txn, struct bytes prefix,
                       const struct remote_settings *settings)
{
    return settings == NULL || settings->credentials[0] != '\0' || has_row(txn, prefix);
}

size_t public_guarded_prefix(struct catalog_txn *txn, struct bytes repository)
{
    struct remote_record remote;
    struct bytes prefix;

    if (!remote_of_repository(txn, repository, &remote) || catalog_level(txn) < LEVEL_12) {
        return 0;
    }
    prefix = bytes_slice(repository, 0, remote.name.size + 1);
    return is_guarded(txn, prefix, known_settings(remote.settings, NULL)) ? prefix.size : 0;
}

struct public_record catalog_public(struct catalog_txn *txn, struct bytes repository)
{
    struct public_record record = {};
    struct unpacker in;
    struct bytes value;

    if (repository_name_is_valid(repository) &&
        table_get(txn, TABLE_PUBLIC, repository, &value) == OK) {
        unpack_start(&in, value);
        unpack_array_of(&in, 3);
        record.state = (enum public_state)unpack_uint(&in);
        record.confirmed_ms = unpack_uint(&in);
        record.has_unconfirmed = unpack_bool(&in);
        CHECK(unpack_status(&in) == OK);
    }
    return record;
}

void public_store(struct catalog_txn *txn, struct bytes repository, struct public_record record)
{
    struct buffer value;

    buffer_init(&value, 32);
    pack_array(&value, 3);
    pack_uint(&value, record.state);
    pack_uint(&value, record.confirmed_ms);
    pack_bool(&value, record.has_unconfirmed);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_PUBLIC, repository, buffer_view(&value));
    buffer_release(&value);
}

bool catalog_is_public(struct catalog_txn *txn, struct bytes repository)
{
    return catalog_public(txn, repository).state == PUBLIC_YES;
}

struct bytes catalog_next_public(struct catalog_txn *txn, struct bytes after)
{
    ROW_FOR_EACH (row, table_cursor_page(txn, TABLE_PUBLIC, BYTES_NONE, after)) {
        if (repository_name_is_valid(row.key)) {
            return row.key;
        }
    }
    return BYTES_NONE;
}

/* --- changes of a remote ---------------------------------------------------------------------- */

void public_inherit(struct catalog_txn *txn, struct bytes prefix,
                    bool (*is_chosen)(struct catalog_txn *txn, struct bytes repository))
{
    const struct public_record record = {PUBLIC_INHERITED, catalog_last_stamp(txn), false};
    struct bytes name = catalog_next_repository(txn, prefix, prefix);
    uint8_t copy[NAME_MAX_SIZE];

    for (; name.size > 0; name = catalog_next_repository(txn, name, prefix)) {
        name = bytes_of(memcpy(copy, name.data, name.size), name.size);
        if (is_chosen == NULL || is_chosen(txn, name)) {
            public_store(txn, name, record);
        }
    }
}

void public_see_change(struct catalog_txn *txn, struct bytes remote, struct bytes old,
                       const struct remote_settings *settings)
{
    const struct remote_settings *before = known_settings(old, NULL);
    struct table_key prefix = remote_prefix(remote);
    bool was_guarded = is_guarded(txn, table_key_view(&prefix), before);

    if (catalog_level(txn) < LEVEL_12) {
        return;
    }
    if (before == NULL || strcmp(before->upstream, settings->upstream) != 0) {
        public_forget(txn, remote);
    }
    if (was_guarded && settings->credentials[0] == '\0') {
        table_put(txn, TABLE_PUBLIC, table_key_view(&prefix), BYTES_NONE);
    } else if (!was_guarded && settings->credentials[0] != '\0') {
        public_inherit(txn, table_key_view(&prefix), NULL);
    }
}

void public_see_cached(struct catalog_txn *txn, struct bytes repository)
{
    struct public_record record = catalog_public(txn, repository);

    if (record.confirmed_ms > 0 && !record.has_unconfirmed) {
        record.has_unconfirmed = true;
        public_store(txn, repository, record);
    }
}

void public_forget(struct catalog_txn *txn, struct bytes remote)
{
    struct table_key prefix = remote_prefix(remote);

    table_delete_under(txn, TABLE_PUBLIC, table_key_view(&prefix));
}
