/* Blocked digests: remote.drop.
 *   TABLE_BLOCKED: remote, digest -> [time_ms, actor, why] */

#include "store/catalog/cached/blocked.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

/* The most repositories that one command removes the digest from. */
constexpr unsigned DROP_REPOSITORIES_MAX = 100;

void blocked_unpack(struct bytes key, struct bytes value, struct blocked *out)
{
    ptrdiff_t end = bytes_find(key, '\0');
    struct unpacker in;

    CHECK(end > 0);
    key_last_digest(key, (size_t)end, &out->digest);
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->time_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->why = unpack_string(&in, REMOTE_REASON_MAX);
    record_check(&in, TABLE_BLOCKED);
}

bool catalog_remote_blocks(struct catalog_txn *txn, struct bytes remote,
                           const struct digest *digest, struct blocked *out)
{
    struct table_key key;
    struct bytes value;

    if (remote.size == 0 || remote.size > REMOTE_NAME_MAX) {
        return false;
    }
    key = key_of_name_digest(remote, digest);
    if (table_get(txn, TABLE_BLOCKED, table_key_view(&key), &value) != OK) {
        return false;
    }
    if (out != NULL) {
        blocked_unpack(table_key_view(&key), value, out);
    }
    return true;
}

struct table_cursor blocked_cursor(struct catalog_txn *txn, struct bytes remote)
{
    struct table_key prefix;

    if (remote.size == 0 || remote.size > REMOTE_NAME_MAX) {
        return table_cursor_none();
    }
    prefix = key_of_names(remote, BYTES_NONE); /* Ends in the NUL. */
    return table_cursor_under(txn, TABLE_BLOCKED, table_key_view(&prefix));
}

bool blocked_next(struct table_cursor *cursor, struct blocked *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    blocked_unpack(cursor->key, cursor->value, out);
    return true;
}

bool blocked_forget(struct catalog_txn *txn, struct bytes remote, size_t max)
{
    struct table_key key;

    while (table_first_key(blocked_cursor(txn, remote), &key)) {
        enum error error;

        if (max-- == 0) {
            return false;
        }
        error = table_delete(txn, TABLE_BLOCKED, table_key_view(&key));
        CHECK(error == OK);
    }
    return true;
}

/* --- remote.drop: [remote, digest, is allowed, why] -> is more left? -------------------------- */

void command_remote_drop(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct remote_drop *drop)
{
    command_begin(out, COMMAND_REMOTE_DROP, id, actor);
    pack_array(out, 4);
    pack_string(out, drop->remote);
    pack_digest(out, &drop->digest);
    pack_bool(out, drop->is_allowed);
    pack_string(out, drop->why);
}

bool remote_drop_has_more(const struct command_result *result)
{
    return remote_delete_has_more(result);
}

static void block(const struct command_context *context, const struct remote_drop *drop)
{
    struct table_key key = key_of_name_digest(drop->remote, &drop->digest);
    struct buffer value;

    buffer_init(&value, 1024);
    pack_array(&value, 3);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, context->actor);
    pack_string(&value, drop->why);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_BLOCKED, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* Remove the digest from repositories of the remote. False: others still have it. */
static bool take_out(const struct command_context *context, const struct remote_drop *drop)
{
    struct table_key prefix = remote_prefix(drop->remote);

    for (unsigned n = 0;; n++) {
        struct bytes repository =
            catalog_first_user(context->txn, &drop->digest, table_key_view(&prefix));
        struct evict_result gone = {};
        struct manifest_record manifest;
        struct table_key copy;
        if (repository.size == 0 || n == DROP_REPOSITORIES_MAX) {
            return repository.size == 0;
        }
        copy = key_of_name(repository); /* A change would move the original. */
        repository = table_key_view(&copy);
        if (catalog_manifest(context->txn, repository, &drop->digest, &manifest) == OK) {
            image_take_out(context, repository, &drop->digest, &gone);
        }
        if (catalog_link(context->txn, repository, &drop->digest) == OK) {
            link_take_out(context, repository, &drop->digest, &gone);
        }
    }
}

void apply_remote_drop(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct remote_record remote;
    struct remote_drop drop;
    struct table_key key;

    unpack_array_of(body, 4);
    drop.remote = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &drop.digest);
    drop.is_allowed = unpack_bool(body);
    drop.why = unpack_string(body, REMOTE_REASON_MAX);
    if (!body_check(body, outcome) || !remote_find(context->txn, drop.remote, &remote, outcome)) {
        return;
    }
    if (drop.digest.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "no digest");
        return;
    }
    if (drop.is_allowed) {
        key = key_of_name_digest(drop.remote, &drop.digest);
        if (table_delete(context->txn, TABLE_BLOCKED, table_key_view(&key)) != OK) {
            (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the digest is not blocked");
        }
        pack_bool(&outcome->body, false);
        return;
    }
    if (!catalog_remote_blocks(context->txn, drop.remote, &drop.digest, NULL)) {
        if (table_count(context->txn, TABLE_BLOCKED) >= BLOCKED_MAX) {
            (void)outcome_fail(outcome, ERROR_DENIED,
                               "the limit of %u blocked digests is reached: unblock some first",
                               BLOCKED_MAX);
            return;
        }
        block(context, &drop);
    }
    pack_bool(&outcome->body, !take_out(context, &drop));
}
