/* Keys of people: key.put and key.delete.
 *
 *   TABLE_KEYS: hash -> [owner, name, made_ms, ends_ms, limits]
 *   TABLE_KEY_NAMES: name -> hash
 *
 * A name is OWNER@LABEL. Labels contain no '@', so the last one ends the owner. */

#include "store/catalog/access/keys.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <ctype.h>
#include <string.h>

/* --- records ---------------------------------------------------------------------------------- */

void key_unpack(struct bytes hash, struct bytes value, struct login_key *out)
{
    struct unpacker in;

    out->hash = hash;
    unpack_start(&in, value);
    unpack_array_of(&in, 5);
    out->owner = unpack_string(&in, ACTOR_MAX);
    out->name = unpack_string(&in, KEY_NAME_MAX);
    out->made_ms = unpack_uint(&in);
    out->ends_ms = unpack_uint(&in);
    out->limits = unpack_bin(&in, KEY_LIMITS_SIZE);
    out->may_be_limited = out->limits.size > 0;
    record_check(&in, TABLE_KEYS);
}

static void key_read(struct catalog_txn *txn, struct bytes hash, struct bytes value,
                     struct login_key *out)
{
    key_unpack(hash, value, out);
    out->ends_ms = stamp_deadline(txn, out->made_ms, out->ends_ms);
    out->made_ms = stamp_time(txn, out->made_ms);
}

enum error catalog_key(struct catalog_txn *txn, struct bytes hash, struct login_key *out)
{
    struct bytes value;

    if (hash.size != KEY_HASH_SIZE || table_get(txn, TABLE_KEYS, hash, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    key_read(txn, hash, value, out);
    return OK;
}

enum error catalog_key_starting(struct catalog_txn *txn, struct bytes prefix, struct login_key *out)
{
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_KEYS, prefix)) {
        key_read(txn, row.key, row.value, out);
        return OK;
    }
    return ERROR_NOT_FOUND;
}

enum error catalog_login_key(struct catalog_txn *txn, struct bytes hash, struct login_key *out)
{
    struct robot_key robot;
    struct user_record user;

    if (catalog_robot_key(txn, hash, &robot) != OK) {
        return catalog_key(txn, hash, out) == OK && catalog_user(txn, out->owner, &user) == OK &&
                       !user.is_blocked
                   ? OK
                   : ERROR_NOT_FOUND;
    }
    *out = (struct login_key){.hash = hash,
                              .owner = robot.owner,
                              .name = robot.name,
                              .made_ms = robot.made_ms,
                              .ends_ms = robot.ends_ms,
                              .may_be_limited = robot.receiver.size > 0};
    return OK;
}

enum error catalog_key_named(struct catalog_txn *txn, struct bytes name, struct login_key *out)
{
    struct bytes hash;

    return name.size > 0 && name.size <= KEY_NAME_MAX &&
                   table_get(txn, TABLE_KEY_NAMES, name, &hash) == OK
               ? catalog_key(txn, hash, out)
               : ERROR_NOT_FOUND;
}

struct table_cursor login_key_cursor(struct catalog_txn *txn, struct bytes owner)
{
    struct table_key prefix;

    if (owner.size > ACTOR_MAX) {
        return table_cursor_none();
    }
    prefix = key_of_name(owner);
    if (owner.size > 0) {
        prefix.data[prefix.size++] = '@';
    }
    return table_cursor_under(txn, TABLE_KEY_NAMES, table_key_view(&prefix));
}

bool login_key_next(struct table_cursor *cursor, struct login_key *out)
{
    while (table_cursor_next(cursor)) {
        /* Owners may contain an '@', so the keys of "a@b" are among those of "a". */
        if (cursor->prefix_size == 0 || bytes_find(table_cursor_rest(cursor), '@') < 0) {
            CHECK(catalog_key(cursor->txn, cursor->value, out) == OK);
            return true;
        }
    }
    return false;
}

bool key_label_is_valid(struct bytes label)
{
    size_t i;

    for (i = 0; i < label.size; i++) {
        if (!isascii(label.data[i]) || (!isalnum(label.data[i]) && label.data[i] != '.' &&
                                        label.data[i] != '_' && label.data[i] != '-')) {
            return false;
        }
    }
    return label.size > 0 && label.size <= KEY_LABEL_MAX;
}

/* --- removal ---------------------------------------------------------------------------------- */

/* name: not borrowed from the catalog. */
static void key_remove(struct catalog_txn *txn, struct bytes name)
{
    uint8_t hash[KEY_HASH_SIZE];
    struct bytes value;

    CHECK(table_get(txn, TABLE_KEY_NAMES, name, &value) == OK && value.size == sizeof hash);
    memcpy(hash, value.data, sizeof hash);
    CHECK(table_delete(txn, TABLE_KEYS, bytes_of(hash, sizeof hash)) == OK);
    CHECK(table_delete(txn, TABLE_KEY_NAMES, name) == OK);
    last_use_forget(txn, USED_KEY, bytes_of(hash, sizeof hash));
}

/* Remove the owner's keys that end by ended_ms; returns the number of the others. Removes one per
 * scan, because a scan must not change its table. */
static size_t remove_ended(struct catalog_txn *txn, struct bytes owner, uint64_t ended_ms)
{
    for (;;) {
        struct table_key ended = {.size = 0};
        struct login_key key;
        size_t n_others = 0;

        LOGIN_KEY_FOR_EACH (key, txn, owner) {
            if (key.ends_ms <= ended_ms) {
                ended = key_of_name(key.name);
                break;
            }
            n_others++;
        }
        if (ended.size == 0) {
            return n_others;
        }
        key_remove(txn, table_key_view(&ended));
    }
}

void keys_forget(const struct command_context *context, struct bytes owner)
{
    (void)remove_ended(context->txn, owner, UINT64_MAX);
}

/* --- key.put: [owner, label, hash, life_ms, limits(, keeps_valid)] ---------------------------- */

static void key_pack(struct buffer *out, const struct login_key *key, struct bytes label,
                     uint64_t life_ms)
{
    pack_string(out, key->owner);
    pack_string(out, label);
    pack_bin(out, key->hash);
    pack_uint(out, life_ms);
    pack_bin(out, key->limits);
}

void command_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                     const struct login_key *key, struct bytes label, uint64_t life_ms)
{
    command_begin(out, COMMAND_KEY_PUT, id, actor);
    pack_array(out, 5);
    key_pack(out, key, label, life_ms);
}

void command_key_create(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct login_key *key, struct bytes label, uint64_t life_ms)
{
    command_begin(out, COMMAND_KEY_PUT, id, actor);
    pack_array(out, 6);
    key_pack(out, key, label, life_ms);
    pack_bool(out, true);
}

static bool key_check(struct catalog_txn *txn, const struct login_key *key, struct bytes label,
                      uint64_t life_ms, struct outcome *outcome)
{
    struct user_record user;
    struct login_key other;

    if (key->hash.size != KEY_HASH_SIZE || !key_label_is_valid(label) || life_ms == 0 ||
        life_ms > KEY_LIFE_MAX || (key->limits.size > 0 && !rights_are_valid(key->limits))) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a key requires a hash and a name of letters, digits, '.', '_' and '-', "
                           "and must expire within 30 days");
    } else if (key->limits.size > 0 &&
               !rights_fit_level(key->limits, catalog_level(txn), outcome)) {
        return false;
    } else if (catalog_user(txn, key->owner, &user) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no user " BYTES_FMT,
                           BYTES_ARG(key->owner));
    } else if (catalog_is_robot(txn, key->owner)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           BYTES_FMT " is a robot: create its keys with `caisson robot rotate`",
                           BYTES_ARG(key->owner));
    } else if (catalog_key(txn, key->hash, &other) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "this key already exists");
    }
    return outcome->error == OK;
}

static void key_store(struct catalog_txn *txn, const struct login_key *key)
{
    struct buffer value;

    buffer_init(&value, 512 + KEY_LIMITS_SIZE);
    pack_array(&value, 5);
    pack_string(&value, key->owner);
    pack_string(&value, key->name);
    pack_uint(&value, key->made_ms);
    pack_uint(&value, key->ends_ms);
    pack_bin(&value, key->limits);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_KEYS, key->hash, buffer_view(&value));
    table_put(txn, TABLE_KEY_NAMES, key->name, key->hash);
    buffer_release(&value);
}

void apply_key_put(const struct command_context *context, struct unpacker *body,
                   struct outcome *outcome)
{
    struct login_key key = {.made_ms = context->stamp_ms}, old;
    struct buffer name;
    struct bytes label;
    uint64_t life_ms;
    struct unpacker start = *body;
    bool keeps_valid = catalog_level(context->txn) >= LEVEL_12 && unpack_array(&start) == 6;

    unpack_array_of(body, keeps_valid ? 6 : 5);
    key.owner = unpack_string(body, ACTOR_MAX);
    label = unpack_string(body, KEY_LABEL_MAX);
    key.hash = unpack_bin(body, KEY_HASH_SIZE);
    life_ms = unpack_uint(body);
    key.limits = unpack_bin(body, KEY_LIMITS_SIZE);
    keeps_valid = keeps_valid && unpack_bool(body);
    if (!body_check(body, outcome) || !key_check(context->txn, &key, label, life_ms, outcome)) {
        return;
    }
    key.ends_ms = context->stamp_ms + life_ms;
    buffer_init(&name, KEY_NAME_MAX);
    buffer_append(&name, key.owner);
    buffer_append_byte(&name, '@');
    buffer_append(&name, label);
    CHECK(buffer_status(&name) == OK);
    key.name = buffer_view(&name);
    if (catalog_key_named(context->txn, key.name, &old) == OK) {
        if (keeps_valid && old.ends_ms > context->now_ms) {
            (void)outcome_fail(outcome, ERROR_CONFLICT, "a valid key has this name");
            buffer_release(&name);
            return;
        }
        key_remove(context->txn, key.name);
    }
    if (remove_ended(context->txn, key.owner, stamp_settled_time(context->txn, context->now_ms)) <
            KEYS_MAX ||
        remove_ended(context->txn, key.owner, context->now_ms) < KEYS_MAX) {
        key_store(context->txn, &key);
    } else {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           BYTES_FMT
                           " already has %u valid keys: revoke one first (caisson key %s)",
                           BYTES_ARG(key.owner), KEYS_MAX,
                           !replays_below(context->txn, LEVEL_7) ? "delete" : "remove");
    }
    buffer_release(&name);
}

/* --- key.delete: [name] ----------------------------------------------------------------------- */

void command_key_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name)
{
    command_begin(out, COMMAND_KEY_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void apply_key_delete(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct login_key key;
    struct bytes name;

    unpack_array_of(body, 1);
    name = unpack_string(body, KEY_NAME_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_key_named(context->txn, name, &key) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no key " BYTES_FMT, BYTES_ARG(name));
        return;
    }
    key_remove(context->txn, name);
}
