#include "store/catalog/content/read_only.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* TABLE_READ_ONLY: pattern -> [text, actor, since_ms]. */
void read_only_unpack(struct bytes glob, struct bytes value, struct read_only *out)
{
    struct unpacker in;

    out->glob = glob;
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->text = unpack_string(&in, READ_ONLY_TEXT_MAX);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->since_ms = unpack_uint(&in);
    record_check(&in, TABLE_READ_ONLY);
}

bool read_only_next(struct table_cursor *cursor, struct read_only *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    read_only_unpack(cursor->key, cursor->value, out);
    return true;
}

bool catalog_is_read_only(struct catalog_txn *txn, struct bytes repository, struct read_only *out)
{
    struct read_only each;
    bool is_found = false;

    READ_ONLY_FOR_EACH (each, txn) {
        if (!repository_glob_match(each.glob, repository)) {
            continue;
        }
        if (out != NULL && (!is_found || each.text.size > 0)) {
            *out = each;
        }
        is_found = true;
        if (each.text.size > 0) {
            break;
        }
    }
    return is_found;
}

enum error read_only_refuse(struct bytes repository, const struct read_only *read_only,
                            struct reason *why)
{
    if (read_only->text.size > 0) {
        return fail(why, ERROR_DENIED, "repository " BYTES_FMT " is read-only: " BYTES_FMT,
                    BYTES_ARG(repository), BYTES_ARG(read_only->text));
    }
    return fail(why, ERROR_DENIED,
                "repository " BYTES_FMT " is read-only: pulls work, and " BYTES_FMT
                " has switched off all changes",
                BYTES_ARG(repository), BYTES_ARG(read_only->actor));
}

/* --- checking commands ------------------------------------------------------------------------ */

/* Commands with which clients change the content of repositories, including promotions. Commands of
 * remotes, the collector and repairs stay allowed. */
static bool is_of_clients(enum command_kind kind)
{
    static const enum command_kind kinds[] = {
        COMMAND_BLOB_COMMIT,       COMMAND_BLOB_MOUNT,        COMMAND_BLOB_UNLINK,
        COMMAND_MANIFEST_PUT,      COMMAND_MANIFEST_DELETE,   COMMAND_TAG_DELETE,
        COMMAND_PROMOTION_COMMIT,  COMMAND_ATTACHMENT_MERGE,  COMMAND_STAGE_IMPORT,
        COMMAND_UNDELETE,          COMMAND_REPOSITORY_RENAME, COMMAND_TAG_EXPIRE,
        COMMAND_REPOSITORY_DELETE,
    };

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (kinds[i] == kind) {
            return true;
        }
    }
    return false;
}

static bool is_content(enum table table)
{
    return table == TABLE_LINKS || table == TABLE_REPOSITORY_MANIFESTS || table == TABLE_TAGS ||
           table == TABLE_TAG_ENDS;
}

/* Reads the undo records of the command's changes, so that no command can forget this check. */
void read_only_check(const struct command_context *context, enum command_kind kind,
                     struct outcome *outcome)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;

    if (!is_of_clients(kind) || table_count(context->txn, TABLE_READ_ONLY) == 0) {
        return;
    }
    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        struct read_only read_only = {.since_ms = 0};
        struct bytes repository;
        ptrdiff_t size;

        if (!is_content(change.table)) {
            continue;
        }
        size = bytes_find(change.key, '\0');
        CHECK(size > 0);
        repository = bytes_slice(change.key, 0, (size_t)size);
        if (catalog_is_read_only(context->txn, repository, &read_only)) {
            outcome->error = read_only_refuse(repository, &read_only, &outcome->why);
            return;
        }
    }
}

/* --- read-only.put: [pattern, text], read-only.delete: [pattern] ------------------------------ */

void command_read_only_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes glob, struct bytes text)
{
    command_begin(out, COMMAND_READ_ONLY_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, glob);
    pack_string(out, text);
}

void command_read_only_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes glob)
{
    command_begin(out, COMMAND_READ_ONLY_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, glob);
}

void apply_read_only_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct bytes glob, text, old;
    struct table_key key;
    struct buffer value;

    unpack_array_of(body, 2);
    glob = unpack_string(body, NAME_MAX_SIZE);
    text = unpack_string(body, READ_ONLY_TEXT_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (glob.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "specify a pattern; the pattern for all repositories is " READ_ONLY_ALL);
        return;
    }
    key = key_of_name(glob);
    if (table_get(context->txn, TABLE_READ_ONLY, table_key_view(&key), &old) != OK &&
        table_count(context->txn, TABLE_READ_ONLY) >= READ_ONLY_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "the limit of %u read-only patterns is reached: use a wider pattern",
                           READ_ONLY_MAX);
        return;
    }
    buffer_init(&value, READ_ONLY_TEXT_MAX + ACTOR_MAX + 64);
    pack_array(&value, 3);
    pack_string(&value, text);
    pack_string(&value, context->actor);
    pack_uint(&value, context->stamp_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_READ_ONLY, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void apply_read_only_delete(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct table_key key;
    struct bytes glob;

    unpack_array_of(body, 1);
    glob = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    key = key_of_name(glob);
    if (glob.size == 0 || table_delete(context->txn, TABLE_READ_ONLY, table_key_view(&key)) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, BYTES_FMT " is not read-only",
                           BYTES_ARG(glob));
    }
}
