/* Users: their logins and the rights that their bindings grant; user.put and user.delete. */

#include "store/catalog/access/users.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/accounts.h"
#include "store/catalog/access/deny_rules.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/leavers.h"
#include "store/catalog/access/metrics_robots.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

constexpr int USER_SALT_SIZE = 16;
constexpr int USER_HASH_SIZE = 32;
constexpr unsigned USER_BINDINGS_MAX = GRANTS_SIZE_MAX;
constexpr int USER_FIELDS_FIRST = 5;
constexpr int PERSON_STEPS_MAX = 16;

unsigned user_actions(const struct user_record *user, struct bytes repository)
{
    struct rights rights = {.allowed = 0};

    rights_add(&rights, user->bindings, repository);
    return rights_settle(&rights);
}

/* --- records --------------------------------------------------------------------------------- */

/* TABLE_USERS: name -> [salt, hash, bindings, revision, person, since_ms, true]; since_ms from
 * ACCOUNT_LEVEL on, true only if the user is blocked. The revision is the time of the command, so
 * it grows even if a name is deleted and created again. */
void user_record_unpack(struct bytes name, struct bytes value, struct user_record *out)
{
    struct unpacker in;
    size_t n;

    out->name = name;
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->salt = unpack_bin(&in, USER_SALT_SIZE);
    out->hash = unpack_bin(&in, USER_HASH_SIZE);
    out->bindings = unpack_bin(&in, USER_BINDINGS_MAX);
    out->revision = unpack_uint(&in);
    out->person = unpack_string(&in, ACCOUNT_NAME_MAX);
    out->since_ms = n > USER_FIELDS_FIRST ? unpack_uint(&in) : 0;
    out->is_blocked = n > USER_FIELDS_FIRST + 1 && unpack_bool(&in);
    record_check(&in, TABLE_USERS);
}

enum error catalog_user(struct catalog_txn *txn, struct bytes name, struct user_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > ACCOUNT_NAME_MAX ||
        table_get(txn, TABLE_USERS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    user_record_unpack(name, value, out);
    return OK;
}

bool user_next(struct table_cursor *cursor, struct user_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    user_record_unpack(cursor->key, cursor->value, out);
    return true;
}

bool catalog_account_persists(struct catalog_txn *txn, struct bytes name, uint64_t then_ms)
{
    struct user_record user;

    return catalog_user(txn, name, &user) == OK && user.since_ms <= then_ms && !user.is_blocked;
}

bool catalog_account_stands(struct catalog_txn *txn, struct bytes name, uint64_t decided_ms)
{
    return catalog_account_persists(txn, name, decided_ms) && !catalog_is_robot(txn, name);
}

/* TABLE_FORMER_ACCOUNTS: name -> person. The owner of a removed account, until a new user takes the
 * name: the account's pushes and requests still count as that person's. */
static struct bytes owner_of(struct catalog_txn *txn, struct bytes name)
{
    struct user_record record;
    struct bytes person;

    if (catalog_user(txn, name, &record) == OK) {
        return record.person;
    }
    return name.size > 0 && name.size <= ACCOUNT_NAME_MAX &&
                   table_get(txn, TABLE_FORMER_ACCOUNTS, name, &person) == OK
               ? person
               : BYTES_NONE;
}

/* Needs more than one step only if the owner of a removed account later became another person's
 * account. */
struct bytes catalog_person(struct catalog_txn *txn, struct bytes user)
{
    struct bytes person = user, owner = owner_of(txn, user);
    unsigned steps;

    for (steps = 0; steps < PERSON_STEPS_MAX && owner.size > 0; steps++) {
        person = owner;
        owner = owner_of(txn, person);
    }
    return person;
}

static const uint8_t no_salt[USER_SALT_SIZE], no_hash[USER_HASH_SIZE];

struct user_fields user_without_password(const struct user_record *user)
{
    return (struct user_fields){user->name, bytes_of(no_salt, sizeof no_salt),
                                bytes_of(no_hash, sizeof no_hash), user->bindings, user->person};
}

void user_set_no_password(struct user_record *user)
{
    user->salt = bytes_of(no_salt, sizeof no_salt);
    user->hash = bytes_of(no_hash, sizeof no_hash);
}

static bool has_password(const struct user_fields *user)
{
    return !bytes_equal(user->hash, bytes_of(no_hash, sizeof no_hash));
}

static void record_store(const struct command_context *context, const struct user_fields *user,
                         uint64_t since_ms, bool is_blocked)
{
    bool has_since = !replays_below(context->txn, ACCOUNT_LEVEL);
    struct buffer value;

    buffer_init(&value, 512 + USER_BINDINGS_MAX);
    pack_array(&value, USER_FIELDS_FIRST + has_since + is_blocked);
    pack_bin(&value, user->salt);
    pack_bin(&value, user->hash);
    pack_bin(&value, user->bindings);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, user->person);
    if (has_since) {
        pack_uint(&value, since_ms);
    }
    if (is_blocked) {
        pack_bool(&value, true);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_USERS, user->name, buffer_view(&value));
    buffer_release(&value);
}

static bool is_linked(struct catalog_txn *txn, struct bytes name)
{
    struct table_key first;

    return table_first_key(external_cursor(txn, name), &first);
}

void user_store(const struct command_context *context, const struct user_fields *user)
{
    bool forgets_import = has_password(user); /* Check now: it may be borrowed. */
    struct user_record old = {.since_ms = context->stamp_ms};
    struct account_move move;

    if (catalog_user(context->txn, user->name, &old) != OK) {
        old = (struct user_record){.since_ms = context->stamp_ms};
    }
    move = account_move_of(user->name, old.person, user->person);
    /* A new password enables an account whose provider was removed. */
    old.is_blocked = old.is_blocked &&
                     (catalog_level(context->txn) < LEVEL_12 || bytes_equal(user->hash, old.hash) ||
                      !has_password(user) || is_linked(context->txn, user->name));
    record_store(context, user, old.since_ms, old.is_blocked);
    (void)table_delete(context->txn, TABLE_FORMER_ACCOUNTS, user->name);
    account_move_store(context->txn, &move);
    if (forgets_import) {
        imported_forget(context, user->name);
    }
}

void user_store_external(const struct command_context *context, struct bytes name,
                         struct outcome *outcome)
{
    struct user_fields user;
    struct buffer rules;

    buffer_init(&rules, GRANTS_SIZE_MAX);
    deny_rules_take(context->txn, name, &rules);
    user =
        user_without_password(&(struct user_record){.name = name, .bindings = buffer_view(&rules)});
    (void)!user_store_new(context, &user, outcome);
    buffer_release(&rules);
}

bool user_store_new(const struct command_context *context, const struct user_fields *user,
                    struct outcome *outcome)
{
    struct user_fields stored = *user;
    struct buffer bindings;
    bool has_room;

    buffer_init(&bindings, 2 * USER_BINDINGS_MAX);
    has_room = rights_take(&stored.bindings, BYTES_NONE, "bindings", &bindings, outcome);
    if (has_room) {
        user_store(context, &stored);
    }
    buffer_release(&bindings);
    return has_room;
}

/* --- fields ---------------------------------------------------------------------------------- */

void user_fields_pack(struct buffer *out, const struct user_fields *user)
{
    pack_array(out, 5);
    pack_string(out, user->name);
    pack_bin(out, user->salt);
    pack_bin(out, user->hash);
    pack_bin(out, user->bindings);
    pack_string(out, user->person);
}

void user_fields_unpack(struct unpacker *in, struct user_fields *out)
{
    unpack_array_of(in, 5);
    out->name = unpack_string(in, ACCOUNT_NAME_MAX);
    out->salt = unpack_bin(in, USER_SALT_SIZE);
    out->hash = unpack_bin(in, USER_HASH_SIZE);
    out->bindings = unpack_bin(in, USER_BINDINGS_MAX);
    out->person = unpack_string(in, ACCOUNT_NAME_MAX);
}

bool subject_name_check(struct bytes name, struct outcome *outcome)
{
    if (!account_name_is_valid(name)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "invalid name: use 1 to %d printable bytes without ':', '/' or spaces",
                           ACCOUNT_NAME_MAX);
        return false;
    }
    return true;
}

bool user_fields_check(const struct user_fields *user, unsigned level, struct outcome *outcome)
{
    if (!subject_name_check(user->name, outcome) ||
        (user->person.size > 0 && !subject_name_check(user->person, outcome))) {
        return false;
    }
    if (user->salt.size != USER_SALT_SIZE || user->hash.size != USER_HASH_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "salt and hash must have %d and %d bytes",
                           USER_SALT_SIZE, USER_HASH_SIZE);
        return false;
    }
    if (!rights_are_valid(user->bindings)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "cannot decode the grants of the user");
        return false;
    }
    if (level < LEVEL_3 && rights_are_new(user->bindings)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a node runs an older version that supports only the actions pull, "
                           "push, approve and admin: upgrade that node first");
        return false;
    }
    return true;
}

/* --- the last admin -------------------------------------------------------------------------- */

static bool is_admin(struct bytes bindings)
{
    const struct user_record user = {.bindings = bindings};

    return (user_actions(&user, BYTES_NONE) & ACTION_ADMIN) != 0;
}

bool user_is_external(struct catalog_txn *txn, const struct user_record *user)
{
    return bytes_equal(user->hash, bytes_of(no_hash, sizeof no_hash)) && is_linked(txn, user->name);
}

/* Does the user have a password, maybe an imported one? Not checked before LEVEL_6,
 * because only settings files create users whose password comes later. */
static bool has_login(struct catalog_txn *txn, const struct user_record *user)
{
    struct bytes imported;

    return replays_below(txn, LEVEL_6) ||
           !bytes_equal(user->hash, bytes_of(no_hash, sizeof no_hash)) ||
           catalog_imported(txn, user->name, &imported) == OK;
}

bool user_can_log_in(struct catalog_txn *txn, struct bytes name)
{
    struct user_record user;

    return catalog_user(txn, name, &user) == OK && (has_login(txn, &user) || is_linked(txn, name));
}

/* A robot's key ends, and a directory may not answer: then the cluster would have no working
 * administrator. */
static bool is_working_admin(struct catalog_txn *txn, const struct user_record *user)
{
    return is_admin(user->bindings) && !user->is_blocked && !catalog_is_robot(txn, user->name) &&
           !user_is_external(txn, user) && has_login(txn, user);
}

/* Does the cluster have another admin? It is nearly always the author of the change, which saves a
 * search through all users. */
static bool has_other_admin(const struct command_context *context, const struct user_record *user)
{
    struct catalog_txn *txn = context->txn;
    struct user_record other;

    if (!is_admin(user->bindings)) {
        return true;
    }
    if (!bytes_equal(context->actor, user->name) &&
        catalog_user(txn, context->actor, &other) == OK && is_working_admin(txn, &other)) {
        return true;
    }
    USER_FOR_EACH (other, txn) {
        if (!bytes_equal(other.name, user->name) && is_working_admin(txn, &other)) {
            return true;
        }
    }
    return false;
}

/* Fails the outcome if the user is the cluster's only admin. */
static bool another_admin_stays(const struct command_context *context,
                                const struct user_record *user, struct outcome *outcome)
{
    if (!has_other_admin(context, user)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           BYTES_FMT
                           " is the last administrator: grant admin to another user first",
                           BYTES_ARG(user->name));
    }
    return outcome->error == OK;
}

void user_block(const struct command_context *context, struct bytes name, bool is_blocked)
{
    struct user_record user;
    struct user_fields fields;

    if (catalog_user(context->txn, name, &user) != OK || user.is_blocked == is_blocked ||
        (is_blocked && !has_other_admin(context, &user))) {
        return;
    }
    fields = (struct user_fields){name, user.salt, user.hash, user.bindings, user.person};
    record_store(context, &fields, user.since_ms, is_blocked);
}

/* --- persons and their accounts --------------------------------------------------------------- */

bool user_person_check(const struct command_context *context, const struct user_fields *user,
                       struct outcome *outcome)
{
    struct bytes owner;

    if (user->person.size == 0) {
        return true;
    }
    owner = owner_of(context->txn, user->person);
    if (owner.size > 0 && context->is_delegated) { /* It may be a robot of another team. */
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the account " BYTES_FMT
                           " belongs to a person: specify a person instead",
                           BYTES_ARG(user->person));
        return false;
    }
    if (owner.size > 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the account " BYTES_FMT " belongs to " BYTES_FMT
                           ": specify that person instead",
                           BYTES_ARG(user->person), BYTES_ARG(owner));
        return false;
    }
    if (accounts_exist(context->txn, user->name)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "other accounts belong to the person " BYTES_FMT
                           ": assign them to another person first",
                           BYTES_ARG(user->name));
        return false;
    }
    return true;
}

/* --- user.put: [[name, salt, hash, bindings, person], revision] ------------------------------- */

void command_user_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct user_record *user)
{
    const struct user_fields fields = {user->name, user->salt, user->hash, user->bindings,
                                       user->person};

    command_begin(out, COMMAND_USER_PUT, id, actor);
    pack_array(out, 2);
    user_fields_pack(out, &fields);
    pack_uint(out, user->revision);
}

/* Fails the outcome if the record has changed since the command was made. */
static bool is_based_on(uint64_t revision, const struct user_record *old, struct outcome *outcome)
{
    if (revision == USER_ANY || revision == (old != NULL ? old->revision : USER_NEW)) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_CONFLICT,
                       "the user was changed or removed by another request just now: try again");
    return false;
}

/* The first login replaces the hash of an imported password, but not the revision, so an older
 * command must not remove the new hash. */
static void keep_password(struct user_fields *user, const struct user_record *old)
{
    if (!has_password(user)) {
        user->salt = old->salt;
        user->hash = old->hash;
    }
}

static void replace_user(const struct command_context *context, const struct user_fields *user,
                         const struct user_record *old, struct outcome *outcome)
{
    bool ends_keys = !bytes_equal(user->hash, old->hash);
    bool keeps_person = context->is_delegated && !bytes_equal(user->person, old->person);
    const struct table_key former = key_of_name(old->person); /* A copy: the record will move. */

    user_store(context, user);
    if (ends_keys) { /* Somebody who knew the old password may have made some. */
        keys_forget(context, user->name);
    }
    if (keeps_person) {
        robot_keep_person(context, user->name, table_key_view(&former), outcome);
    }
}

void apply_user_put(const struct command_context *context, struct unpacker *body,
                    struct outcome *outcome)
{
    struct user_fields user;
    struct user_record old;
    struct buffer bindings;
    uint64_t revision;
    bool is_new, has_room = true;

    unpack_array_of(body, 2);
    user_fields_unpack(body, &user);
    revision = unpack_uint(body);
    if (!body_check(body, outcome) ||
        !user_fields_check(&user, catalog_level(context->txn), outcome) ||
        !rights_fit_level(user.bindings, catalog_level(context->txn), outcome)) {
        return;
    }
    is_new = catalog_user(context->txn, user.name, &old) != OK;
    if (!is_based_on(revision, is_new ? NULL : &old, outcome)) {
        return;
    }
    if (bytes_equal(user.person, user.name)) {
        user.person = BYTES_NONE;
    }
    if (!user_person_check(context, &user, outcome) ||
        !robot_change_check(context, &user, outcome)) {
        return;
    }
    buffer_init(&bindings, 2 * USER_BINDINGS_MAX);
    if (!replays_below(context->txn, LEVEL_3)) {
        has_room = rights_take(&user.bindings, is_new ? BYTES_NONE : old.bindings, "bindings",
                               &bindings, outcome);
        if (!is_new) {
            keep_password(&user, &old);
        }
    }
    if (has_room &&
        (is_new || is_admin(user.bindings) || another_admin_stays(context, &old, outcome))) {
        if (is_new) {
            user_store(context, &user);
        } else {
            replace_user(context, &user, &old, outcome);
        }
    }
    buffer_release(&bindings);
}

/* --- user.delete: [name] --------------------------------------------------------------------- */

void command_user_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes name)
{
    command_begin(out, COMMAND_USER_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

enum error account_delete_check(struct catalog_txn *txn, struct bytes actor, struct bytes account,
                                struct reason *why)
{
    if (bytes_equal(account, actor)) {
        return fail(why, ERROR_CONFLICT,
                    "you cannot delete your own account, " BYTES_FMT
                    ": ask another administrator or lead",
                    BYTES_ARG(account));
    }
    if (bytes_equal(account, catalog_person(txn, actor))) {
        return fail(why, ERROR_CONFLICT,
                    "you cannot delete " BYTES_FMT ", to whom your account " BYTES_FMT
                    " belongs: assign it to another person first, or ask another administrator",
                    BYTES_ARG(account), BYTES_ARG(actor));
    }
    return OK;
}

void apply_user_delete(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct account_move move;
    struct user_record user;
    struct bytes name;
    enum error error;

    unpack_array_of(body, 1);
    name = unpack_string(body, ACCOUNT_NAME_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_user(context->txn, name, &user) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no user " BYTES_FMT,
                           BYTES_ARG(name));
        return;
    }
    if (catalog_level(context->txn) >= LEVEL_12) {
        outcome->error = account_delete_check(context->txn, context->actor, name, &outcome->why);
    }
    if (outcome->error != OK || !another_admin_stays(context, &user, outcome)) {
        return;
    }
    move = account_move_of(name, user.person, BYTES_NONE);
    deny_rules_keep(context->txn, &user);
    if (user.person.size > 0) {
        table_put(context->txn, TABLE_FORMER_ACCOUNTS, name, user.person);
    }
    account_move_store(context->txn, &move);
    groups_forget(context, name);
    robot_forget(context, name);
    metrics_robots_forget(context->txn, name);
    places_vacate(context->txn, name);
    keys_forget(context, name);
    imported_forget(context, name);
    external_forget(context, name);
    last_use_forget(context->txn, USED_ACCOUNT, name);
    error = table_delete(context->txn, TABLE_USERS, name);
    CHECK(error == OK);
}
