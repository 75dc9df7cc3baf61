/* /token: exchanges a login for a token (node/access/token.h) with the requested access that is
 * currently allowed.
 *
 *   GET     with a password or a key, like all routes. Without a login, the token is for listing
 *           public repositories, and pulling from them.
 *   POST    like OAuth2: a form with grant_type=password, or refresh_token
 *
 * Clients can request a refresh token, too (node/access/refresh_token.h), once every node accepts
 * them. */

#include "node/access/token.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/credentials.h"
#include "node/access/refresh_token.h"
#include "node/api/access/access.h"
#include "node/api/form.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/caller.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/login.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

constexpr int SCOPES_MAX = 64;
constexpr unsigned FORM_MAX = 16 * 1024;

/* The form of a POST; contains a password. */
struct token_form {
    struct buffer form;
};

static void form_free(void *data)
{
    struct token_form *form = data;

    memory_wipe(form->form.data, form->form.size);
    buffer_release(&form->form);
    free(form);
}

/* --- scopes ----------------------------------------------------------------------------------- */

static bool is_anonymous(struct exchange *exchange)
{
    return bytes_equal_string(exchange_actor(exchange), "anonymous");
}

/* A scope only limits its token, and each request is checked again. So the upstream of a remote is
 * not asked here, and the token does not tell what it would answer. */
static bool may_get(struct exchange *exchange, unsigned actions, struct bytes repository)
{
    return exchange_may(exchange, actions, repository) ||
           ((actions & ACTION_PULL) != 0 && exchange_depends_on_upstream(exchange, repository));
}

static bool may_cb(void *data, unsigned action, struct bytes repository)
{
    return (action == ACTION_PULL || !is_anonymous(data)) && may_get(data, action, repository);
}

/* The i-th value of a field, from the form or the query. False: no such value. */
static bool take_value(struct exchange *exchange, const char *key, size_t i, struct buffer *out)
{
    const struct token_form *form = exchange_data(exchange);
    struct bytes value;

    buffer_clear(out);
    if (form != NULL) {
        return form_value(buffer_view(&form->form), key, i, out);
    }
    if (!exchange_query(exchange, key, i, &value)) {
        return false;
    }
    buffer_append(out, value);
    return buffer_status(out) == OK;
}

/* "repository:hub/nginx:pull", split around the name. */
struct scope {
    struct exchange *exchange;
    json_t *access;
    struct bytes before, name, behind;
};

static bool may_not_cb(void *, unsigned action, struct bytes repository)
{
    (void)action;
    (void)repository;
    return false;
}

/* Clients can read their tokens: one without any right there only gets back its own word. */
static void add_name(void *data, struct bytes name)
{
    const struct scope *scope = data;
    bool is_known = may_get(scope->exchange, ACTION_PULL | ACTIONS_UPLOAD | ACTION_DELETE, name);
    struct buffer whole;

    buffer_init(&whole, FORM_MAX + NAME_MAX_SIZE);
    buffer_append(&whole, scope->before);
    buffer_append(&whole, is_known ? name : scope->name);
    buffer_append(&whole, scope->behind);
    token_grant(scope->access, buffer_view(&whole), is_known ? may_cb : may_not_cb,
                scope->exchange);
    buffer_release(&whole);
}

/* Replace the name by the one that later requests will use, or by several if that is not known
 * yet. */
static void add_scope(struct exchange *exchange, json_t *access, struct bytes text)
{
    ptrdiff_t start = bytes_find(text, ':') + 1;
    struct bytes rest = bytes_slice(text, (size_t)start, text.size);
    ptrdiff_t end = bytes_find(rest, ':');
    struct scope scope = {
        .exchange = exchange, .access = access, .before = bytes_slice(text, 0, (size_t)start)};
    struct catalog_txn txn;

    if (start == 0 || end < 0) {
        return;
    }
    if (bytes_equal_string(scope.before, "registry:")) {
        token_grant(access, text, may_cb, exchange);
        return;
    }
    scope.name = bytes_slice(rest, 0, (size_t)end);
    scope.behind = bytes_slice(rest, (size_t)end, rest.size);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    name_resolve_each(&txn, scope.name, add_name, &scope);
    catalog_read_end(&txn);
}

static void add_scopes(struct exchange *exchange, json_t *access, struct bytes scopes)
{
    while (scopes.size > 0 && json_array_size(access) < SCOPES_MAX) {
        ptrdiff_t space = bytes_find(scopes, ' ');
        size_t size = space < 0 ? scopes.size : (size_t)space;

        add_scope(exchange, access, bytes_slice(scopes, 0, size));
        scopes = bytes_slice(scopes, space < 0 ? size : size + 1, scopes.size);
    }
}

/* Each field may contain several scopes, separated by spaces. */
static json_t *access_of(struct exchange *exchange)
{
    json_t *access = json_array();
    struct buffer scopes;

    CHECK(access != NULL);
    buffer_init(&scopes, FORM_MAX);
    for (size_t i = 0; i < SCOPES_MAX && take_value(exchange, "scope", i, &scopes); i++) {
        add_scopes(exchange, access, buffer_view(&scopes));
    }
    buffer_release(&scopes);
    return access;
}

/* May a client without a login have a token with this access? It must include a public repository.
 * While there are any, a token that names no repository is for /v2/ itself and the lists. */
static bool is_for_visitors(struct exchange *exchange, const json_t *access)
{
    bool names_repository = false;
    json_t *entry;
    size_t i;

    json_array_foreach(access, i, entry)
    {
        if (strcmp(json_member_string(entry, "type"), "repository") == 0) {
            if (json_array_size(json_object_get(entry, "actions")) > 0) {
                return true;
            }
            names_repository = true;
        }
    }
    return !names_repository && anonymous_has_grants(exchange);
}

/* --- the answer ------------------------------------------------------------------------------- */

/* Unless token_login is on, `docker login` gets no refresh token. Docker would store it in place of
 * the password, which Basic challenges still need (node/http/challenge.c). */
static bool must_keep_password(struct exchange *exchange)
{
    struct bytes client;

    return !exchange_has_token_login(exchange) &&
           exchange_query(exchange, "client_id", 0, &client) &&
           bytes_equal_string(client, "docker");
}

static bool wants_refresh_token(struct exchange *exchange)
{
    struct buffer value;
    bool wants;

    buffer_init(&value, 64);
    wants = (take_value(exchange, "offline_token", 0, &value) &&
             bytes_equal_string(buffer_view(&value), "true")) ||
            (take_value(exchange, "access_type", 0, &value) &&
             bytes_equal_string(buffer_view(&value), "offline"));
    buffer_release(&value);
    return wants && !must_keep_password(exchange);
}

static void answer(struct exchange *exchange, struct bytes token, struct bytes refresh,
                   uint64_t now_ms)
{
    char issued[CLOCK_TEXT_MAX];
    json_t *body;

    clock_format(now_ms, issued);
    body = json_pack("{s:s%, s:s%, s:i, s:s}", "token", (const char *)token.data, token.size,
                     "access_token", (const char *)token.data, token.size, "expires_in",
                     TOKEN_LIFE_S, "issued_at", issued);
    if (refresh.size > 0) {
        json_object_set_new(body, "refresh_token",
                            json_stringn((const char *)refresh.data, refresh.size));
    }
    exchange_set_header(exchange, "Cache-Control", "no-store");
    exchange_answer_json(exchange, 200, body);
}

/* The user who logged in, unless the password may have changed since the check. */
static bool find_user(struct exchange *exchange, struct catalog_txn *txn, struct user_record *out)
{
    uint64_t revision = exchange_login_revision(exchange);

    return catalog_user(txn, exchange_actor(exchange), out) == OK &&
           (revision == 0 || revision == out->revision);
}

/* Write both tokens for the client, signed with the newest key of any node. */
static enum error write_tokens(struct exchange *exchange, struct catalog_txn *txn, json_t *access,
                               uint64_t now_ms, struct buffer *token, struct buffer *refresh)
{
    struct user_record user = {.name = BYTES_LITERAL("anonymous")};
    /* The keys of jobs are not in the catalog; they end with the user's revision. */
    struct bytes login_key = exchange_job(exchange) == NULL ? exchange_login_key(exchange)
                                                            : BYTES_NONE;
    struct token_key key;

    if (!is_anonymous(exchange) && !find_user(exchange, txn, &user)) {
        return ERROR_UNAVAILABLE;
    }
    if (catalog_token_key(txn, 0, &key) != OK) {
        return ERROR_UNAVAILABLE;
    }
    /* Robots get no refresh tokens, because their keys expire. */
    if (user.revision != 0 && exchange_login_key(exchange).size == 0 &&
        exchange_job(exchange) == NULL && wants_refresh_token(exchange)) {
        (void)refresh_token_write(txn, &user, refresh);
    }
    return token_write(&key, user.name, user.revision, login_key, access, exchange_job(exchange),
                       now_ms / 1000, token);
}

static void answer_token(struct exchange *exchange)
{
    uint64_t now_ms = agreed_time_ms(exchange_worker(exchange));
    json_t *access = access_of(exchange);
    struct buffer token, refresh;
    struct catalog_txn txn;
    enum error error;

    buffer_init(&token, 2 * TOKEN_MAX);
    buffer_init(&refresh, REFRESH_TOKEN_MAX);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = write_tokens(exchange, &txn, access, now_ms, &token, &refresh);
    catalog_read_end(&txn);
    json_decref(access);
    if (error == OK) {
        answer(exchange, buffer_view(&token), buffer_view(&refresh), now_ms);
    } else if (error == ERROR_TOO_LARGE) {
        exchange_fail_as(exchange, 400, "DENIED", NULL,
                         "a token for this many repositories does not fit in a header: request "
                         "fewer scopes at a time");
    } else {
        exchange_fail(exchange, error,
                      &(struct reason){"the user or the key changed just now; try again"});
    }
    buffer_release(&refresh);
    buffer_release(&token);
}

static void give_in_view(struct exchange *exchange)
{
    if (is_anonymous(exchange)) {
        json_t *access = access_of(exchange);
        bool is_public = is_for_visitors(exchange, access);

        json_decref(access);
        /* An anonymous client gets 401 if all repositories in its token request are private. */
        if (!is_public) {
            exchange_fail(exchange, ERROR_UNAUTHORIZED, &(struct reason){"log in to get a token"});
            return;
        }
    }
    cluster_token_key_ensure(exchange, answer_token);
}

/* A token with old names would be refused by other nodes. Without a quorum it is still needed, for
 * reads by digest. */
static void give_token(struct exchange *exchange)
{
    struct buffer scope;
    bool has_scope;

    buffer_init(&scope, FORM_MAX);
    has_scope = take_value(exchange, "scope", 0, &scope);
    buffer_release(&scope);
    exchange_wait_for_view(exchange, 0, has_scope ? FRESH_IF_POSSIBLE : FRESH_LOCAL, give_in_view);
}

/* --- GET and POST ----------------------------------------------------------------------------- */

static void token_get(struct exchange *exchange)
{
    exchange_recognise(exchange, give_token);
}

/* Is the form's refresh token valid, as far as this node knows? */
static bool refresh_token_counts(struct exchange *exchange)
{
    struct user_record user;
    struct catalog_txn txn;
    struct buffer token;
    bool counts;

    buffer_init(&token, REFRESH_TOKEN_MAX);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    counts = take_value(exchange, "refresh_token", 0, &token) &&
             refresh_token_read(&txn, buffer_view(&token), &user) == OK;
    catalog_read_end(&txn);
    if (counts) {
        exchange_log_in_as(exchange, user.name, user.revision);
    }
    buffer_release(&token);
    return counts;
}

/* Another node may just have issued it. */
static void refresh_again(struct exchange *exchange)
{
    if (refresh_token_counts(exchange)) {
        give_token(exchange);
    } else {
        exchange_fail(exchange, ERROR_UNAUTHORIZED,
                      &(struct reason){"this login is no longer valid: log in again"});
    }
}

static void log_in_by_form(struct exchange *exchange)
{
    struct buffer user, password;

    buffer_init(&user, FORM_MAX);
    buffer_init(&password, CREDENTIALS_TOKEN_MAX);
    (void)take_value(exchange, "username", 0, &user);
    (void)take_value(exchange, "password", 0, &password);
    exchange_log_in_with(exchange, buffer_view(&user), buffer_view(&password), give_token);
    memory_wipe(password.data, password.size);
    buffer_release(&password);
    buffer_release(&user);
}

static void post_body(struct exchange *exchange, struct bytes body)
{
    struct token_form *form = memory_zero(sizeof *form);
    bool is_password, is_refresh;
    struct buffer type;

    buffer_init(&form->form, API_BODY_MAX);
    buffer_append(&form->form, body);
    exchange_set_data(exchange, form, form_free);
    buffer_init(&type, 64);
    (void)take_value(exchange, "grant_type", 0, &type);
    is_password = bytes_equal_string(buffer_view(&type), "password");
    is_refresh = bytes_equal_string(buffer_view(&type), "refresh_token");
    buffer_release(&type);
    if (is_password) {
        log_in_by_form(exchange);
    } else if (is_refresh && refresh_token_counts(exchange)) {
        give_token(exchange);
    } else if (is_refresh) {
        exchange_catch_up(exchange, refresh_again);
    } else {
        exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL,
                         "grant_type must be password or refresh_token, sent as form data");
    }
}

static void token_post(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, post_body);
}

const struct route routes_token[] = {
    ROUTE(HTTP_GET_, "/token", ACCESS_PUBLIC, token_get),
    ROUTE(HTTP_POST_, "/token", ACCESS_PUBLIC, token_post),
    {},
};
