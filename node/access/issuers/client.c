#include "node/access/issuers/client.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/issuers/jwt.h"
#include "node/access/issuers/refusal.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t ANSWER_MAX = 4 *
                              JWT_MAX; /* Each of the tokens in an answer may have all groups. */
constexpr size_t FORM_MAX = 2 * JWT_MAX;
constexpr unsigned PASS_ON_MS =
    20000; /* After this, no further member is asked: a person may be waiting. */
#define ACCEPT "Accept: application/json"

/* --- life ------------------------------------------------------------------------------------- */

static void wipe_text(char *text)
{
    if (text != NULL) {
        memory_wipe(text, strlen(text));
        free(text);
    }
}

static void wipe_buffer(struct buffer *buffer)
{
    memory_wipe(buffer->data, buffer->size);
    buffer_release(buffer);
    buffer_init(buffer, FORM_MAX);
}

enum error issuer_client_open(struct issuer_client *client, struct worker *worker,
                              struct bytes name, bool is_device, struct reason *why)
{
    struct identity_provider provider;
    struct issuer_secrets secrets;
    struct catalog_txn txn;
    enum error error;

    *client =
        (struct issuer_client){.data = client->data, .worker = worker, .is_device = is_device};
    buffer_init(&client->form, FORM_MAX);
    buffer_init(&client->sent, FORM_MAX);
    catalog_read(worker->catalog, &txn);
    if (name.size == 0 || catalog_provider(&txn, name, &provider) != OK ||
        !issuer_is_for_people(&provider) || !issuer_open(&provider, &client->issuer)) {
        error = fail(why, ERROR_NOT_FOUND, "users cannot log in at '" BYTES_FMT "'",
                     BYTES_ARG(bytes_slice(name, 0, PROVIDER_NAME_MAX)));
    } else {
        bool is_second = is_device && client->issuer.device_client_id != NULL;

        error = issuer_secrets_open(&txn, provider.secret, &secrets);
        snprintf(client->name, sizeof client->name, BYTES_FMT, BYTES_ARG(name));
        client->id = is_second ? client->issuer.device_client_id : client->issuer.client_id;
        client->secret = bytes_to_string(is_second ? secrets.device : secrets.client);
        issuer_secrets_release(&secrets);
    }
    catalog_read_end(&txn);
    return error;
}

void issuer_client_release(struct issuer_client *client)
{
    issuer_release(&client->issuer);
    json_decref(client->discovery);
    json_decref(client->body);
    wipe_buffer(&client->form);
    wipe_buffer(&client->sent);
    wipe_text(client->secret);
    wipe_text(client->grant);
}

/* --- requests and answers --------------------------------------------------------------------- */

static void forget_answer(struct issuer_client *client)
{
    json_decref(client->body);
    client->body = NULL;
    client->code = BYTES_NONE;
    client->status = 0;
    client->is_refused = false;
    client->kind = FAILURE_SETUP;
    client->why = (struct reason){""};
}

/* authorization: a header, or NULL. form: NULL for a GET. */
static void send_request(struct issuer_client *client, const char *url, const char *authorization,
                         const struct bytes *form, outbound_cb cb)
{
    client->request.http.data = client;
    client->request.errand = (struct errand){.worker = client->worker,
                                             .until_ms = clock_monotonic_ms() + PASS_ON_MS,
                                             .turn = client->turn};
    issuer_request_send(
        &client->request,
        &(struct outbound_message){.url = url,
                                   .headers = (const char *const[]){ACCEPT, authorization, NULL},
                                   .body = form,
                                   .ca = client->issuer.ca,
                                   .answer_max = ANSWER_MAX,
                                   .timeout_ms = ISSUER_ASK_MS},
        cb);
    forget_answer(client); /* Only now: it may have had the token. */
}

static enum error fail_silent(struct issuer_client *client, const char *text)
{
    client->kind = FAILURE_SILENT;
    return fail(&client->why, ERROR_UNAVAILABLE, "the issuer %s does not respond: %s", client->name,
                text);
}

/* Take in the end of a request to client->endpoint. */
static enum error read_answer(struct issuer_client *client, enum error error,
                              const struct reason *why)
{
    const struct outbound_request *request = &client->request.http;
    struct reason words, text;

    client->turn = client->request.errand.turn;
    if (error != OK) {
        return fail_silent(client, why->text);
    }
    client->status = request->status;
    if (json_parse(buffer_view(&request->answer), ANSWER_MAX, &client->body, NULL) != OK ||
        !json_is_object(client->body)) {
        json_decref(client->body);
        client->body = NULL;
    }
    client->code = refusal_code(client->body);
    if (client->status == 200 && client->body != NULL && client->code.size == 0) {
        return OK;
    }
    refusal_words(client->body, client->request.challenge,
                  (const char *const[]){client->secret, client->grant, NULL}, &words);
    reason_set(&text, "its %.*s endpoint responded with status %u (%s)",
               (int)(strlen(client->endpoint) - strlen("_endpoint")), client->endpoint,
               client->status, words.text);
    client->kind = refusal_kind(client->status, client->code);
    return client->kind == FAILURE_SILENT
               ? fail_silent(client, text.text)
               : fail(&client->why, ERROR_DENIED, "the issuer %s rejected the request: %s",
                      client->name, text.text);
}

/* NULL: the issuer has none, and the callback was called. */
static const char *find_endpoint(struct issuer_client *client, const char *endpoint,
                                 issuer_client_cb cb)
{
    const char *url = json_member_string(client->discovery, endpoint);

    PRE(client->discovery != NULL);
    client->endpoint = endpoint;
    client->cb = cb;
    if (url == NULL) {
        forget_answer(client);
        wipe_buffer(&client->form);
        cb(client, fail(&client->why, ERROR_UNSUPPORTED, "the issuer %s has no %s", client->name,
                        endpoint));
    }
    return url;
}

/* --- the document ----------------------------------------------------------------------------- */

static void discovered_cb(struct outbound_request *request, enum error error,
                          const struct reason *why)
{
    struct issuer_client *client = request->data;
    struct reason wrong = {""};

    client->turn = client->request.errand.turn;
    if (error != OK) {
        client->cb(client, fail_silent(client, why->text));
        return;
    }
    error = discovery_read(request, client->issuer.url, &client->discovery, &wrong);
    if (error == ERROR_DENIED) {
        reason_set(&client->why, "the issuer %s cannot be used: %s", client->name, wrong.text);
    } else if (error != OK) {
        error = fail_silent(client, wrong.text);
    }
    client->cb(client, error);
}

void issuer_client_discover(struct issuer_client *client, issuer_client_cb cb)
{
    PRE(client->discovery == NULL);
    client->cb = cb;
    discovery_url(client->issuer.url, client->url);
    send_request(client, client->url, NULL, NULL, discovered_cb);
}

/* --- forms ------------------------------------------------------------------------------------ */

static void add_field(struct buffer *form, const char *key, const char *value)
{
    buffer_print(form, "%s%s=", form->size > 0 ? "&" : "", key);
    escape_form(form, bytes_of_string(value));
}

void issuer_client_field(struct issuer_client *client, const char *key, const char *value)
{
    add_field(&client->form, key, value);
}

void issuer_client_grant(struct issuer_client *client, const char *key, const char *value)
{
    wipe_text(client->grant);
    client->grant = memory_string(value);
    add_field(&client->form, key, value);
}

/* List the ways to send the secret, the most likely one first. If the issuer knows both, that is
 * the form: issuers disagree about whether the header's parts are escaped. */
static void choose_ways(struct issuer_client *client)
{
    bool knows_post = discovery_lists(client->discovery, "token_endpoint_auth_methods_supported",
                                      "client_secret_post");
    bool is_public_first = client->is_device && issuer_is_entra(&client->issuer);

    client->n_ways = client->n_tried = 0;
    if (client->secret[0] == '\0' || is_public_first) {
        client->ways[client->n_ways++] = CLIENT_AUTH_NONE;
    }
    if (client->secret[0] == '\0') {
        return;
    }
    if (client->issuer.client_auth != CLIENT_AUTH_AUTO) {
        client->ways[client->n_ways++] = client->issuer.client_auth;
        return;
    }
    client->ways[client->n_ways++] = knows_post ? CLIENT_AUTH_POST : CLIENT_AUTH_BASIC;
    client->ways[client->n_ways++] = knows_post ? CLIENT_AUTH_BASIC : CLIENT_AUTH_POST;
    if (client->is_device && !is_public_first) {
        client->ways[client->n_ways++] = CLIENT_AUTH_NONE;
    }
}

/* RFC 6749, 2.3.1. */
static void write_basic(const struct issuer_client *client, struct buffer *header)
{
    struct buffer pair;

    buffer_init(&pair, FORM_MAX);
    escape_form(&pair, bytes_of_string(client->id));
    buffer_append_byte(&pair, ':');
    escape_form(&pair, bytes_of_string(client->secret));
    buffer_append_string(header, "Authorization: Basic ");
    base64_encode(buffer_view(&pair), header);
    wipe_buffer(&pair);
}

static void posted_cb(struct outbound_request *request, enum error error, const struct reason *why);

static void post_next_way(struct issuer_client *client)
{
    struct buffer header;
    struct bytes form;

    client->auth = client->ways[client->n_tried++];
    buffer_init(&header, FORM_MAX);
    buffer_append(&client->sent, buffer_view(&client->form));
    /* Some token endpoints take an id beside the header for a second login. */
    if (client->auth != CLIENT_AUTH_BASIC || strcmp(client->endpoint, "token_endpoint") != 0) {
        add_field(&client->sent, "client_id", client->id);
    }
    if (client->auth == CLIENT_AUTH_POST) {
        add_field(&client->sent, "client_secret", client->secret);
    } else if (client->auth == CLIENT_AUTH_BASIC) {
        write_basic(client, &header);
    }
    form = buffer_view(&client->sent);
    send_request(client, json_member_string(client->discovery, client->endpoint),
                 header.size > 0 ? buffer_string(&header) : NULL, &form, posted_cb);
    wipe_buffer(&header);
}

static void posted_cb(struct outbound_request *request, enum error error, const struct reason *why)
{
    struct issuer_client *client = request->data;

    wipe_buffer(&client->sent);
    error = read_answer(client, error, why);
    /* A later way may also be refused as malformed. */
    if (error == ERROR_DENIED &&
        (refusal_is_of_client(client->status, client->code) ||
         (client->n_tried > 1 && bytes_equal_string(client->code, "invalid_request")))) {
        if (client->n_tried == 1) {
            client->first_why = client->why;
        }
        if (client->n_tried < client->n_ways) {
            post_next_way(client);
            return;
        }
        client->is_refused = true;
        client->kind = FAILURE_SETUP;
        client->why = client->first_why; /* The others may only be about the way. */
    }
    wipe_buffer(&client->form);
    client->cb(client, error);
}

void issuer_client_post(struct issuer_client *client, const char *endpoint, issuer_client_cb cb)
{
    if (find_endpoint(client, endpoint, cb) != NULL) {
        choose_ways(client);
        post_next_way(client);
    }
}

/* --- the userinfo endpoint -------------------------------------------------------------------- */

static void userinfo_cb(struct outbound_request *request, enum error error,
                        const struct reason *why)
{
    struct issuer_client *client = request->data;

    client->cb(client, read_answer(client, error, why));
}

void issuer_client_userinfo(struct issuer_client *client, const char *token, issuer_client_cb cb)
{
    const char *url = find_endpoint(client, "userinfo_endpoint", cb);
    struct buffer header;

    if (url == NULL) {
        return;
    }
    if (token == NULL || token[0] == '\0' || strlen(token) > JWT_MAX ||
        control_find(bytes_of_string(token)).size > 0) {
        forget_answer(client);
        cb(client,
           fail(&client->why, ERROR_UNSUPPORTED,
                "there is no usable access token for the userinfo endpoint of %s", client->name));
        return;
    }
    wipe_text(client->grant);
    client->grant = memory_string(token);
    buffer_init(&header, FORM_MAX);
    buffer_print(&header, "Authorization: Bearer %s", token);
    send_request(client, url, buffer_string(&header), NULL, userinfo_cb);
    wipe_buffer(&header);
}
