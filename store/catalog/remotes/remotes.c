/* TABLE_REMOTES: name -> [settings, revision, copies, is ending, frozen_ms, frozen by, why] */

#include "store/catalog/remotes/remotes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

void remote_unpack(struct bytes name, struct bytes value, struct remote_record *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 7);
    out->settings = unpack_string(&in, REMOTE_SETTINGS_SIZE_MAX);
    out->revision = unpack_uint(&in);
    out->copies = (unsigned)unpack_uint(&in);
    out->is_ending = unpack_bool(&in);
    out->frozen_ms = unpack_uint(&in);
    out->frozen_by = unpack_string(&in, ACTOR_MAX);
    out->frozen_why = unpack_string(&in, REMOTE_REASON_MAX);
    record_check(&in, TABLE_REMOTES);
}

/* The strings may be borrowed from the old record. */
void remote_store(struct catalog_txn *txn, const struct remote_record *remote)
{
    struct table_key key = key_of_name(remote->name);
    struct buffer value;

    buffer_init(&value, REMOTE_SETTINGS_SIZE_MAX + 2048);
    pack_array(&value, 7);
    pack_string(&value, remote->settings);
    pack_uint(&value, remote->revision);
    pack_uint(&value, remote->copies);
    pack_bool(&value, remote->is_ending);
    pack_uint(&value, remote->frozen_ms);
    pack_string(&value, remote->frozen_by);
    pack_string(&value, remote->frozen_why);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_REMOTES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

enum error catalog_remote(struct catalog_txn *txn, struct bytes name, struct remote_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > REMOTE_NAME_MAX ||
        table_get(txn, TABLE_REMOTES, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    remote_unpack(name, value, out);
    return OK;
}

bool remote_next(struct table_cursor *cursor, struct remote_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    remote_unpack(cursor->key, cursor->value, out);
    return true;
}

bool remote_of_repository(struct catalog_txn *txn, struct bytes repository,
                          struct remote_record *out)
{
    ptrdiff_t end = bytes_find(repository, '/');
    struct remote_record remote;

    if (end <= 0 || catalog_remote(txn, bytes_slice(repository, 0, (size_t)end), &remote) != OK) {
        return false;
    }
    if (out != NULL) {
        *out = remote;
        out->is_ending = remote.is_ending || stage_overrules(txn, repository);
    }
    return true;
}

bool repository_is_mirrored(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key prefix = key_of_names(repository, BYTES_NONE), first;

    return table_first_key(table_cursor_under(txn, TABLE_MIRRORED, table_key_view(&prefix)),
                           &first);
}

struct table_key remote_prefix(struct bytes name)
{
    struct table_key key = key_of_name(name);

    PRE(name.size > 0 && name.size <= REMOTE_NAME_MAX);
    key.data[key.size++] = '/';
    return key;
}

/* Fails the outcome unless the remote exists. */
bool remote_find(struct catalog_txn *txn, struct bytes name, struct remote_record *out,
                 struct outcome *outcome)
{
    if (catalog_remote(txn, name, out) == OK) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no remote " BYTES_FMT, BYTES_ARG(name));
    return false;
}
