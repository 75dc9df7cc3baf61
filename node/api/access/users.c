#include "node/api/access/users.h"

#include "base/assert.h"
#include "base/bcrypt.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/password.h"
#include "base/random.h"
#include "base/text/document.h"
#include "node/access/bindings.h"
#include "node/access/credentials.h"
#include "node/api/access/name_page.h"
#include "node/api/access/subject_revision.h"
#include "node/api/access/subjects.h"
#include "node/api/access/void_denials.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr int PASSWORD_LEAST = 8;

/* --- reading ---------------------------------------------------------------------------------- */

static json_t *user_json(const struct user_record *user)
{
    json_t *object = json_pack("{s:o, s:o}", "name", json_of_text(user->name), "bindings",
                               grants_json(user->bindings, 0));

    subject_show_deny(object, user->bindings);
    if (user->person.size > 0) {
        json_object_set_new(object, "person", json_of_text(user->person));
    }
    return object;
}

static json_t *show_user(struct api_call *call, const struct owner_reader *reader,
                         struct bytes name)
{
    struct user_record user;
    json_t *object;

    if (catalog_user(call->txn, name, &user) != OK) {
        return NULL;
    }
    object = user_json(&user);
    if (account_lacks_person(call->txn, &user)) {
        json_object_set_new(object, "person_removed", json_true());
    }
    if (user.is_blocked) {
        json_object_set_new(object, "disabled", json_true());
    }
    last_use_show(object, call->txn, USED_ACCOUNT, name);
    last_login_show(object, call->txn, name);
    subject_show_inherited(object, call->txn, reader, name);
    return object;
}

static enum error users_view(struct api_call *call)
{
    return name_page_view(call, TABLE_USERS, OWNED_NONE, "users", show_user);
}

static enum error user_view(struct api_call *call)
{
    struct user_record user;

    if (!owned_reads_own_account(call) &&
        !exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE)) {
        return fail(call->why, ERROR_DENIED,
                    BYTES_FMT " may not read this account: that needs audit:**",
                    BYTES_ARG(call->actor));
    }
    if (catalog_user(call->txn, call->name, &user) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, "there is no such user");
    }
    call->answer = user_json(&user);
    return OK;
}

bool account_is_listed(struct catalog_txn *txn, const struct user_record *user)
{
    struct trust_rule rule;

    return catalog_trust_rule(txn, user->name, &rule) != OK &&
           (!bytes_equal(user->bindings, NO_GRANTS) || !user_is_external(txn, user));
}

json_t *account_list(struct catalog_txn *txn, bool wants_robots)
{
    json_t *list = json_array();
    struct user_record user;

    USER_FOR_EACH (user, txn) {
        if (catalog_is_robot(txn, user.name) == wants_robots && account_is_listed(txn, &user)) {
            json_array_append_new(list, user_json(&user));
        }
    }
    return list;
}

static json_t *users_export(struct catalog_txn *txn)
{
    return account_list(txn, false);
}

json_t *account_find(struct catalog_txn *txn, struct bytes name, bool wants_robot)
{
    struct user_record user;

    return name.size > 0 && catalog_user(txn, name, &user) == OK &&
                   catalog_is_robot(txn, name) == wants_robot
               ? user_json(&user)
               : NULL;
}

static json_t *user_find(struct catalog_txn *txn, struct bytes name)
{
    return account_find(txn, name, false);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* A user is stored with its grants before its refusals, and so the audit trail lists them. */
static void write_user(struct api_call *call, struct user_record user)
{
    struct grant_list list = {.n = 0};
    struct buffer bindings;

    grants_unpack(user.bindings, 0, &list);
    grants_unpack(user.bindings, GRANT_DENIES, &list);
    buffer_init(&bindings, GRANTS_SIZE_MAX);
    grants_pack(&list, &bindings);
    user.bindings = buffer_view(&bindings);
    command_user_put(call->command, call->id, call->actor, &user);
    buffer_release(&bindings);
}

/* --- passwords -------------------------------------------------------------------------------- */

/* The state of a request that sets a password. The log gets only salt and hash. */
struct hashing {
    struct bytes password; /* Borrowed from the body. */
    bool has_old, is_done;
    uint8_t old_salt[16], old_hash[32]; /* The salt and hash in the user's stored record. */
    uint8_t salt[16], hash[32];
};

/* An unchanged password keeps its hash, so that the user's tokens stay valid. */
static void hash_password(void *state)
{
    struct hashing *hashing = state;

    memcpy(hashing->salt, hashing->old_salt, sizeof hashing->salt);
    if (hashing->has_old) {
        CHECK(password_hash(hashing->password, hashing->salt, hashing->hash) == OK);
    }
    if (!hashing->has_old || !password_hash_equal(hashing->hash, hashing->old_hash)) {
        random_bytes(hashing->salt, sizeof hashing->salt);
        CHECK(password_hash(hashing->password, hashing->salt, hashing->hash) == OK);
    }
    hashing->is_done = true;
}

/* Put the password into the record. False: it must be hashed first, and the step will run again. It
 * is hashed anew if another password was set meanwhile, since a replaced hash must not come
 * back. */
static bool set_password(struct api_call *call, struct bytes password, struct user_record *user)
{
    struct hashing *hashing = call->state;

    CHECK(user->salt.size == sizeof hashing->salt && user->hash.size == sizeof hashing->hash);
    if (hashing->is_done && password_hash_equal(user->hash.data, hashing->old_hash)) {
        user->salt = bytes_of(hashing->salt, sizeof hashing->salt);
        user->hash = bytes_of(hashing->hash, sizeof hashing->hash);
        return true;
    }
    *hashing = (struct hashing){.password = password, .has_old = user->revision != USER_NEW};
    memcpy(hashing->old_salt, user->salt.data, sizeof hashing->old_salt);
    memcpy(hashing->old_hash, user->hash.data, sizeof hashing->old_hash);
    call->work = hash_password;
    return false;
}

static enum error read_password(struct api_call *call, struct bytes *out)
{
    const json_t *value = json_object_get(call->body, "password");
    size_t most = CREDENTIALS_MAX - 1 - call->name.size; /* Clients send "name:password". */

    *out = bytes_of(json_string_value(value), json_string_length(value));
    if (!json_is_string(value) || out->size < PASSWORD_LEAST || out->size > most) {
        return fail(call->why, ERROR_INVALID,
                    "the password of " BYTES_FMT " must be a string of %d to %zu bytes",
                    BYTES_ARG(call->name), PASSWORD_LEAST, most);
    }
    if (strstr(json_string_value(value), "\xef\xbf\xbd") != NULL) { /* See base/json.h. */
        return fail(
            call->why, ERROR_INVALID,
            "the password contains an invalid character, or a character was lost in encoding");
    }
    return OK;
}

/* Otherwise a stolen key could be turned into a login that never expires. */
static enum error check_not_own_key(const struct api_call *call)
{
    if (bytes_equal(call->actor, call->name) &&
        (exchange_login_key(call->exchange).size > 0 || exchange_job(call->exchange) != NULL)) {
        return fail(call->why, ERROR_DENIED,
                    "log in with your password to change it, not with a key: add --user " BYTES_FMT
                    " to the command",
                    BYTES_ARG(call->name));
    }
    return OK;
}

enum error account_check_password_change(struct api_call *call)
{
    bool is_admin = exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE);
    struct user_record user;

    if (!bytes_equal(call->actor, call->name)) {
        return is_admin ? OK
                        : fail(call->why, ERROR_DENIED,
                               "only an administrator may change another user's password");
    }
    if (check_not_own_key(call) != OK) {
        return ERROR_DENIED;
    }
    if (!is_admin && catalog_user(call->txn, call->name, &user) == OK &&
        user_is_external(call->txn, &user)) {
        return fail(call->why, ERROR_DENIED,
                    "you have no password in this registry: change it in your company's directory "
                    "or identity provider");
    }
    return OK;
}

static enum error password_put(struct api_call *call)
{
    static const char *const allowed[] = {"password", "name", NULL};
    struct bytes password = BYTES_NONE, old_hash;
    struct user_record user;
    enum error error = account_name_check(call->name, call->why);

    error = error != OK ? error : api_check_members(call, "the user", allowed);
    error = error != OK ? error
                        : json_body_check_name(call->body, "the user", call->name, call->why);
    error = error != OK ? error : read_password(call, &password);
    error = error != OK ? error : subject_revision_check(call, call->name);
    if (error != OK) {
        return error;
    }
    if (catalog_user(call->txn, call->name, &user) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, "there is no user " BYTES_FMT " yet",
                    BYTES_ARG(call->name));
    }
    old_hash = user.hash;
    if (set_password(call, password, &user) && !bytes_equal(user.hash, old_hash)) {
        write_user(call, user);
    }
    return OK;
}

/* --- PUT -------------------------------------------------------------------------------------- */

/* Empty: the account belongs to itself again. *person stays if the body omits it. */
static enum error read_person(struct api_call *call, struct bytes *person)
{
    const json_t *value = json_object_get(call->body, "person");

    if (value == NULL) {
        return OK;
    }
    *person = bytes_of(json_string_value(value), json_string_length(value));
    if (!json_is_string(value) || person->size > ACTOR_MAX) {
        return fail(call->why, ERROR_INVALID, "person must be a valid user name, or empty");
    }
    return person->size == 0 ? OK : account_name_check(*person, call->why);
}

static enum error check_new(struct api_call *call, struct bytes password)
{
    enum error error = account_name_check_in(call->txn, TABLE_USERS, call->name, call->why);

    if (error == OK && call->exchange != NULL && password.size == 0) {
        return fail(call->why, ERROR_INVALID,
                    "there is no user " BYTES_FMT " yet: a new user needs a password",
                    BYTES_ARG(call->name));
    }
    return error;
}

static bool is_admin(const struct user_record *user)
{
    return (user_actions(user, BYTES_NONE) & ACTION_ADMIN) != 0;
}

/* Mistakes that are easily overlooked in a file: an account under the wrong kind, and
 * administrators who lock themselves out. */
static enum error check_file(struct api_call *call, bool is_robot, const struct user_record *old,
                             const struct user_record *user)
{
    if (catalog_is_robot(call->txn, call->name) != is_robot) {
        return fail(call->why, ERROR_CONFLICT, "there is already a %s with this name",
                    is_robot ? "user" : "robot");
    }
    if (bytes_equal(call->name, call->actor) && is_admin(old) && !is_admin(user)) {
        return fail(call->why, ERROR_CONFLICT,
                    "this would remove your admin permission: add it to the files, or let another "
                    "administrator apply them");
    }
    return OK;
}

/* An unchanged user is not written, so that its tokens stay valid. */
static bool is_unchanged(const struct user_record *old, struct user_record user)
{
    json_t *before = user_json(old), *after;
    bool is_same;

    user.person = bytes_equal(user.person, user.name) ? BYTES_NONE : user.person;
    after = user_json(&user);
    is_same = bytes_equal(old->hash, user.hash) && json_equal(before, after);
    json_decref(before);
    json_decref(after);
    return is_same;
}

enum error account_put(struct api_call *call, bool is_robot)
{
    const char *place = is_robot ? "the robot" : "the user";
    bool is_file = call->exchange == NULL, is_new;
    struct bytes password = BYTES_NONE;
    struct user_record old, user;
    struct buffer bindings;
    enum error error = account_name_check(call->name, call->why);

    error = error != OK ? error
                        : setting_check_call(is_robot ? KIND_ROBOT : KIND_USER, call, place);
    error = error != OK ? error : json_body_check_name(call->body, place, call->name, call->why);
    error = error != OK ? error : subject_revision_check(call, call->name);
    if (error == OK && json_object_get(call->body, "password") != NULL) {
        error = read_password(call, &password);
    }
    if (error != OK) {
        return error;
    }
    is_new = catalog_user(call->txn, call->name, &old) != OK;
    if (is_new) {
        old = (struct user_record){.name = call->name, .bindings = NO_GRANTS, .revision = USER_NEW};
        user_set_no_password(&old);
    }
    user = old;
    buffer_init(&bindings, GRANTS_SIZE_MAX);
    error = subject_read_grants(call, old.bindings, &bindings);
    user.bindings = buffer_view(&bindings);
    error = error != OK ? error : void_denials_check(call, call->name, old.bindings, user.bindings);
    error = error != OK ? error : read_person(call, &user.person);
    if (error == OK && is_new) {
        error = check_new(call, password);
    } else if (error == OK && is_file) {
        error = check_file(call, is_robot, &old, &user);
    }
    if (error == OK && (password.size == 0 || set_password(call, password, &user))) {
        /* A script may repeat the current password. Files of settings have none. */
        error = bytes_equal(user.hash, old.hash) ? OK : check_not_own_key(call);
        if (error == OK && (is_new || !is_unchanged(&old, user) ||
                            (is_robot && owned_changes_owner(call, OWNED_ROBOT)))) {
            write_user(call, user);
        }
        call->status = is_new ? 201 : 200;
        call->answer = user_json(&user);
    }
    buffer_release(&bindings);
    return error;
}

static enum error user_put(struct api_call *call)
{
    return account_put(call, false);
}

static enum error user_import(struct api_call *call)
{
    static const char *const allowed[] = {"password_hash", "bindings", NULL};
    static const char place[] = "the user";
    struct user_record user = {.name = call->name}, old;
    struct bytes hash = BYTES_NONE;
    struct buffer bindings;
    enum error error = api_check_members(call, place, allowed);

    buffer_init(&bindings, GRANTS_SIZE_MAX);
    error = error != OK ? error
                        : document_text(call->body, place, "password_hash", &hash, call->why);
    if (error == OK && !bcrypt_is_one(hash)) {
        error = fail(call->why, ERROR_INVALID,
                     "%s: password_hash must be a bcrypt hash, as written by `htpasswd -B`, with a "
                     "cost of 4 to %d",
                     place, BCRYPT_COST_MAX);
    }
    error = error != OK ? error : subject_read_grants(call, NO_GRANTS, &bindings);
    if (error == OK) {
        error = catalog_user(call->txn, user.name, &old) == OK
                    ? fail(call->why, ERROR_EXISTS, "a user with this name already exists")
                    : account_name_check_in(call->txn, TABLE_USERS, user.name, call->why);
    }
    if (error == OK) {
        user.bindings = buffer_view(&bindings);
        command_user_import(call->command, call->id, call->actor, &user, hash);
        call->answer = json_pack("{s:o}", "name", json_of_text(user.name));
    }
    buffer_release(&bindings);
    return error;
}

/* --- DELETE ----------------------------------------------------------------------------------- */

/* Apply makes the same check, but only from LEVEL_12 on. */
static enum error user_delete(struct api_call *call)
{
    enum error error = account_delete_check(call->txn, call->actor, call->name, call->why);

    error = error != OK ? error : subject_revision_check(call, call->name);
    if (error == OK) {
        command_user_delete(call->command, call->id, call->actor, call->name);
    }
    return error;
}

static enum error user_reinstate(struct api_call *call)
{
    command_user_reinstate(call->command, call->id, call->actor, call->name);
    return OK;
}

const struct setting_handler user_handler = {&form_kinds[KIND_USER], users_export, user_put,
                                             user_delete, .hidden = user_find};

const struct route routes_users[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/users", ACCESS_AUDIT, .view = users_view,
              .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/users/{user}", ACCESS_LOGIN,
              .check = owned_check_online, .view = user_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/users/{user}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .state_size = sizeof(struct hashing), .setting = &user_handler, .change = user_put,
              .retries = true, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/users/{user}", ACCESS_ADMIN, .change = user_delete,
              .reads_first = true, .waits_for_all = true, .conflict_status = 412),
    API_ROUTE(HTTP_PUT_, "/api/v1/users/{user}/password", ACCESS_LOGIN,
              .check = account_check_password_change, .body = API_BODY_JSON,
              .state_size = sizeof(struct hashing), .change = password_put, .retries = true,
              .waits_for_all = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/users/{user}/password-hash", ACCESS_ADMIN,
              .check = subject_check_name, .body = API_BODY_JSON, .patterns = "users",
              .change = user_import, .status = 201, .conflict_status = 412,
              .as_conflict = ERROR_EXISTS),
    API_ROUTE(HTTP_POST_, "/api/v1/users/{user}/reinstate", ACCESS_ADMIN, .change = user_reinstate,
              .waits_for_all = true),
    {},
};
