/* Sign-on in a browser: the code flow of OpenID Connect with PKCE (RFC 7636).
 *
 *   start -> the issuer's page -> callback -> / with a session, or /#refused without one
 *                                          -> http://127.0.0.1:PORT/ of `caisson login` with a code
 *
 * A sealed cookie has the state for the callback, which may therefore reach any node. */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/random.h"
#include "base/sha256.h"
#include "node/access/issuers/refusal.h"
#include "node/access/robot_key.h"
#include "node/access/session.h"
#include "node/api/access/access.h"
#include "node/api/access/sealed_note.h"
#include "node/api/access/sign_on.h"
#include "node/api/access/sign_on_failure.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/http/cookie.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/login.h"
#include "node/http/proxied.h"
#include "node/http/record.h"
#include "node/http/response.h"
#include "node/http/session.h"
#include "store/catalog/access/providers.h"

#include <stdio.h>
#include <stdlib.h>

#define COOKIE "caisson-sign-on"
constexpr uint64_t COOKIE_MS = 10 * 60 * 1000;
constexpr uint64_t CODE_MS = 2 * 60 * 1000;
#define FOR_COOKIE "sign-on"
#define FOR_CODE   "sign-on code"
constexpr int RANDOM_SIZE = 32;
constexpr int RANDOM_TEXT = 2 * RANDOM_SIZE + 1;
constexpr int ADDRESS_MAX = 4096;

/* SHA-256 as base64url without padding, as PKCE requires. */
static void challenge_of(struct bytes verifier, struct buffer *out)
{
    uint8_t hash[SHA256_SIZE];

    sha256_of(&verifier, 1, hash);
    base64_encode_url(bytes_of(hash, sizeof hash), out);
}

static char *query_text(struct exchange *exchange, const char *key)
{
    struct bytes value;

    return exchange_query(exchange, key, 0, &value) ? bytes_to_string(value) : memory_string("");
}

static void answer_redirect(struct exchange *exchange, const char *address)
{
    exchange_set_header(exchange, "Cache-Control", "no-store");
    exchange_set_header(exchange, "Location", "%s", address);
    exchange_answer(exchange, 302, NULL, BYTES_NONE);
}

/* Send the browser to `caisson login`, with a code or an error. */
static void answer_program(struct exchange *exchange, const json_t *note, const char *key,
                           struct bytes value)
{
    struct buffer address;

    buffer_init(&address, 4 * ADDRESS_MAX);
    buffer_print(&address, "http://127.0.0.1:%d/?%s=", (int)json_member_int(note, "port", 0), key);
    escape_form(&address, value);
    buffer_append_string(&address, "&state=");
    escape_form(&address, json_member_bytes(note, "program"));
    answer_redirect(exchange, buffer_string(&address));
    buffer_release(&address);
}

/* A program that waits learns the reason, and shows it to the browser. note may be NULL. */
static void answer_failure(struct exchange *exchange, const json_t *note, enum error error,
                           const struct reason *why)
{
    const char *text = why != NULL && why->text[0] != '\0' ? why->text : error_text(error);

    if (json_is_true(json_object_get(note, "takes_errors"))) {
        exchange_record_why(exchange, text);
        answer_program(exchange, note, "error", bytes_of_string(text));
    } else {
        sign_on_answer_failure(exchange, error, why);
    }
}

static void failed(struct sign_on *login, enum error error, const struct reason *why)
{
    answer_failure(login->exchange, login->note, error, why);
}

static const struct sign_on_flow flow = {.failed = failed};

/* --- start ------------------------------------------------------------------------------------ */

/* The callback URL of this registry, with the host that the browser uses. */
static void write_callback(struct exchange *exchange, char address[ADDRESS_MAX])
{
    snprintf(address, ADDRESS_MAX, "%s://%.*s%s/api/v1/access/callback",
             proxied_is_tls(exchange) ? "https" : "http",
             BYTES_ARG(bytes_slice(exchange_header(exchange, "Host"), 0, 300)),
             proxied_prefix(exchange));
}

static void redirect(struct sign_on *login, const char *address)
{
    answer_redirect(login->exchange, address);
    sign_on_end(login);
}

static void add_random(json_t *note, const char *member)
{
    char text[RANDOM_TEXT];

    random_hex(text, RANDOM_SIZE);
    json_object_set_new(note, member, json_string(text));
    memory_wipe(text, sizeof text);
}

static const char *note_text(const struct sign_on *login, const char *member)
{
    const char *text = json_member_string(login->note, member);

    return text != NULL ? text : "";
}

enum error sign_on_page(struct sign_on *login, struct buffer *address, struct reason *why)
{
    struct issuer_client *client = &login->client;
    const char *page = json_member_string(client->discovery, "authorization_endpoint");

    buffer_init(address, 3 * ADDRESS_MAX);
    if (page == NULL) {
        return fail(
            why, ERROR_UNSUPPORTED,
            "the issuer %s has no authorization_endpoint, so it does not support browser logins",
            client->name);
    }
    issuer_client_field(client, "response_type", "code");
    issuer_client_field(client, "client_id", client->id);
    issuer_client_field(client, "redirect_uri", note_text(login, "callback"));
    sign_on_scope(login);
    issuer_client_field(client, "state", note_text(login, "state"));
    issuer_client_field(client, "nonce", note_text(login, "nonce"));
    sign_on_challenge(login);
    buffer_print(address, "%s%c%s", page, strchr(page, '?') != NULL ? '&' : '?',
                 buffer_string(&client->form));
    buffer_clear(&client->form);
    return buffer_status(address) == OK && control_find(buffer_view(address)).size == 0
               ? OK
               : fail(why, ERROR_INVALID, "the authorization_endpoint of %s is not a valid URL",
                      client->name);
}

void sign_on_challenge(struct sign_on *login)
{
    struct buffer challenge;

    buffer_init(&challenge, 128);
    challenge_of(bytes_of_string(note_text(login, "verifier")), &challenge);
    issuer_client_field(&login->client, "code_challenge", buffer_string(&challenge));
    issuer_client_field(&login->client, "code_challenge_method", "S256");
    buffer_release(&challenge);
}

void sign_on_make_secrets(json_t *note)
{
    add_random(note, "state");
    add_random(note, "nonce");
    add_random(note, "verifier");
}

static void send_to_issuer(struct sign_on *login)
{
    struct buffer address, cookie;
    struct reason why = {""};
    enum error error = sign_on_page(login, &address, &why);

    json_object_set_new(login->note, "omitted", json_integer(login->omitted));
    buffer_init(&cookie, ADDRESS_MAX);
    if (error == OK) {
        error = sealed_note_write(exchange_worker(login->exchange), FOR_COOKIE, login->note,
                                  COOKIE_MS, &cookie);
    }
    if (error == OK && buffer_status(&cookie) == OK) {
        cookie_set(login->exchange, COOKIE, buffer_view(&cookie), false, COOKIE_MS / 1000);
        redirect(login, buffer_string(&address));
    } else {
        sign_on_fail(login, error != OK ? error : ERROR_TOO_LARGE, &why);
    }
    buffer_release(&cookie);
    buffer_release(&address);
}

/* Read the parameters of `caisson login`: its port on the person's machine, and its own PKCE
 * challenge. */
static enum error take_program(struct exchange *exchange, json_t *note, struct reason *why)
{
    struct bytes port, challenge, state, errors;
    uint64_t number;

    if (!exchange_query(exchange, "port", 0, &port)) {
        return OK;
    }
    if (bytes_to_uint(port, &number) != OK || number == 0 || number > 65535 ||
        !exchange_query(exchange, "challenge", 0, &challenge) || challenge.size != 43 ||
        !exchange_query(exchange, "state", 0, &state) || state.size == 0 || state.size > 128) {
        return fail(why, ERROR_INVALID, "port= also requires challenge= (S256) and state=");
    }
    json_object_set_new(note, "port", json_integer((json_int_t)number));
    json_object_set_new(note, "challenge",
                        json_stringn((const char *)challenge.data, challenge.size));
    json_object_set_new(note, "program", json_stringn((const char *)state.data, state.size));
    json_object_set_new(note, "takes_errors",
                        json_boolean(exchange_query(exchange, "errors", 0, &errors)));
    return OK;
}

static void start(struct exchange *exchange)
{
    json_t *note = json_object();
    char callback[ADDRESS_MAX];
    struct reason why = {""};
    struct bytes provider;
    enum error error = take_program(exchange, note, &why);

    if (error == OK) {
        error = sign_on_check_line(exchange, &why);
    }
    if (error == OK && !exchange_query(exchange, "source", 0, &provider)) {
        error = fail(&why, ERROR_INVALID, "source= must specify the issuer to log in at");
    }
    if (error != OK) {
        answer_failure(exchange, note, error, &why);
        json_decref(note);
        return;
    }
    write_callback(exchange, callback);
    json_object_set_new(note, "source", json_stringn((const char *)provider.data, provider.size));
    json_object_set_new(note, "callback", json_string(callback));
    sign_on_make_secrets(note);
    sign_on_start(exchange, &flow, provider, note, send_to_issuer);
}

static void get_start(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, start);
}

/* --- callback --------------------------------------------------------------------------------- */

/* Redirect to `caisson login` with a code for one key. The code contains the key's text, so that it
 * cannot give a second one. */
static void send_to_program(struct sign_on *login)
{
    json_t *note = json_object();
    char key[ROBOT_KEY_TEXT + 1];
    struct buffer code;
    enum error error;

    robot_key_make(key);
    json_object_set_new(note, "user", json_string(login->user));
    json_object_set_new(note, "key", json_string(key));
    json_object_set(note, "challenge", json_object_get(login->note, "challenge"));
    memory_wipe(key, sizeof key);
    buffer_init(&code, ADDRESS_MAX);
    error = sealed_note_write(exchange_worker(login->exchange), FOR_CODE, note, CODE_MS, &code);
    json_decref(note);
    if (error == OK) {
        answer_program(login->exchange, login->note, "code", buffer_view(&code));
        sign_on_end(login);
    } else {
        sign_on_fail(login, error, NULL);
    }
    buffer_release(&code);
}

static void finish(struct sign_on *login)
{
    struct session_login session;

    cookie_set(login->exchange, COOKIE, BYTES_NONE, false, 0);
    if (json_object_get(login->note, "port") != NULL) {
        send_to_program(login);
    } else if (session_start(login->exchange, bytes_of_string(login->user), LOGIN_BY_SIGN_ON,
                             &session)) {
        redirect(login, "/");
    } else {
        sign_on_end(login);
    }
}

static void tokens_cb(struct issuer_client *client, enum error error)
{
    struct sign_on *login = client->data;

    if (error == OK) {
        sign_on_accept(login, client->body, note_text(login, "nonce"), finish);
    } else if (sign_on_redeems_for_less(login)) {
        send_to_issuer(login);
    } else {
        sign_on_pass_on(login, ERROR_INVALID);
    }
}

/* RFC 9207: protects against a code from another issuer that the browser was led to. */
static bool is_from_issuer(const struct sign_on *login)
{
    const json_t *sends =
        json_object_get(login->client.discovery, "authorization_response_iss_parameter_supported");
    struct bytes iss;

    return exchange_query(login->exchange, "iss", 0, &iss)
               ? bytes_equal_string(iss, login->client.issuer.url)
               : !json_is_true(sends);
}

void sign_on_redeem(struct sign_on *login, const char *code, issuer_client_cb cb)
{
    issuer_client_field(&login->client, "grant_type", "authorization_code");
    issuer_client_grant(&login->client, "code", code);
    issuer_client_field(&login->client, "redirect_uri", note_text(login, "callback"));
    issuer_client_field(&login->client, "code_verifier", note_text(login, "verifier"));
    issuer_client_post(&login->client, "token_endpoint", cb);
}

/* The issuer sent the browser back with an error. Anybody can make one up, so it counts as that of
 * one person. */
static void pass_on_error(struct sign_on *login, struct bytes code)
{
    char *description = query_text(login->exchange, "error_description");
    struct reason words;

    refusal_quote(code, bytes_of_string(description), &words);
    free(description);
    sign_on_refuse(login, FAILURE_PERSON, ERROR_DENIED,
                   "the issuer %s did not log you in (%s). If you did not cancel it, tell an "
                   "administrator",
                   login->client.name, words.text);
}

static void take_answer(struct sign_on *login)
{
    char *code = query_text(login->exchange, "code");
    struct bytes wrong;
    bool is_refused = exchange_query(login->exchange, "error", 0, &wrong);

    if (is_refused && sign_on_asks_for_less(login, wrong)) {
        send_to_issuer(login);
    } else if (is_refused) {
        pass_on_error(login, wrong);
    } else if (code[0] == '\0') {
        sign_on_fail(login, ERROR_INVALID, &(struct reason){"the issuer's response has no code"});
    } else if (!is_from_issuer(login)) {
        sign_on_fail(login, ERROR_INVALID,
                     &(struct reason){"this response is from another issuer: log in again"});
    } else {
        sign_on_redeem(login, code, tokens_cb);
    }
    free(code);
}

static void get_callback(struct exchange *exchange)
{
    struct reason why = {"this login took too long, or began in another browser: log in again"};
    struct bytes cookie, state;
    json_t *note = NULL;
    enum error error = ERROR_INVALID;

    if (cookie_read(exchange, COOKIE, &cookie)) {
        error = sealed_note_read(exchange_worker(exchange), FOR_COOKIE, cookie, &note);
    }
    if (error == OK && (!exchange_query(exchange, "state", 0, &state) ||
                        !password_equal(state, json_member_bytes(note, "state")))) {
        error = fail(&why, ERROR_INVALID, "this response belongs to another login: log in again");
    }
    if (error != OK) {
        json_decref(note);
        sign_on_answer_failure(exchange, error, &why);
    } else {
        sign_on_start(exchange, &flow, json_member_bytes(note, "source"), note, take_answer);
    }
}

/* --- the code of `caisson login` -------------------------------------------------------------- */

static void post_code_body(struct exchange *exchange, struct bytes bytes)
{
    static const char *const texts[] = {"code", "verifier", "name", "expires", NULL};
    static const char *const others[] = {"limits", NULL};
    struct reason why = {""};
    json_t *body = NULL, *note = NULL;
    struct buffer challenge;
    enum error error = json_parse(bytes, API_BODY_MAX, &body, &why);

    buffer_init(&challenge, 128);
    if (error == OK) {
        error = json_body_check_texts(body, "the login", texts, others, &why);
        error = error != OK ? error : keys_check_limits(body, &why);
    }
    if (error == OK) {
        reason_set(&why, "this code is not valid or has expired: log in again");
        error = sealed_note_read(exchange_worker(exchange), FOR_CODE,
                                 json_member_bytes(body, "code"), &note);
    }
    if (error == OK) {
        challenge_of(json_member_bytes(body, "verifier"), &challenge);
        error = password_equal(buffer_view(&challenge), json_member_bytes(note, "challenge"))
                    ? OK
                    : ERROR_INVALID;
    }
    if (error == OK) {
        (void)json_object_del(body, "code");
        (void)json_object_del(body, "verifier");
        exchange_log_in_as(exchange, json_member_bytes(note, "user"), 0);
        keys_answer_new(exchange, body, json_member_string(note, "key"));
    } else {
        exchange_fail(exchange, error, &why);
        json_decref(body);
    }
    buffer_release(&challenge);
    json_decref(note);
}

static void post_code(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, post_code_body);
}

/* --- identity providers ----------------------------------------------------------------------- */

static enum error providers_view(struct api_call *call)
{
    struct identity_provider provider;
    json_t *list = json_array();

    PROVIDER_FOR_EACH (provider, call->txn) {
        if (issuer_is_for_people(&provider)) {
            json_array_append_new(list, json_pack("{s:o}", "name", json_of_text(provider.name)));
        }
    }
    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = json_pack("{s:o, s:o, s:b}", "sources", list, "refused",
                             sign_on_take_failure(call->exchange), "can_log_in",
                             cookie_is_safe(call->exchange));
    return OK;
}

const struct route routes_sign_on[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/access/sources", ACCESS_PUBLIC, .view = providers_view,
              .is_local = true),
    ROUTE(HTTP_GET_, "/api/v1/access/start", ACCESS_PUBLIC, get_start),
    ROUTE(HTTP_GET_, "/api/v1/access/callback", ACCESS_PUBLIC, get_callback),
    ROUTE(HTTP_POST_, "/api/v1/access/code", ACCESS_PUBLIC, post_code),
    {},
};
