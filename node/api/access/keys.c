#include "node/api/access/access.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/access/bindings.h"
#include "node/access/issuers/issuer.h"
#include "node/access/key_ends.h"
#include "node/access/robot_key.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/peers/blocking.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "node/http/response.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/level.h"

#include <stdio.h>
#include <string.h>

constexpr uint64_t LIFE_DEFAULT_MS = 12 * 3600 * 1000;

/* --- GET -------------------------------------------------------------------------------------- */

static json_t *key_json(struct catalog_txn *txn, const struct login_key *key, uint64_t now_ms)
{
    struct login_key login;
    bool is_valid = key->ends_ms > now_ms && catalog_login_key(txn, key->hash, &login) == OK;
    json_t *object = json_pack("{s:o, s:o, s:o, s:o, s:b}", "name", json_of_text(key->name),
                               "owner", json_of_text(key->owner), "made",
                               json_of_time(key->made_ms), "expires", json_of_time(key->ends_ms),
                               "valid", (int)is_valid);

    if (person_key_ends_soon(key, now_ms)) {
        json_object_set_new(object, "ends_soon", json_true());
    }
    if (key->limits.size > 0) {
        json_object_set_new(object, "limits", grants_json(key->limits, 0));
    }
    last_use_show(object, txn, USED_KEY, key->hash);
    return object;
}

static bool is_admin(const struct api_call *call)
{
    return exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE);
}

static enum error keys_view(struct api_call *call)
{
    bool reads_all = exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE);
    struct bytes owner = reads_all ? api_query(call, "user") : call->actor;
    uint64_t now_ms = agreed_time_ms(call->worker);
    json_t *keys = json_array();
    struct login_key key;

    LOGIN_KEY_FOR_EACH (key, call->txn, owner) {
        json_array_append_new(keys, key_json(call->txn, &key, now_ms));
    }
    call->answer = json_pack("{s:o}", "keys", keys);
    return OK;
}

/* --- POST ------------------------------------------------------------------------------------- */

/* The state of a request: the secret, until it is shown. */
struct new_key {
    char text[ROBOT_KEY_TEXT + 1];
    bool has_replaced; /* A valid key had its name. */
};

struct key_options {
    struct bytes label;
    uint64_t life_ms;
    struct buffer limits;
};

/* Accept a whole name, "alice@laptop", as well as its label. */
static struct bytes label_of(struct bytes name, struct bytes owner)
{
    return bytes_starts_with(name, owner) && name.size > owner.size && name.data[owner.size] == '@'
               ? bytes_slice(name, owner.size + 1, name.size)
               : name;
}

static enum error take_limits(struct api_call *call, struct buffer *out)
{
    struct grant_list list = {.n = 0};
    enum error error = grants_read(call->body, "limits", 0, &list, call->why);

    if (error == OK && json_object_get(call->body, "limits") != NULL) {
        grants_pack(&list, out);
        error = buffer_status(out) == OK
                    ? OK
                    : fail(call->why, ERROR_INVALID, "the key has too many limits");
    }
    return error;
}

static enum error take_options(struct api_call *call, struct key_options *out)
{
    static const char *const allowed[] = {"name", "expires", "limits", NULL};
    static const char place[] = "the key";
    enum error error = document_check_members(call->body, place, allowed, NULL, call->why);

    if (error == OK) {
        out->label = label_of(json_member_bytes(call->body, "name"), call->actor);
        if (!key_label_is_valid(out->label)) {
            return fail(call->why, ERROR_INVALID,
                        "%s: name must be 1 to %u letters, digits, '.', '_' and '-' that describe "
                        "where the key is used, such as \"laptop\"",
                        place, KEY_LABEL_MAX);
        }
        error = document_duration(call->body, place, "expires", &out->life_ms, call->why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == ERROR_RANGE || (error == OK && out->life_ms > KEY_LIFE_MAX)) {
        return fail(call->why, ERROR_INVALID, "%s: it must expire within 30 days (\"30d\")", place);
    }
    return error != OK ? error : take_limits(call, &out->limits);
}

/* The command checks this again. After its refusal the step runs again, and refuses here. */
static enum error check_name_is_free(struct api_call *call, struct bytes label, bool replaces)
{
    struct new_key *secret = call->state;
    char name[KEY_NAME_MAX + 1];
    struct login_key old;

    snprintf(name, sizeof name, BYTES_FMT "@" BYTES_FMT, BYTES_ARG(call->actor), BYTES_ARG(label));
    secret->has_replaced = catalog_key_named(call->txn, bytes_of_string(name), &old) == OK &&
                           old.ends_ms > agreed_time_ms(call->worker);
    return replaces || !secret->has_replaced
               ? OK
               : fail(call->why, ERROR_CONFLICT,
                      "the key %s already exists: choose another name, or add --replace to revoke "
                      "and replace it (in the API: ?replace=true)",
                      name);
}

/* The command is upgraded after the cluster, and `caisson login` of 0.11 cannot ask for that. Its
 * `key create` refuses an existing name by itself. */
static bool asks_to_replace(struct api_call *call)
{
    return bytes_equal_string(api_query(call, "replace"), "true") ||
           bytes_starts_with(exchange_header(call->exchange, "User-Agent"),
                             BYTES_LITERAL(COMMAND_AGENT "0.11."));
}

static enum error key_put(struct api_call *call)
{
    struct new_key *secret = call->state;
    struct key_options options = {.life_ms = LIFE_DEFAULT_MS};
    uint8_t hash[KEY_HASH_SIZE];
    struct login_key key = {.hash = bytes_of(hash, sizeof hash), .owner = call->actor}, old;
    bool replaces = asks_to_replace(call);
    enum error error;

    buffer_init(&options.limits, KEY_LIMITS_SIZE);
    error = take_options(call, &options);
    if (secret->text[0] == '\0') {
        robot_key_make(secret->text);
    }
    robot_key_hash(bytes_of_string(secret->text), hash);
    if (error == OK && catalog_key(call->txn, key.hash, &old) == OK) {
        error = fail(call->why, ERROR_INVALID,
                     "this login was already used to create a key: log in again");
    }
    error = error != OK ? error : check_name_is_free(call, options.label, replaces);
    key.limits = buffer_view(&options.limits);
    if (error == OK && (replaces || catalog_level(call->txn) < LEVEL_12)) {
        command_key_put(call->command, call->id, call->actor, &key, options.label, options.life_ms);
    } else if (error == OK) {
        command_key_create(call->command, call->id, call->actor, &key, options.label,
                           options.life_ms);
    }
    buffer_release(&options.limits);
    return error;
}

static enum error new_key_view(struct api_call *call)
{
    const struct new_key *secret = call->state;
    uint8_t hash[KEY_HASH_SIZE];
    struct login_key key;

    robot_key_hash(bytes_of_string(secret->text), hash);
    if (catalog_key(call->txn, bytes_of(hash, sizeof hash), &key) != OK) {
        return fail(call->why, ERROR_CONFLICT, "another request just revoked this key: try again");
    }
    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = json_pack("{s:o, s:o, s:s, s:o}", "name", json_of_text(key.name), "username",
                             json_of_text(key.owner), "password", secret->text, "expires",
                             json_of_time(key.ends_ms));
    if (secret->has_replaced) {
        json_object_set_new(call->answer, "replaced", json_true());
    }
    return OK;
}

/* The issuer at which the caller logs in; empty: none. Borrowed from the transaction. */
static struct bytes issuer_of_caller(const struct api_call *call)
{
    struct identity_provider provider;
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH (person, call->txn, call->actor) {
        if (catalog_provider(call->txn, person.provider, &provider) == OK &&
            issuer_is_for_people(&provider)) {
            return provider.name;
        }
    }
    return BYTES_NONE;
}

/* If keys could make keys, a stolen one could be renewed forever. */
static enum error key_check_caller(struct api_call *call)
{
    bool has_key = exchange_login_key(call->exchange).size > 0;
    struct bytes issuer = has_key ? issuer_of_caller(call) : BYTES_NONE;

    if (issuer.size > 0) {
        return fail(
            call->why, ERROR_DENIED,
            "a key cannot create another key: add --source " BYTES_FMT
            " to `caisson key create`, which then lets you log in at that provider for the new key",
            BYTES_ARG(issuer));
    }
    if (has_key || exchange_job(call->exchange) != NULL) {
        return fail(call->why, ERROR_DENIED,
                    "a key cannot create another key: log in with your password, for example with "
                    "--user NAME");
    }
    return exchange_check_online(call->exchange, call->why);
}

static const struct api_operation key_creation = {
    .check = key_check_caller,
    .body = API_BODY_JSON,
    .state_size = sizeof(struct new_key),
    .patterns = "keys",
    .change = key_put,
    .retries = true,
    .waits_for_all = true,
    .view = new_key_view,
    .status = 201,
};

enum error keys_check_limits(const json_t *body, struct reason *why)
{
    struct grant_list list = {.n = 0};

    return grants_read(body, "limits", 0, &list, why);
}

void keys_answer_new(struct exchange *exchange, json_t *body, const char *text)
{
    struct new_key secret = {""};

    PRE(text != NULL && strlen(text) < sizeof secret.text);
    memcpy(secret.text, text, strlen(text));
    api_continue(exchange, &key_creation, body, &secret);
    memory_wipe(&secret, sizeof secret);
}

/* --- DELETE ----------------------------------------------------------------------------------- */

/* Only administrators see the keys of others. */
static enum error key_delete(struct api_call *call)
{
    struct bytes name = call->name;
    struct bytes hash = exchange_login_key(call->exchange);
    struct login_key key;

    if (bytes_equal_string(name, "this") && catalog_key(call->txn, hash, &key) == OK) {
        name = key.name;
    }
    if (catalog_key_named(call->txn, name, &key) != OK ||
        (!bytes_equal(key.owner, call->actor) && !is_admin(call))) {
        return fail(call->why, ERROR_NOT_FOUND, "you have no key " BYTES_FMT, BYTES_ARG(name));
    }
    if (!bytes_equal(key.hash, hash) &&
        !exchange_key_allows(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE)) {
        return fail(call->why, ERROR_DENIED, "a limited key can revoke only itself");
    }
    command_key_delete(call->command, call->id, call->actor, name);
    return OK;
}

const struct route routes_keys[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/keys", ACCESS_LOGIN, .view = keys_view,
              .is_long = true),
    ROUTE_WITH(HTTP_POST_, "/api/v1/access/keys", ACCESS_LOGIN, api_run, &key_creation),
    API_ROUTE(HTTP_DELETE_, "/api/v1/access/keys/{key}", ACCESS_LOGIN, .change = key_delete,
              .reads_first = true, .waits_for_all = true),
    {},
};
