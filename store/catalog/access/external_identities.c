/* External identities: outside.put, outside.check, outside.link and outside.unlink.
 *
 *   TABLE_EXTERNAL: user, provider -> [id, groups, is_gone (, has_lapsed)]
 *   TABLE_EXTERNAL_IDS: provider, id -> user */

#include "store/catalog/access/external_identities.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name_set.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr size_t GROUPS_SIZE = (size_t)EXTERNAL_CLAIMED_MAX * EXTERNAL_GROUP_SIZE;

/* --- records ---------------------------------------------------------------------------------- */

void external_unpack(struct bytes key, struct bytes value, struct external_identity *out)
{
    ptrdiff_t end = bytes_find(key, '\0');
    struct unpacker in;
    size_t n;

    CHECK(end > 0);
    out->user = bytes_slice(key, 0, (size_t)end);
    out->provider = bytes_slice(key, (size_t)end + 1, key.size);
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->id = unpack_bin(&in, EXTERNAL_ID_MAX);
    out->groups = unpack_bin(&in, GROUPS_SIZE);
    out->is_gone = unpack_bool(&in);
    out->has_lapsed = n > 3 && unpack_bool(&in);
    out->is_hidden = false;
    record_check(&in, TABLE_EXTERNAL);
}

enum error catalog_external_identity(struct catalog_txn *txn, struct bytes user,
                                     struct bytes provider, struct external_identity *out)
{
    struct table_key key;
    struct bytes value;

    if (user.size == 0 || user.size > ACTOR_MAX || provider.size == 0 ||
        provider.size > PROVIDER_NAME_MAX) {
        return ERROR_NOT_FOUND;
    }
    key = key_of_names(user, provider);
    if (table_get(txn, TABLE_EXTERNAL, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    external_unpack(table_key_view(&key), value, out);
    out->user = user; /* Not the one in the key, which is local. */
    out->provider = provider;
    return OK;
}

enum error catalog_external_by_id(struct catalog_txn *txn, struct bytes provider, struct bytes id,
                                  struct external_identity *out)
{
    struct table_key key;
    struct bytes user;

    if (provider.size == 0 || provider.size > PROVIDER_NAME_MAX || id.size == 0 ||
        id.size > EXTERNAL_ID_MAX) {
        return ERROR_NOT_FOUND;
    }
    key = key_of_names(provider, id);
    if (table_get(txn, TABLE_EXTERNAL_IDS, table_key_view(&key), &user) != OK) {
        return ERROR_NOT_FOUND;
    }
    CHECK(catalog_external_identity(txn, user, provider, out) == OK);
    return OK;
}

struct table_cursor external_cursor(struct catalog_txn *txn, struct bytes user)
{
    struct table_key prefix;

    if (user.size == 0 || user.size > ACTOR_MAX) {
        return table_cursor_none();
    }
    prefix = key_of_names(user, BYTES_NONE);
    return table_cursor_under(txn, TABLE_EXTERNAL, table_key_view(&prefix));
}

bool external_next(struct table_cursor *cursor, struct external_identity *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    external_unpack(cursor->key, cursor->value, out);
    return true;
}

bool catalog_external_is_lost(struct catalog_txn *txn, struct bytes user)
{
    struct identity_provider provider;
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH (person, txn, user) {
        if (person.groups.size > 0 && catalog_provider(txn, person.provider, &provider) == OK &&
            provider.state == PROVIDER_LOST) {
            return true;
        }
    }
    return false;
}

bool catalog_external_has_lapsed(struct catalog_txn *txn, struct bytes name, uint64_t then_ms)
{
    struct external_identity person;
    struct user_record user;
    bool has_lapsed = false;

    EXTERNAL_IDENTITY_FOR_EACH (person, txn, name) {
        if (person.is_gone && !person.has_lapsed) {
            return false;
        }
        has_lapsed |= person.has_lapsed;
    }
    return has_lapsed && catalog_user(txn, name, &user) == OK && user.since_ms <= then_ms;
}

void external_groups(struct catalog_txn *txn, struct bytes user, struct names *names)
{
    struct identity_provider provider;
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH (person, txn, user) {
        if (person.groups.size > 0 && catalog_provider(txn, person.provider, &provider) == OK &&
            provider.state != PROVIDER_LOST) {
            for (size_t i = 0; i < person.groups.size; i += EXTERNAL_GROUP_SIZE) {
                mapping_groups(txn, person.groups.data + i, names);
            }
        }
    }
}

bool catalog_provider_has_people(struct catalog_txn *txn, struct bytes provider, bool or_linked)
{
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH_FROM (person, txn, BYTES_NONE) {
        if (bytes_equal(person.provider, provider) && (or_linked || person.id.size > 0)) {
            return true;
        }
    }
    return false;
}

size_t external_groups_most(struct catalog_txn *txn)
{
    return replays_below(txn, LEVEL_7) ? EXTERNAL_GROUPS_MAX : EXTERNAL_CLAIMED_MAX;
}

struct bytes external_name_here(struct catalog_txn *txn, struct bytes user, char *text)
{
    struct bytes similar = account_name_find(txn, TABLE_USERS, user, text);

    return similar.size > 0 && !replays_below(txn, LEVEL_7) ? similar : user;
}

enum error external_name_check(struct catalog_txn *txn, struct bytes user, struct bytes provider,
                               struct reason *why)
{
    struct external_identity linked;
    struct user_record old;

    if (catalog_user(txn, user, &old) != OK ||
        (catalog_external_identity(txn, user, provider, &linked) == OK && linked.id.size == 0)) {
        return OK;
    }
    return fail(why, ERROR_CONFLICT,
                "the name " BYTES_FMT " belongs to another account: if both are the same person, "
                "an administrator can link them with \"caisson user link\"",
                BYTES_ARG(user));
}

/* --- changes ---------------------------------------------------------------------------------- */

static void person_store(struct catalog_txn *txn, const struct external_identity *person)
{
    struct table_key key = key_of_names(person->user, person->provider), by_id;
    struct buffer value;

    buffer_init(&value, GROUPS_SIZE + EXTERNAL_ID_MAX + 16);
    pack_array(&value, 3 + person->has_lapsed);
    pack_bin(&value, person->id);
    pack_bin(&value, person->groups);
    pack_bool(&value, person->is_gone);
    if (person->has_lapsed) {
        pack_bool(&value, true);
    }
    CHECK(buffer_status(&value) == OK);
    if (person->id.size > 0) {
        by_id = key_of_names(person->provider, person->id);
        table_put(txn, TABLE_EXTERNAL_IDS, table_key_view(&by_id), person->user);
    }
    table_put(txn, TABLE_EXTERNAL, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* A person who is gone at one provider has no rights, even if another provider still has them. From
 * LEVEL_12 on, neither has one without any way to log in, whose keys nothing would check. */
static void update_blocked(const struct command_context *context, struct bytes user)
{
    struct external_identity person;
    bool is_gone = false;

    EXTERNAL_IDENTITY_FOR_EACH (person, context->txn, user) {
        is_gone |= person.is_gone;
    }
    user_block(context, user,
               is_gone || (catalog_level(context->txn) >= LEVEL_12 &&
                           !user_can_log_in(context->txn, user)));
}

/* A copy of a user's name, because the original moves when tables change. */
struct name_copy {
    uint8_t text[ACTOR_MAX];
};

static struct bytes copy_name(struct bytes name, struct name_copy *out)
{
    CHECK(name.size <= sizeof out->text);
    memcpy(out->text, name.data, name.size);
    return bytes_of(out->text, name.size);
}

void external_update(const struct command_context *context, const struct external_identity *said,
                     const struct external_identity *old)
{
    struct external_identity person = *said;
    struct name_copy user;
    bool was_gone = old->is_gone;

    if (bytes_equal(old->id, said->id) && bytes_equal(old->groups, said->groups) &&
        old->is_gone == said->is_gone && old->has_lapsed == said->has_lapsed) {
        return;
    }
    person.user = copy_name(old->user, &user);
    person_store(context->txn, &person);
    if (was_gone != said->is_gone) {
        update_blocked(context, person.user);
    }
}

bool external_groups_check(struct bytes groups, struct outcome *outcome)
{
    size_t i;

    for (i = EXTERNAL_GROUP_SIZE; i < groups.size; i += EXTERNAL_GROUP_SIZE) {
        if (groups.size % EXTERNAL_GROUP_SIZE != 0 ||
            memcmp(groups.data + i - EXTERNAL_GROUP_SIZE, groups.data + i, EXTERNAL_GROUP_SIZE) >=
                0) {
            break;
        }
    }
    if (groups.size % EXTERNAL_GROUP_SIZE != 0 || i < groups.size) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the groups of a user must be sorted and unique");
        return false;
    }
    return true;
}

/* Fails the outcome unless the provider exists. */
static bool provider_check(const struct command_context *context, struct bytes name,
                           struct outcome *outcome)
{
    struct identity_provider provider;

    if (catalog_provider(context->txn, name, &provider) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no directory or issuer " BYTES_FMT,
                           BYTES_ARG(name));
    }
    return outcome->error == OK;
}

/* --- outside.put: [provider, id, user, groups] ------------------------------------------------ */

void command_external_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct external_identity *person)
{
    command_begin(out, COMMAND_EXTERNAL_PUT, id, actor);
    pack_array(out, 4);
    pack_string(out, person->provider);
    pack_bin(out, person->id);
    pack_string(out, person->user);
    pack_bin(out, person->groups);
}

/* A scanner with a tool is given every image, so nobody may get its name by logging in, as after
 * its robot was deleted. Other scanners have an empty record (store/catalog/scans/scanners.c). */
static bool is_name_of_scanner(struct catalog_txn *txn, struct bytes user)
{
    struct bytes value;

    return table_get(txn, TABLE_SCANNERS, user, &value) == OK && value.size > 0;
}

/* An account for somebody who logs in for the first time: a new one, or one that an administrator
 * linked. */
static void account_make(const struct command_context *context,
                         const struct external_identity *person, struct outcome *outcome)
{
    struct user_record old;
    struct reason why;

    if (bytes_equal_string(person->user, SUBJECT_ANONYMOUS)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "nobody can be called " SUBJECT_ANONYMOUS);
        return;
    }
    if (catalog_user(context->txn, person->user, &old) == OK) {
        if (external_name_check(context->txn, person->user, person->provider, &why) != OK) {
            (void)outcome_fail(outcome, ERROR_CONFLICT, "%s", why.text);
        }
    } else if (is_name_of_scanner(context->txn, person->user)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the name " BYTES_FMT " belongs to a scanner",
                           BYTES_ARG(person->user));
    } else {
        user_store_external(context, person->user, outcome);
    }
    if (outcome->error == OK) {
        person_store(context->txn, person);
    }
}

void apply_external_put(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct external_identity person = {.is_gone = false}, old;

    unpack_array_of(body, 4);
    person.provider = unpack_string(body, PROVIDER_NAME_MAX);
    person.id = unpack_bin(body, EXTERNAL_ID_MAX);
    person.user = unpack_string(body, ACTOR_MAX);
    person.groups = unpack_bin(body, external_groups_most(context->txn) * EXTERNAL_GROUP_SIZE);
    if (!body_check(body, outcome) || !subject_name_check(person.user, outcome) ||
        !external_groups_check(person.groups, outcome) ||
        !provider_check(context, person.provider, outcome)) {
        return;
    }
    if (person.id.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a user from a directory or an issuer requires an id");
    } else if (catalog_external_by_id(context->txn, person.provider, person.id, &old) == OK) {
        pack_string(&outcome->body, old.user);
        external_update(context, &person, &old);
    } else {
        char text[ACCOUNT_NAME_MAX];

        person.user = external_name_here(context->txn, person.user, text);
        account_make(context, &person, outcome);
        pack_string(&outcome->body, person.user);
    }
    if (outcome->error == OK) {
        confirmation_follow_directory(context, &person);
    }
}

/* --- outside.check: [provider, [[id, groups, is_gone (, is_hidden)], ...]] -------------------- */

void command_external_check(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes provider, const struct external_identity *people, size_t n)
{
    size_t i;

    PRE(n <= EXTERNAL_CHECK_MAX);
    command_begin(out, COMMAND_EXTERNAL_CHECK, id, actor);
    pack_array(out, 2);
    pack_string(out, provider);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_array(out, 3 + people[i].is_hidden);
        pack_bin(out, people[i].id);
        pack_bin(out, people[i].groups);
        pack_bool(out, people[i].is_gone);
        if (people[i].is_hidden) {
            pack_bool(out, true);
        }
    }
}

static void checked_person_unpack(struct catalog_txn *txn, struct unpacker *body,
                                  struct external_identity *out)
{
    struct unpacker ahead = *body;
    bool has_mark = catalog_level(txn) >= LEVEL_12 && unpack_array(&ahead) == 4;

    unpack_array_of(body, 3 + has_mark);
    out->id = unpack_bin(body, EXTERNAL_ID_MAX);
    out->groups = unpack_bin(body, (size_t)EXTERNAL_GROUPS_MAX * EXTERNAL_GROUP_SIZE);
    out->is_gone = unpack_bool(body);
    out->is_hidden = has_mark && unpack_bool(body);
}

void apply_external_check(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct external_identity person = {}, old;
    size_t n;

    unpack_array_of(body, 2);
    person.provider = unpack_string(body, PROVIDER_NAME_MAX);
    for (n = unpack_array(body); n > 0 && unpack_status(body) == OK; n--) {
        checked_person_unpack(context->txn, body, &person);
        if (unpack_status(body) == OK && external_groups_check(person.groups, outcome) &&
            catalog_external_by_id(context->txn, person.provider, person.id, &old) == OK) {
            external_update(context, &person, &old);
            confirmation_follow_directory(context, &person);
        }
        if (outcome->error != OK) {
            return;
        }
    }
    (void)!body_check(body, outcome);
}

/* --- outside.link: [user, provider, id]; outside.unlink: [user, provider] --------------------- */

void command_external_link(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes user, struct bytes provider, struct bytes external_id)
{
    command_begin(out, COMMAND_EXTERNAL_LINK, id, actor);
    pack_array(out, 3);
    pack_string(out, user);
    pack_string(out, provider);
    pack_bin(out, external_id);
}

static bool user_check(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct user_record user;

    if (catalog_user(txn, name, &user) != OK || catalog_is_robot(txn, name)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no user " BYTES_FMT,
                           BYTES_ARG(name));
    }
    return outcome->error == OK;
}

static void person_remove(struct catalog_txn *txn, const struct external_identity *person)
{
    struct table_key key = key_of_names(person->user, person->provider), by_id;

    if (person->id.size > 0) {
        by_id = key_of_names(person->provider, person->id);
        CHECK(table_delete(txn, TABLE_EXTERNAL_IDS, table_key_view(&by_id)) == OK);
    }
    CHECK(table_delete(txn, TABLE_EXTERNAL, table_key_view(&key)) == OK);
    (void)!table_delete(txn, TABLE_CONFIRMATIONS, table_key_view(&key));
}

void apply_external_link(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct external_identity person = {.is_gone = false}, old;

    unpack_array_of(body, 3);
    person.user = unpack_string(body, ACTOR_MAX);
    person.provider = unpack_string(body, PROVIDER_NAME_MAX);
    person.id = unpack_bin(body, EXTERNAL_ID_MAX);
    if (!body_check(body, outcome) || !user_check(context->txn, person.user, outcome) ||
        !provider_check(context, person.provider, outcome)) {
        return;
    }
    if (catalog_external_by_id(context->txn, person.provider, person.id, &old) == OK &&
        !bytes_equal(old.user, person.user)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "this identity is already linked to " BYTES_FMT
                           ": remove that link or user first",
                           BYTES_ARG(old.user));
        return;
    }
    if (catalog_external_identity(context->txn, person.user, person.provider, &old) == OK) {
        if (bytes_equal(person.id, old.id) ||
            (person.id.size == 0 && replays_below(context->txn, LEVEL_5))) {
            return; /* Nothing to change. */
        }
        person_remove(context->txn, &old);
    }
    person_store(context->txn, &person);
    update_blocked(context, person.user);
}

void command_external_unlink(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes user, struct bytes provider)
{
    command_begin(out, COMMAND_EXTERNAL_UNLINK, id, actor);
    pack_array(out, 2);
    pack_string(out, user);
    pack_string(out, provider);
}

void apply_external_unlink(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct external_identity person;
    struct bytes user, provider;

    unpack_array_of(body, 2);
    user = unpack_string(body, ACTOR_MAX);
    provider = unpack_string(body, PROVIDER_NAME_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_external_identity(context->txn, user, provider, &person) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, BYTES_FMT " is not linked with " BYTES_FMT,
                           BYTES_ARG(user), BYTES_ARG(provider));
        return;
    }
    person_remove(context->txn, &person);
    update_blocked(context, user);
}

/* Remove the identity with this key, which is a copy. Returns its user, borrowed from the key. */
static struct bytes remove_at(struct catalog_txn *txn, const struct table_key *key)
{
    struct external_identity person;
    struct bytes value;

    CHECK(table_get(txn, TABLE_EXTERNAL, table_key_view(key), &value) == OK);
    external_unpack(table_key_view(key), value, &person);
    person_remove(txn, &person);
    return person.user;
}

void external_forget(const struct command_context *context, struct bytes user)
{
    struct table_key key;

    while (table_first_key(external_cursor(context->txn, user), &key)) {
        (void)remove_at(context->txn, &key);
    }
}

/* Move *key to the next identity at the provider. False: there is none. */
static bool find_next_of(struct catalog_txn *txn, struct bytes provider, struct table_key *key)
{
    struct external_identity person;

    RECORD_FOR_EACH (person, table_cursor(txn, TABLE_EXTERNAL, table_key_view(key), 0),
                     external_next) {
        if (bytes_equal(person.provider, provider)) {
            *key = key_of_names(person.user, provider);
            return true;
        }
    }
    return false;
}

void external_forget_provider(const struct command_context *context, struct bytes provider)
{
    struct table_key key = {.size = 0};

    while (find_next_of(context->txn, provider, &key)) {
        struct bytes name = remove_at(context->txn, &key);
        struct user_record user;

        /* Whoever has left stays disabled, even with a password of their own. */
        if (catalog_level(context->txn) < LEVEL_12 ||
            catalog_user(context->txn, name, &user) != OK || !user.is_blocked) {
            update_blocked(context, name);
        }
    }
}
