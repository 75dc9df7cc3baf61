#include "node/api/access/issuers.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/tls/tls_chain.h"
#include "node/access/access.h"
#include "node/access/issuers/certificates.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/jwk.h"
#include "node/access/issuers/keys.h"
#include "node/access/issuers/preset.h"
#include "node/access/issuers/refresh.h"
#include "node/access/provider_failures.h"
#include "node/api/access/subjects.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

/* --- as JSON ---------------------------------------------------------------------------------- */

static size_t count_keys(const struct identity_provider *provider)
{
    json_t *keys = NULL;
    struct reason why;
    size_t n = 0;

    if (provider->keys.size > 0 &&
        json_parse(provider->keys, PROVIDER_KEYS_SIZE, &keys, &why) == OK) {
        n = json_array_size(json_object_get(keys, "keys"));
    }
    json_decref(keys);
    return n;
}

static void set_text(json_t *object, const char *key, const char *value)
{
    if (value != NULL) {
        json_object_set_new(object, key, json_string(value));
    }
}

/* NULL: the issuer signs no certificates. */
static json_t *authority_json(const struct identity_provider *provider)
{
    struct buffer authorities;
    struct reason why;
    json_t *object = NULL;
    size_t n;

    if (certificate_issuer_open(provider, &authorities) &&
        tls_authorities_check(buffer_view(&authorities), &n, &why) == OK) {
        object = json_pack("{s:s%, s:s, s:b, s:I, s:s}", "name", (const char *)provider->name.data,
                           provider->name.size, "url", "", "has_secret", false, "keys",
                           (json_int_t)n, "certificate_ca", buffer_string(&authorities));
    }
    buffer_release(&authorities);
    return object;
}

/* NULL: the provider is a directory. */
static json_t *issuer_json(struct catalog_txn *txn, struct worker *worker,
                           const struct identity_provider *provider)
{
    struct issuer issuer;
    struct reason problem;
    char fetched[CLOCK_TEXT_MAX];
    size_t n_keys = count_keys(provider);
    json_t *object, *keys;

    if (!issuer_open(provider, &issuer)) {
        return authority_json(provider);
    }
    object = json_pack("{s:s%, s:s, s:b, s:I}", "name", (const char *)provider->name.data,
                       provider->name.size, "url", issuer.url, "has_secret",
                       provider->secret.size > 0, "keys", (json_int_t)n_keys);
    set_text(object, "preset", issuer.preset != NULL ? issuer.preset->name : NULL);
    set_text(object, "client_id", issuer.client_id);
    set_text(object, "audience", json_member_string(issuer.settings, "audience"));
    set_text(object, "device_client_id", issuer.device_client_id);
    set_text(object, "client_auth", json_member_string(issuer.settings, "client_auth"));
    set_text(object, "name_claim", issuer.name_claim);
    set_text(object, "groups_claim", issuer.groups_claim);
    set_text(object, "recheck", json_member_string(issuer.settings, "recheck"));
    set_text(object, "lapse", json_member_string(issuer.settings, "lapse"));
    set_text(object, "ca", json_member_string(issuer.settings, "ca"));
    if (issuer.has_fixed_keys &&
        json_parse(provider->keys, PROVIDER_KEYS_SIZE, &keys, NULL) == OK) {
        json_object_set_new(object, "jwks", keys);
    }
    if (n_keys > 0) {
        clock_format(stamp_time(txn, provider->keys_ms), fetched);
        set_text(object, "fetched", fetched);
    }
    if (keys_problem(worker->issuers, provider->name, &problem)) {
        set_text(object, "problem", problem.text);
    }
    issuer_release(&issuer);
    return object;
}

static enum error issuers_view(struct api_call *call)
{
    struct identity_provider provider;
    json_t *list = json_array();

    PROVIDER_FOR_EACH (provider, call->txn) {
        json_t *issuer = issuer_json(call->txn, call->worker, &provider);

        if (issuer != NULL) {
            json_array_append_new(list, issuer);
        }
    }
    call->answer = json_pack("{s:o}", "issuers", list);
    return OK;
}

/* Settings are stored in the form of a PUT, except for fixed keys. */
static json_t *issuers_export(struct catalog_txn *txn)
{
    struct identity_provider provider;
    json_t *list = json_array();

    PROVIDER_FOR_EACH (provider, txn) {
        json_t *object = NULL, *keys = NULL;

        if (provider.kind != PROVIDER_ISSUER ||
            json_parse(provider.settings, PROVIDER_SETTINGS_SIZE, &object, NULL) != OK) {
            continue;
        }
        json_object_set_new(object, "name", json_of_text(provider.name));
        if (json_is_true(json_object_get(object, "has_fixed_keys")) &&
            json_parse(provider.keys, PROVIDER_KEYS_SIZE, &keys, NULL) == OK) {
            json_object_set_new(object, "jwks", keys);
        }
        json_object_del(object, "has_fixed_keys");
        json_array_append_new(list, object);
    }
    return list;
}

/* --- PUT -------------------------------------------------------------------------------------- */

static enum error take_keys(const json_t *body, struct buffer *out, struct reason *why)
{
    const json_t *given = json_object_get(body, "jwks");
    struct buffer text;
    json_t *keys = NULL;
    enum error error;

    if (given == NULL) {
        return OK;
    }
    if (!json_is_object(given)) {
        return fail(why, ERROR_INVALID, "the issuer: jwks must be a key set, {\"keys\": [...]}");
    }
    buffer_init(&text, JWK_SET_MAX);
    json_write(&text, given);
    error = jwk_set_read(buffer_view(&text), &keys, why);
    if (error == OK) {
        json_write(out, keys);
        error = buffer_status(out) == OK
                    ? OK
                    : fail(why, ERROR_INVALID, "the key set has too many keys");
    }
    json_decref(keys);
    buffer_release(&text);
    return error;
}

/* Replace *secret if the body has a new one under key. */
static enum error take_secret(struct api_call *call, const char *key, struct bytes *secret,
                              bool *is_changed)
{
    if (json_object_get(call->body, key) == NULL) {
        return OK;
    }
    *secret = json_member_bytes(call->body, key);
    *is_changed = true;
    return secret->size > 0 && secret->size <= 1024
               ? OK
               : fail(call->why, ERROR_INVALID, "%s must be a string of 1 to 1,024 bytes", key);
}

static bool keeps_device_client(const struct identity_provider *old, const json_t *body)
{
    struct issuer before;
    bool keeps = issuer_open(old, &before);

    if (keeps) {
        keeps = bytes_equal(json_member_bytes(before.settings, "device_client_id"),
                            json_member_bytes(body, "device_client_id"));
        issuer_release(&before);
    }
    return keeps;
}

/* The sealed secrets, each from the body or else from old (NULL: there are none to keep). */
static enum error take_secrets(struct api_call *call, const struct identity_provider *old,
                               struct buffer *out)
{
    struct bytes sealed = old != NULL ? old->secret : BYTES_NONE;
    struct issuer_secrets secrets;
    bool is_changed = false;
    enum error error = issuer_secrets_open(call->txn, sealed, &secrets);

    error = error == ERROR_INVALID ? OK : error; /* An unreadable secret can be replaced. */
    if (old != NULL && secrets.device.size > 0 && !keeps_device_client(old, call->body)) {
        secrets.device = BYTES_NONE;
        is_changed = true;
    }
    error = error != OK ? error : take_secret(call, "client_secret", &secrets.client, &is_changed);
    error = error != OK ? error
                        : take_secret(call, "device_client_secret", &secrets.device, &is_changed);
    if (error == OK && secrets.device.size > 0 &&
        json_member_string(call->body, "device_client_id") == NULL) {
        error = fail(call->why, ERROR_INVALID, "device_client_secret requires device_client_id");
    }
    if (error == OK && is_changed) {
        error = issuer_secrets_seal(call->txn, &secrets, out);
    } else if (error == OK) {
        buffer_append(out, sealed);
    }
    issuer_secrets_release(&secrets);
    return error;
}

/* Does the change give the issuer another URL? */
static bool is_moved(const struct identity_provider *old, const struct identity_provider *provider)
{
    struct issuer before, after;
    bool moves = false;

    if (issuer_open(old, &before)) {
        if (issuer_open(provider, &after)) {
            moves = strcmp(before.url, after.url) != 0;
            issuer_release(&after);
        }
        issuer_release(&before);
    }
    return moves;
}

static bool is_authority(const struct identity_provider *provider)
{
    struct buffer authorities;
    bool is = certificate_issuer_open(provider, &authorities);

    buffer_release(&authorities);
    return is;
}

static enum error take_settings(const json_t *body, struct bytes name, struct buffer *out,
                                struct reason *why)
{
    enum error error;

    if (json_object_get(body, "certificate_ca") != NULL) {
        return certificate_issuer_settings(body, out, why);
    }
    error = setting_check_texts(KIND_ISSUER, body, "the issuer", why);
    error = error != OK ? error : refresh_settings_check(body, why);
    return error != OK ? error : issuer_settings(body, name, out, why);
}

static enum error issuer_put(struct api_call *call)
{
    struct identity_provider old, provider = {.kind = PROVIDER_ISSUER, .name = call->name};
    struct buffer settings, secret, keys;
    enum error error = subject_check_name(call);
    bool exists = error == OK && catalog_provider(call->txn, call->name, &old) == OK, moves;

    buffer_init(&settings, PROVIDER_SETTINGS_SIZE);
    buffer_init(&secret, PROVIDER_SECRET_SIZE);
    buffer_init(&keys, PROVIDER_KEYS_SIZE);
    error = error != OK ? error : take_settings(call->body, call->name, &settings, call->why);
    error = error != OK ? error
                        : json_body_check_name(call->body, "the issuer", call->name, call->why);
    provider.settings = buffer_view(&settings);
    /* Rules for an issuer of tokens do not work for one of certificates, and vice versa. */
    if (error == OK && exists && is_authority(&old) != is_authority(&provider)) {
        error = fail(call->why, ERROR_INVALID, BYTES_FMT " is an issuer of %s: remove it first",
                     BYTES_ARG(call->name), is_authority(&old) ? "certificates" : "tokens");
    }
    /* A new address must not get the old secret, nor be trusted with the old keys. */
    moves = error == OK && exists && is_moved(&old, &provider);
    error = error != OK ? error : take_keys(call->body, &keys, call->why);
    error = error != OK ? error : take_secrets(call, exists && !moves ? &old : NULL, &secret);
    if (error == OK) {
        provider.secret = buffer_view(&secret);
        provider.keys = moves && keys.size == 0 ? BYTES_LITERAL("{\"keys\":[]}")
                                                : buffer_view(&keys);
        command_provider_put(call->command, call->id, call->actor, &provider);
    }
    buffer_release(&settings);
    buffer_release(&secret);
    buffer_release(&keys);
    return error;
}

static void fetched_cb(struct keys_wait *wait)
{
    struct api_call *call = wait->data;
    struct exchange *exchange = call->exchange;
    struct identity_provider provider;
    struct catalog_txn txn;
    json_t *issuer = NULL;

    catalog_read(call->worker->catalog, &txn);
    if (catalog_provider(&txn, call->name, &provider) == OK) {
        issuer = issuer_json(&txn, call->worker, &provider);
    }
    catalog_read_end(&txn);
    if (issuer != NULL) {
        exchange_answer_json(exchange, 200, issuer);
    } else {
        exchange_fail(exchange, ERROR_CONFLICT,
                      &(struct reason){"the issuer was removed by another request just now"});
    }
    exchange_release(exchange);
}

/* The answer tells whether the issuer's keys could be fetched. */
static void fetch_and_answer(struct api_call *call)
{
    struct keys_wait *wait = call->state;
    char name[PROVIDER_NAME_MAX + 1];

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(call->name));
    provider_worked(access_provider_failures(call->worker->access), name);
    wait->data = call;
    exchange_hold(call->exchange);
    if (!keys_fetch(call->worker, call->name, wait, fetched_cb)) {
        fetched_cb(wait);
    }
}

/* --- DELETE ----------------------------------------------------------------------------------- */

static enum error issuer_delete(struct api_call *call)
{
    command_provider_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

const struct setting_handler issuer_handler = {&form_kinds[KIND_ISSUER], issuers_export, issuer_put,
                                               issuer_delete};

const struct route routes_issuers[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/issuers", ACCESS_AUDIT, .view = issuers_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/issuers/{issuer}", ACCESS_ADMIN, .check = subject_check_name,
              .body = API_BODY_JSON, .state_size = sizeof(struct keys_wait),
              .setting = &issuer_handler, .change = issuer_put, .waits_for_all = true,
              .then = fetch_and_answer),
    API_ROUTE(HTTP_DELETE_, "/api/v1/issuers/{issuer}", ACCESS_ADMIN, .change = issuer_delete,
              .waits_for_all = true),
    {},
};
