#include "node/api/access/robots.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/access/bindings.h"
#include "node/access/key_ends.h"
#include "node/access/owner_rights.h"
#include "node/access/robot_key.h"
#include "node/api/access/name_page.h"
#include "node/api/access/subject_revision.h"
#include "node/api/access/subjects.h"
#include "node/api/access/users.h"
#include "node/api/access/void_denials.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

constexpr uint64_t OVERLAP_DEFAULT_MS = 24 * 3600 * 1000;

/* --- reading ---------------------------------------------------------------------------------- */

static json_t *key_json(struct catalog_txn *txn, const struct robot_key *key, uint64_t now_ms)
{
    char made[CLOCK_TEXT_MAX], expires[CLOCK_TEXT_MAX];
    json_t *object;

    clock_format(key->made_ms, made);
    clock_format(key->ends_ms, expires);
    object = json_pack("{s:o, s:s, s:s, s:b}", "name", json_of_text(key->name), "made", made,
                       "expires", expires, "valid", key->ends_ms > now_ms);
    if (key->receiver.size > 0) {
        json_object_set_new(object, "receiver", json_of_text(key->receiver));
        json_object_set_new(object, "pull_only", json_boolean(key_is_demoted(txn, key->hash)));
    }
    last_use_show(object, txn, USED_KEY, key->hash);
    return object;
}

static json_t *keys_json(struct catalog_txn *txn, const struct robot_key *keys, size_t n,
                         uint64_t now_ms)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++) {
        json_array_append_new(list, key_json(txn, &keys[i], now_ms));
    }
    if (robot_key_ends_soon(keys, n, now_ms)) {
        json_object_set_new(json_array_get(list, n - 1), "ends_soon", json_true());
    }
    return list;
}

/* NULL: there is no such robot. */
static json_t *show_robot(struct api_call *call, const struct owner_reader *reader,
                          struct bytes name)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(call->txn, name, keys);
    struct user_record user;
    json_t *robot;

    if (n == 0 || catalog_user(call->txn, name, &user) != OK) {
        return NULL;
    }
    robot = json_pack("{s:o, s:o, s:o, s:o}", "name", json_of_text(name), "person",
                      json_of_text(user.person), "bindings", grants_json(user.bindings, 0), "keys",
                      keys_json(call->txn, keys, n, agreed_time_ms(call->worker)));
    if (account_lacks_person(call->txn, &user)) {
        json_object_set_new(robot, "person_removed", json_true());
    }
    subject_show_deny(robot, user.bindings);
    subject_show_inherited(robot, call->txn, reader, name);
    last_use_show(robot, call->txn, USED_ACCOUNT, name);
    return owned_show(call->txn, OWNED_ROBOT, name, robot);
}

static enum error robots_view(struct api_call *call)
{
    return name_page_view(call, TABLE_ROBOTS, OWNED_ROBOT, "robots", show_robot);
}

static enum error robot_view(struct api_call *call)
{
    struct owner_reader reader;

    json_decref(call->answer); /* After a PATCH, account_put() has set one. */
    owned_open_reader(call, &reader);
    call->answer = show_robot(call, &reader, call->name);
    owner_reader_close(&reader);
    return call->answer != NULL ? OK : fail(call->why, ERROR_NOT_FOUND, "there is no such robot");
}

static json_t *robots_export(struct catalog_txn *txn)
{
    return account_list(txn, true);
}

static json_t *robot_find(struct catalog_txn *txn, struct bytes name)
{
    return account_find(txn, name, true);
}

/* --- a new key -------------------------------------------------------------------------------- */

/* The state of a request that makes one. */
struct new_key {
    char text[ROBOT_KEY_TEXT + 1];
    uint8_t hash[ROBOT_KEY_HASH_SIZE];
};

static void new_key_make(struct new_key *key)
{
    robot_key_make(key->text);
    robot_key_hash(bytes_of_string(key->text), key->hash);
}

static enum error new_key_view(struct api_call *call)
{
    const struct new_key *key = call->state;
    struct robot_key stored;

    if (catalog_robot_key(call->txn, bytes_of(key->hash, sizeof key->hash), &stored) != OK) {
        return fail(call->why, ERROR_CONFLICT, "the robot was removed by another request just now");
    }
    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = json_pack("{s:o, s:s, s:o}", "name", json_of_text(call->name), "key", key->text,
                             "expires", json_of_time(stored.ends_ms));
    return OK;
}

/* --- changing --------------------------------------------------------------------------------- */

/* "24h"; "0" and "0s" mean no time. *ms is unchanged if the member is missing. */
static enum error take_span(const json_t *body, const char *place, const char *key, uint64_t *ms,
                            struct reason *why)
{
    enum error error = document_duration_as(body, place, key, DURATION_OR_ZERO, ms, why);

    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error read_robot(struct api_call *call, struct bytes *person, uint64_t *life_ms,
                             struct buffer *bindings)
{
    static const char place[] = "the robot";
    const json_t *body = call->body;
    enum error error = setting_check_call(KIND_ROBOT, call, place);

    error = error != OK ? error : json_body_check_name(body, place, call->name, call->why);
    error = error != OK ? error : document_text(body, place, "person", person, call->why);
    if (error == OK && person->size > 0) {
        error = account_name_check(*person, call->why);
    }
    error = error != OK ? error : take_span(body, place, "expires", life_ms, call->why);
    if (error == OK && *life_ms == 0) {
        error = fail(call->why, ERROR_INVALID, "%s: expires must be a duration such as 90d", place);
    }
    error = error != OK ? error : subject_read_grants(call, NO_GRANTS, bindings);
    return error != OK ? error
                       : void_denials_check(call, call->name, NO_GRANTS, buffer_view(bindings));
}

static enum error robot_create(struct api_call *call, struct new_key *key)
{
    struct user_record robot = {.name = call->name};
    uint64_t life_ms = ROBOT_KEY_LIFE_DEFAULT;
    struct buffer bindings;
    enum error error;

    buffer_init(&bindings, GRANTS_SIZE_MAX);
    error = read_robot(call, &robot.person, &life_ms, &bindings);
    if (error == OK && call->exchange != NULL && owned_exists(call->txn, OWNED_ROBOT, call->name)) {
        error = fail(call->why, ERROR_CONFLICT,
                     "the robot " BYTES_FMT " already exists: choose another name, or renew its "
                     "key (`caisson robot rotate`)",
                     BYTES_ARG(call->name));
    }
    error = error != OK ? error
                        : account_name_check_in(call->txn, TABLE_USERS, robot.name, call->why);
    if (error == OK) {
        /* Nobody receives the key of a robot in a file. */
        bool has_key = call->exchange != NULL || catalog_level(call->txn) < LEVEL_12;

        robot.bindings = buffer_view(&bindings);
        new_key_make(key);
        command_robot_put(
            call->command, call->id, call->actor, &robot, bytes_of(key->hash, sizeof key->hash),
            has_key ? bytes_of(key->text, ROBOT_KEY_NAME) : BYTES_LITERAL(ROBOT_KEY_NONE),
            has_key ? life_ms : 0);
    }
    buffer_release(&bindings);
    return error;
}

static enum error robot_put(struct api_call *call)
{
    struct user_record old;
    struct new_key unused;
    enum error error;

    if (call->exchange != NULL) {
        return robot_create(call, call->state);
    }
    error = subject_check_name(call);
    if (error != OK) {
        return error;
    }
    if (catalog_user(call->txn, call->name, &old) == OK) {
        return account_put(call, true);
    }
    error = robot_create(call, &unused);
    memory_wipe(&unused, sizeof unused);
    return error;
}

static enum error robot_patch(struct api_call *call)
{
    if (!catalog_is_robot(call->txn, call->name)) {
        return api_not_found(call, "robot", "robot");
    }
    if (json_object_get(call->body, "expires") != NULL) {
        return fail(call->why, ERROR_INVALID,
                    "the robot: expires applies only to a new key: see `caisson robot rotate`");
    }
    return account_put(call, true);
}

static enum error read_new_person(struct api_call *call, const char *place, struct bytes *person)
{
    enum error error;

    if (json_object_get(call->body, "person") == NULL) {
        return OK;
    }
    if (catalog_level(call->txn) < LEVEL_12) {
        return fail(
            call->why, ERROR_INVALID,
            "a node runs an older version that cannot change the person with a key: first run "
            "`caisson robot update --person`");
    }
    error = document_text(call->body, place, "person", person, call->why);
    return error != OK ? error : account_name_check(*person, call->why);
}

static enum error robot_rotate(struct api_call *call)
{
    static const char *const allowed[] = {"overlap", "expires", "person", NULL};
    static const char place[] = "the key";
    uint64_t overlap_ms = OVERLAP_DEFAULT_MS, life_ms = 0;
    struct new_key *key = call->state;
    struct bytes person = BYTES_NONE;
    enum error error = api_check_members(call, place, allowed);

    error = error != OK ? error : take_span(call->body, place, "overlap", &overlap_ms, call->why);
    if (error == OK) {
        error = document_duration(call->body, place, "expires", &life_ms, call->why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    error = error != OK ? error : read_new_person(call, place, &person);
    error = error != OK ? error : subject_revision_check(call, call->name);
    if (error == OK) {
        new_key_make(key);
        command_robot_hand_over(call->command, call->id, call->actor, call->name,
                                bytes_of(key->hash, sizeof key->hash),
                                bytes_of(key->text, ROBOT_KEY_NAME), life_ms, overlap_ms, person);
    }
    return error;
}

static enum error robot_revoke(struct api_call *call)
{
    struct bytes name = exchange_parameter(call->exchange, "key");
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(call->txn, call->name, keys);
    enum error error = subject_revision_check(call, call->name);

    if (error != OK) {
        return error;
    }
    if (catalog_level(call->txn) < LEVEL_12) {
        return fail(call->why, ERROR_INVALID,
                    "a node runs an older version that cannot revoke a single key: replace all "
                    "keys with `caisson robot rotate --overlap 0`");
    }
    for (size_t i = 0; i < n; i++) {
        if (bytes_equal(keys[i].name, name)) {
            command_robot_revoke(call->command, call->id, call->actor, call->name, keys[i].hash);
            return OK;
        }
    }
    return fail(call->why, ERROR_NOT_FOUND, "there is no such key: see `caisson robot list`");
}

static enum error robot_delete(struct api_call *call)
{
    enum error error = subject_revision_check(call, call->name);

    if (error == OK) {
        command_robot_delete(call->command, call->id, call->actor, call->name);
    }
    return error;
}

const struct setting_handler robot_handler = {
    &form_kinds[KIND_ROBOT], robots_export,     robot_put, robot_delete,
    .owned = OWNED_ROBOT,    .find = robot_find};

const struct route routes_robots[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/robots", ACCESS_REVIEW, .view = robots_view,
              .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/robots/{robot}", ACCESS_LOGIN,
              .check = owned_check_online, .owned = &robot_handler, .view = robot_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/robots/{robot}", ACCESS_OWNER, .check = subject_check_name,
              .body = API_BODY_JSON, .state_size = sizeof(struct new_key),
              .setting = &robot_handler, .change = robot_put, .waits_for_all = true,
              .view = new_key_view, .status = 201),
    API_ROUTE(HTTP_PATCH_, "/api/v1/robots/{robot}", ACCESS_OWNER, .owned = &robot_handler,
              .check = subject_check_name, .body = API_BODY_JSON, .setting = &robot_handler,
              .change = robot_patch, .retries = true, .waits_for_all = true, .view = robot_view),
    API_ROUTE(HTTP_DELETE_, "/api/v1/robots/{robot}", ACCESS_OWNER, .owned = &robot_handler,
              .change = robot_delete),
    API_ROUTE(HTTP_POST_, "/api/v1/robots/{robot}/keys", ACCESS_OWNER, .owned = &robot_handler,
              .check = subject_check_name, .body = API_BODY_OPTIONAL,
              .state_size = sizeof(struct new_key), .patterns = "robots", .change = robot_rotate,
              .waits_for_all = true, .view = new_key_view, .status = 201),
    API_ROUTE(HTTP_DELETE_, "/api/v1/robots/{robot}/keys/{key}", ACCESS_OWNER,
              .owned = &robot_handler, .change = robot_revoke, .waits_for_all = true),
    {},
};
