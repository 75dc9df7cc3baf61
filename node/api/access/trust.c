#include "node/api/access/trust.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/access/bindings.h"
#include "node/access/issuers/certificates.h"
#include "node/access/issuers/check.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/jwt.h"
#include "node/access/issuers/rules.h"
#include "node/api/access/subjects.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

constexpr uint64_t LIFE_DEFAULT_MS = 3600 * 1000;

/* --- GET -------------------------------------------------------------------------------------- */

/* In the largest unit that expresses the time exactly, at most minutes. */
static json_t *life_json(uint64_t ms)
{
    if (ms % 60000 == 0) {
        return json_sprintf("%llum", (unsigned long long)ms / 60000);
    }
    return ms % 1000 == 0 ? json_sprintf("%llus", (unsigned long long)ms / 1000)
                          : json_sprintf("%llums", (unsigned long long)ms);
}

static json_t *trust_rules_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct trust_rule rule;

    TRUST_RULE_FOR_EACH (rule, txn) {
        json_t *object, *claims = NULL;
        struct user_record user;

        if (catalog_user(txn, rule.name, &user) != OK ||
            json_parse(rule.claims, TRUST_CLAIMS_SIZE, &claims, NULL) != OK) {
            continue;
        }
        object = json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", json_of_text(rule.name), "issuer",
                           json_of_text(rule.issuer), "claims", claims, "bindings",
                           grants_json(user.bindings, 0), "expires", life_json(rule.life_ms));
        subject_show_deny(object, user.bindings);
        if (user.person.size > 0) {
            json_object_set_new(object, "person", json_of_text(user.person));
        }
        if (rule.person_claim.size > 0) {
            json_object_set_new(object, "person_claim", json_of_text(rule.person_claim));
        }
        json_array_append_new(list, object);
    }
    return list;
}

static enum error trust_view(struct api_call *call)
{
    call->answer = json_pack("{s:o}", "rules", trust_rules_export(call->txn));
    return OK;
}

/* --- PUT, DELETE ------------------------------------------------------------------------------ */

/* "**" is how a file says that a claim is no longer required. For ref, it is a pattern like any
 * other. The caller owns the result. */
static json_t *required_claims(const json_t *body)
{
    json_t *claims = json_copy(json_object_get(body, "claims")), *value;
    const char *name;
    void *next;

    json_object_foreach_safe(claims, next, name, value)
    {
        if (strcmp(name, "ref") != 0 && bytes_equal_string(json_bytes(value), "**")) {
            json_object_del(claims, name);
        }
    }
    return claims;
}

static enum error check_claims(struct api_call *call, struct bytes name, const json_t *claims)
{
    struct identity_provider provider;
    struct buffer authorities;
    struct issuer issuer;
    enum error error;

    if (catalog_provider(call->txn, name, &provider) != OK &&
        api_in_same_files(call, "issuers", name) != NULL) {
        return OK; /* The issuer's possible claims are not known yet. */
    }
    if (catalog_provider(call->txn, name, &provider) != OK || provider.kind != PROVIDER_ISSUER) {
        return fail(call->why, ERROR_INVALID, "there is no issuer '" BYTES_FMT "'",
                    BYTES_ARG(bytes_slice(name, 0, PROVIDER_NAME_MAX)));
    }
    if (issuer_open(&provider, &issuer)) {
        error = rule_claims_check(claims, issuer.preset, call->why);
        issuer_release(&issuer);
    } else {
        error = certificate_issuer_open(&provider, &authorities)
                    ? certificate_claims_check(claims, call->why)
                    : fail(call->why, ERROR_INVALID, "the issuer's settings cannot be read");
        buffer_release(&authorities);
    }
    return error;
}

static enum error check_texts(const json_t *claims, const char *place, struct reason *why)
{
    bool is_good = json_is_object(claims);
    const char *name;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)claims, name, value)
    {
        is_good = is_good && json_is_string(value);
    }
    return is_good
               ? OK
               : fail(why, ERROR_INVALID,
                      "%s: claims must map names to strings, such as {\"repository_id\": \"1234\"}",
                      place);
}

static enum error take_rule(const json_t *body, struct trust_rule *rule, struct user_record *user,
                            struct reason *why)
{
    static const char place[] = "the trust rule";
    enum error error = setting_check_members(KIND_TRUST, body, place, why);

    error = error != OK ? error : check_texts(json_object_get(body, "claims"), place, why);
    error = error != OK ? error : json_body_check_name(body, place, rule->name, why);
    error = error != OK ? error : document_text(body, place, "issuer", &rule->issuer, why);
    error = error != OK ? error : document_text(body, place, "person", &user->person, why);
    error = error != OK ? error
                        : document_text(body, place, "person_claim", &rule->person_claim, why);
    if (error == OK) {
        error = document_duration(body, place, "expires", &rule->life_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK && (rule->life_ms < 60000 || rule->life_ms > TRUST_LIFE_MAX)) {
        error =
            fail(why, ERROR_INVALID, "%s: the lifetime of its keys must be from 1m to 6h", place);
    }
    return error;
}

static enum error trust_put(struct api_call *call)
{
    struct trust_rule rule = {.name = call->name, .life_ms = LIFE_DEFAULT_MS};
    json_t *claims = required_claims(call->body);
    struct user_record user = {.name = rule.name};
    struct buffer bindings, text;
    enum error error = account_name_check_in(call->txn, TABLE_USERS, rule.name, call->why);

    buffer_init(&bindings, GRANTS_SIZE_MAX);
    buffer_init(&text, TRUST_CLAIMS_SIZE);
    error = error != OK ? error : take_rule(call->body, &rule, &user, call->why);
    error = error != OK ? error : subject_replace_grants(call, &bindings);
    error = error != OK ? error : check_claims(call, rule.issuer, claims);
    if (error == OK) {
        json_write(&text, claims);
        error = buffer_status(&text) == OK
                    ? OK
                    : fail(call->why, ERROR_INVALID, "the claims have more than %u bytes",
                           TRUST_CLAIMS_SIZE);
    }
    if (error == OK) {
        rule.claims = buffer_view(&text);
        user.bindings = buffer_view(&bindings);
        command_trust_put(call->command, call->id, call->actor, &rule, &user);
    }
    json_decref(claims);
    buffer_release(&bindings);
    buffer_release(&text);
    return error;
}

static enum error trust_delete(struct api_call *call)
{
    command_trust_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

/* --- POST: a token or a certificate is tried -------------------------------------------------- */

struct trial {
    struct exchange *exchange;
    struct issuer_check check;
    struct buffer token;
};

static void trial_free(void *data)
{
    struct trial *trial = data;

    json_decref(trial->check.claims);
    memory_wipe(trial->token.data, trial->token.size);
    buffer_release(&trial->token);
    free(trial);
}

/* Append whether each rule of the token's issuer matches. */
static void try_rules(struct catalog_txn *txn, const struct issuer_check *check, json_t *out)
{
    const struct issuer_preset *defaults = rule_defaults(txn, bytes_of_string(check->provider));
    struct trust_rule rule;

    TRUST_RULE_FOR_EACH (rule, txn) {
        struct reason why = {""};
        bool fits;

        if (bytes_equal_string(rule.issuer, check->provider)) {
            fits = rule_fits(&rule, defaults, check->claims, &why);
            json_array_append_new(out, json_pack("{s:o, s:b, s:o*}", "name",
                                                 json_of_text(rule.name), "fits", fits, "because",
                                                 fits ? NULL : json_string(why.text)));
        }
    }
}

static void answer_trial(const struct trial *trial, enum error error)
{
    const struct issuer_check *check = &trial->check;
    json_t *rules = json_array(), *body = json_pack("{s:o}", "rules", rules);
    struct reason why = check->why;
    struct trust_rule rule;
    struct catalog_txn txn;

    if (check->provider[0] != '\0') {
        json_object_set_new(body, "issuer", json_string(check->provider));
    }
    if (error == OK) {
        catalog_read(exchange_worker(trial->exchange)->catalog, &txn);
        try_rules(&txn, check, rules);
        error = rule_find(&txn, bytes_of_string(check->provider), check->claims, BYTES_NONE, &rule,
                          &why);
        if (error == OK) {
            json_object_set_new(body, "rule",
                                json_stringn((const char *)rule.name.data, rule.name.size));
        }
        catalog_read_end(&txn);
    }
    if (error != OK) {
        json_object_set_new(body, "problem", json_string(why.text));
    }
    exchange_answer_json(trial->exchange, 200, body);
}

static void tried_cb(struct issuer_check *check, enum error error)
{
    struct trial *trial = check->data;
    struct exchange *exchange = trial->exchange;

    answer_trial(trial, error);
    exchange_release(exchange);
}

static void try_certificate(struct trial *trial, struct bytes certificate)
{
    struct worker *worker = exchange_worker(trial->exchange);
    struct certificate_check check;
    struct catalog_txn txn;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = certificate_check(&txn, certificate, agreed_time_ms(worker), &check);
    catalog_read_end(&txn);
    trial->check.claims = check.claims; /* Ownership moves to trial. */
    trial->check.why = check.why;
    memcpy(trial->check.provider, check.issuer, sizeof check.issuer);
    answer_trial(trial, check.claims != NULL ? OK : error);
}

static void trial_body(struct exchange *exchange, struct bytes bytes)
{
    struct trial *trial = memory_zero(sizeof *trial);
    struct reason why = {""};
    static const char *const texts[] = {"token", "certificate", NULL};
    json_t *body = NULL;
    enum error error = json_parse(bytes, API_BODY_MAX, &body, &why);

    if (error == OK) {
        error = json_body_check_texts(body, "the test", texts, NULL, &why);
    }
    trial->exchange = exchange;
    buffer_init(&trial->token, JWT_MAX);
    exchange_set_data(exchange, trial, trial_free);
    buffer_append(&trial->token, json_member_bytes(body, "token"));
    if (error == OK && json_member_string(body, "certificate") != NULL) {
        try_certificate(trial, json_member_bytes(body, "certificate"));
        json_decref(body);
        return;
    }
    json_decref(body);
    if (error == OK && (trial->token.size == 0 || buffer_status(&trial->token) != OK)) {
        error = fail(&why, ERROR_INVALID,
                     "send {\"token\": ...} or {\"certificate\": ...} of at most %zu bytes",
                     JWT_MAX);
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    trial->check.data = trial;
    trial->check.token = buffer_view(&trial->token);
    exchange_hold(exchange);
    if (issuer_check_start(exchange_worker(exchange), &trial->check, &error, tried_cb)) {
        tried_cb(&trial->check, error);
    }
}

static void post_trial(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, trial_body);
}

const struct setting_handler trust_handler = {&form_kinds[KIND_TRUST], trust_rules_export,
                                              trust_put, trust_delete};

const struct route routes_trust[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/trust", ACCESS_AUDIT, .view = trust_view,
              .is_long = true),
    ROUTE(HTTP_POST_, "/api/v1/trust", ACCESS_ADMIN, post_trial),
    API_ROUTE(HTTP_PUT_, "/api/v1/trust/{rule}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &trust_handler, .change = trust_put, .reads_first = true,
              .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/trust/{rule}", ACCESS_ADMIN, .change = trust_delete,
              .waits_for_all = true),
    {},
};
