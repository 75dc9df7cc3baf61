/* Mirrors by schedule: mirror.put, mirror.delete and mirror.run.
 *
 *   TABLE_MIRRORS: name -> [settings, revision] */

#include "store/catalog/mirrors/mirrors.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* --- records ---------------------------------------------------------------------------------- */

void mirror_unpack(struct bytes name, struct bytes value, struct mirror_record *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->settings = unpack_string(&in, MIRROR_SETTINGS_SIZE_MAX);
    out->revision = unpack_uint(&in);
    record_check(&in, TABLE_MIRRORS);
}

enum error catalog_mirror(struct catalog_txn *txn, struct bytes name, struct mirror_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > MIRROR_NAME_MAX ||
        table_get(txn, TABLE_MIRRORS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    mirror_unpack(name, value, out);
    return OK;
}

bool mirror_next(struct table_cursor *cursor, struct mirror_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    mirror_unpack(cursor->key, cursor->value, out);
    return true;
}

bool mirror_of_remote(struct catalog_txn *txn, struct bytes remote, struct buffer *out)
{
    struct mirror_settings settings;
    struct mirror_record mirror;
    struct reason why;

    MIRROR_FOR_EACH (mirror, txn) {
        bool is_of_remote;

        if (mirror_settings_read(mirror.settings, &settings, &why) != OK) {
            continue;
        }
        is_of_remote = bytes_equal(settings.remote, remote);
        mirror_settings_release(&settings);
        if (is_of_remote) {
            buffer_append(out, mirror.name);
            return true;
        }
    }
    return false;
}

/* --- mirror.put: [name, settings] ------------------------------------------------------------- */

void command_mirror_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name, struct bytes settings)
{
    command_begin(out, COMMAND_MIRROR_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, name);
    pack_string(out, settings);
}

static bool name_is_valid(struct bytes name, struct outcome *outcome)
{
    if (name.size <= MIRROR_NAME_MAX && repository_name_is_valid(name) &&
        bytes_find(name, '/') < 0) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_INVALID,
                       "the name of a mirror must consist of lower-case letters and digits with "
                       "'.', '_' or '-' between them, and have at most %u bytes",
                       MIRROR_NAME_MAX);
    return false;
}

/* May the remote have all repositories that are named without a pattern? */
static bool names_are_allowed(unsigned level, const struct remote_record *remote,
                              const struct mirror_settings *settings, struct outcome *outcome)
{
    struct remote_settings allowed;
    struct reason why;

    if (remote_settings_read(remote->settings, &allowed, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
        return false;
    }
    for (size_t i = 0; i < settings->repositories.n && outcome->error == OK; i++) {
        struct bytes name = bytes_of_string(settings->repositories.items[i]);

        if (mirror_name_is_pattern(settings->repositories.items[i])) {
            continue;
        }
        if (remote->name.size + 1 + name.size > NAME_MAX_SIZE) {
            (void)outcome_fail(outcome, ERROR_INVALID,
                               "the name of " BYTES_FMT "/" BYTES_FMT " is longer than %d bytes",
                               BYTES_ARG(remote->name), BYTES_ARG(name), NAME_MAX_SIZE);
        } else if (!remote_settings_allow_at(level, &allowed, name)) {
            (void)outcome_fail(outcome, ERROR_INVALID,
                               "the settings of the remote " BYTES_FMT " do not allow " BYTES_FMT,
                               BYTES_ARG(remote->name), BYTES_ARG(name));
        }
    }
    remote_settings_release(&allowed);
    return outcome->error == OK;
}

static bool remote_is_ready(struct catalog_txn *txn, const struct mirror_settings *settings,
                            struct outcome *outcome)
{
    struct remote_record remote;

    if (!remote_find(txn, settings->remote, &remote, outcome)) {
        return false;
    }
    if (remote.is_ending) {
        (void)outcome_fail(outcome, ERROR_BUSY, "the remote " BYTES_FMT " is being deleted",
                           BYTES_ARG(remote.name));
        return false;
    }
    return names_are_allowed(catalog_level(txn), &remote, settings, outcome);
}

static void put(const struct command_context *context, struct bytes name, struct bytes json,
                const struct mirror_settings *settings, struct outcome *outcome)
{
    struct table_key key = key_of_name(name);
    struct mirror_record old;
    struct buffer value;

    if (settings->from.size > 0 && replays_below(context->txn, LEVEL_7)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "tags: from requires a newer version on all nodes");
        return;
    }
    if (!remote_is_ready(context->txn, settings, outcome)) {
        return;
    }
    if (catalog_mirror(context->txn, name, &old) != OK &&
        table_count(context->txn, TABLE_MIRRORS) >= MIRRORS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "a cluster can have at most %u mirrors",
                           MIRRORS_MAX);
        return;
    }
    buffer_init(&value, MIRROR_SETTINGS_SIZE_MAX + 64);
    pack_array(&value, 2);
    pack_string(&value, json);
    pack_uint(&value, context->stamp_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_MIRRORS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    mirrored_settle(context->txn, name, settings);
}

void apply_mirror_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct mirror_settings settings;
    struct bytes name, json;
    struct reason why;

    unpack_array_of(body, 2);
    name = unpack_string(body, NAME_MAX_SIZE);
    json = unpack_string(body, MIRROR_SETTINGS_SIZE_MAX);
    if (!body_check(body, outcome) || !name_is_valid(name, outcome)) {
        return;
    }
    if (mirror_settings_read(json, &settings, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
        return;
    }
    put(context, name, json, &settings, outcome);
    mirror_settings_release(&settings);
}

/* --- mirror.delete, mirror.run: [name] -------------------------------------------------------- */

static void name_command(struct buffer *out, enum command_kind kind, const struct command_id *id,
                         struct bytes actor, struct bytes name)
{
    command_begin(out, kind, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void command_mirror_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name)
{
    name_command(out, COMMAND_MIRROR_DELETE, id, actor, name);
}

void command_mirror_run(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name)
{
    name_command(out, COMMAND_MIRROR_RUN, id, actor, name);
}

/* Read the body. False: the outcome has failed. */
static bool find(const struct command_context *context, struct unpacker *body, struct bytes *name,
                 struct outcome *outcome)
{
    struct mirror_record mirror;

    unpack_array_of(body, 1);
    *name = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome)) {
        return false;
    }
    if (catalog_mirror(context->txn, *name, &mirror) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no mirror " BYTES_FMT,
                           BYTES_ARG(*name));
        return false;
    }
    return true;
}

void apply_mirror_delete(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct bytes name;
    enum error error;

    if (find(context, body, &name, outcome)) {
        mirrored_settle(context->txn, name, NULL);
        error = table_delete(context->txn, TABLE_MIRRORS, name);
        CHECK(error == OK);
    }
}

void apply_mirror_run(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct bytes name;

    if (find(context, body, &name, outcome)) {
        mirror_state_ask(context->txn, name, context->stamp_ms);
    }
}
