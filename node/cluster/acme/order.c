#include "node/cluster/acme/order.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/tls/tls_order.h"
#include "node/cluster/acme/jws.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/reply.h"
#include "node/core/peers/retry_after.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned REQUEST_MS = 30000;
constexpr unsigned LONGEST_MS = 10 * 60 *
                                1000; /* Authorities check from several places, and may queue. */
constexpr unsigned POLL_MS = 2000;
constexpr unsigned POLL_MAX_MS = 60000;
constexpr unsigned CHALLENGE_MS = 5000; /* The pause before a failed challenge is repeated. */
constexpr unsigned SILENCE_MS = 30000;  /* A validation that takes longer is reported. */
constexpr size_t BODY_MAX = 64 * 1024;
constexpr unsigned SECRET_MAX = 4096;
constexpr unsigned NONCES_MAX = 10;

static const char *const wanted[] = {"Replay-Nonce", "Location", "Retry-After", NULL};

/* --- the end ---------------------------------------------------------------------------------- */

static void clean(struct order *order)
{
    CHECK(uv_timer_stop(order->options.timer) == 0);
    json_decref(order->authorizations);
    order->authorizations = NULL;
    if (order->key.data != NULL) {
        memory_wipe(order->key.data, order->key.size);
    }
    buffer_release(&order->key);
    file_read_cancel(&order->secret_read);
    file_copy_release(&order->secret);
    buffer_release(&order->payload);
    buffer_release(&order->body);
}

void order_cancel(struct order *order)
{
    outbound_cancel(&order->request);
    clean(order);
}

/* The key is freed only after the owner has read it. */
static void end(struct order *order, struct order_end *with)
{
    struct buffer key = order->key;

    buffer_init(&order->key, BODY_MAX);
    clean(order);
    with->key = buffer_view(&key);
    order->done(order, with);
    if (key.data != NULL) {
        memory_wipe(key.data, key.size);
    }
    buffer_release(&key);
}

static void end_badly(struct order *order, enum error error, const struct reason *why)
{
    struct order_end with = {.error = error, .why = *why};

    end(order, &with);
}

static void misunderstood(struct order *order, const char *what)
{
    struct reason why;

    reason_set(&why, "it responded without %s", what);
    end_badly(order, ERROR_PEER, &why);
}

/* 0 if the response has no Retry-After. */
static uint64_t retry_after_ms(const struct order *order)
{
    char text[64];
    uint64_t wait_ms = 0;

    return outbound_header(&order->request, "Retry-After", text, sizeof text) &&
                   retry_after_read(bytes_of_string(text), clock_wall_ms(), &wait_ms)
               ? wait_ms
               : 0;
}

/* --- requests --------------------------------------------------------------------------------- */

static void answered(struct outbound_request *request, enum error error, const struct reason *why);

static const char *ca_file_of(const struct order *order)
{
    return order->options.ca_file[0] != '\0' ? order->options.ca_file : NULL;
}

static void send_plain(struct order *order, const char *url)
{
    const struct outbound_message message = {.url = url,
                                             .ca_file = ca_file_of(order),
                                             .wanted = wanted,
                                             .answer_max = OUTBOUND_ANSWER_MAX,
                                             .timeout_ms = REQUEST_MS};

    outbound_send(order->options.outbound, &order->request, &message, answered);
}

static void send_signed(struct order *order)
{
    static const char *const headers[] = {"Content-Type: application/jose+json", "Expect:", NULL};
    const struct jws_head head = {.url = order->url,
                                  .nonce = order->nonce,
                                  .account = order->step == ORDER_ACCOUNT ? NULL : order->account};
    const struct outbound_message message = {.url = order->url,
                                             .headers = headers,
                                             .body = &order->sent,
                                             .ca_file = ca_file_of(order),
                                             .wanted = wanted,
                                             .answer_max = OUTBOUND_ANSWER_MAX,
                                             .timeout_ms = REQUEST_MS};
    struct reason why = {""};
    enum error error;

    buffer_clear(&order->body);
    error = jws_write(order->options.account_key, &head, buffer_view(&order->payload), &order->body,
                      &why);
    if (error != OK) {
        end_badly(order, error, &why);
        return;
    }
    order->nonce[0] = '\0'; /* Each nonce is good for one request. */
    order->sent = buffer_view(&order->body);
    outbound_send(order->options.outbound, &order->request, &message, answered);
}

/* url may point into order. One that is too long is cut, and the authority refuses it. */
static void set_target(struct order *order, enum order_step step, const char *url)
{
    size_t size = strnlen(url, sizeof order->url - 1);

    memmove(order->url, url, size);
    order->url[size] = '\0';
    order->step = step;
    order->retry = retry_within(RETRY_LIMIT_MS);
}

/* Send the step's payload to its URL, once there is a nonce. */
static void ask_again(struct order *order)
{
    order->wants_nonce = order->nonce[0] == '\0';
    if (order->wants_nonce) {
        send_plain(order, order->new_nonce);
    } else {
        send_signed(order);
    }
}

static void ask_with(struct order *order, enum order_step step, const char *url,
                     json_t *payload_taken)
{
    CHECK(payload_taken != NULL);
    buffer_clear(&order->payload);
    json_write(&order->payload, payload_taken);
    json_decref(payload_taken);
    set_target(order, step, url);
    ask_again(order);
}

/* Read the URL, without a payload. */
static void ask(struct order *order, enum order_step step, const char *url)
{
    buffer_clear(&order->payload);
    set_target(order, step, url);
    ask_again(order);
}

static void timer_cb(uv_timer_t *timer)
{
    struct order *order = timer->data;

    if (order->step == ORDER_DIRECTORY || order->step == ORDER_ADVICE) {
        send_plain(order, order->url);
    } else {
        ask_again(order);
    }
}

/* Read the URL again after a while, or repeat the challenge that it names. */
static void ask_later(struct order *order, enum order_step step, const char *url)
{
    uint64_t asked_ms = retry_after_ms(order);
    uint64_t wait_ms = step == ORDER_CHALLENGE ? CHALLENGE_MS : POLL_MS;
    struct reason why;

    if (asked_ms > 0) {
        wait_ms = asked_ms < POLL_MAX_MS ? asked_ms : POLL_MAX_MS;
    }
    if (clock_monotonic_ms() + wait_ms > order->deadline_ms) {
        reason_set(&why, "it did not decide within %u minutes", LONGEST_MS / 60000);
        end_badly(order, ERROR_TIMEOUT, order->delay.text[0] != '\0' ? &order->delay : &why);
        return;
    }
    buffer_clear(&order->payload);
    buffer_append_string(&order->payload, step == ORDER_CHALLENGE ? "{}" : "");
    set_target(order, step, url);
    order->retry = retry_within(wait_ms + RETRY_LIMIT_MS);
    CHECK(uv_timer_start(order->options.timer, timer_cb, wait_ms, 0) == 0);
}

/* Returns true if the request has failed, and will be sent again. */
static bool repeats(struct order *order, enum error error)
{
    uint64_t asked_ms = error == OK ? retry_after_ms(order) : 0, pause_ms;

    /* An authority's limits last for hours, unless it names a shorter time. */
    if (!retry_outbound_may_pass(&order->request, error) ||
        (order->request.status == 429 && asked_ms == 0) ||
        !retry_plan(&order->retry, asked_ms, &pause_ms)) {
        return false;
    }
    CHECK(uv_timer_start(order->options.timer, timer_cb, pause_ms, 0) == 0);
    return true;
}

/* --- responses -------------------------------------------------------------------------------- */

/* Read a URL from a response; false if it is missing or too long. */
static bool take_url(const json_t *answer, const char *key, char out[ORDER_URL_MAX])
{
    const char *url = json_member_string(answer, key);

    if (url == NULL || url[0] == '\0' || strlen(url) >= ORDER_URL_MAX) {
        return false;
    }
    snprintf(out, ORDER_URL_MAX, "%s", url);
    return true;
}

static enum error bind_account(const struct order *order, json_t *payload, struct reason *why)
{
    const struct order_options *options = &order->options;
    json_t *bound = NULL;
    enum error error;

    /* Only a new account needs the secret, so operators remove its file after the first use. */
    if (order->secret.error != OK) {
        json_object_set_new(payload, "onlyReturnExisting", json_true());
        return OK;
    }
    error = jws_bind(options->account_key, order->new_account, options->secret_id,
                     buffer_view(&order->secret.text), &bound, why);
    if (error == OK) {
        json_object_set_new(payload, "externalAccountBinding", bound);
    }
    return error;
}

static json_t *account_payload(const struct order *order)
{
    json_t *payload = json_pack("{s:b}", "termsOfServiceAgreed", 1);

    if (order->options.email[0] != '\0') {
        json_object_set_new(payload, "contact",
                            json_pack("[o]", json_sprintf("mailto:%s", order->options.email)));
    }
    return payload;
}

static json_t *order_payload(const struct order *order)
{
    const char *name = order->options.names;
    json_t *names = json_array(), *payload = json_object();

    while (*name != '\0') {
        size_t size = strcspn(name, " ");

        json_array_append_new(names, json_pack("{s:s, s:s%}", "type", "dns", "value", name, size));
        name += size + (name[size] == ' ');
    }
    json_object_set_new(payload, "identifiers", names);
    if (order->options.profile[0] != '\0') {
        json_object_set_new(payload, "profile", json_string(order->options.profile));
    }
    if (order->replaces) {
        json_object_set_new(payload, "replaces", json_string(order->options.held_id));
    }
    return payload;
}

/* An authority that knows no profiles would ignore the wish. */
static enum error check_profile(const struct order *order, const json_t *directory,
                                struct reason *why)
{
    const json_t *offered = json_object_get(json_object_get(directory, "meta"), "profiles");
    const char *profile = order->options.profile;

    return profile[0] == '\0' || json_object_get(offered, profile) != NULL
               ? OK
               : fail(why, ERROR_INVALID,
                      "it offers no profile '%.100s' (acme.profile); its directory lists them "
                      "under meta.profiles",
                      profile);
}

/* base: the URL for advice; NULL: the authority has none. */
static void ask_for_advice(struct order *order, const char *base)
{
    char url[2 * ORDER_URL_MAX];

    if (base == NULL) {
        end(order, &(struct order_end){.error = OK});
        return;
    }
    snprintf(url, sizeof url, "%s%s%s", base, base[strlen(base) - 1] == '/' ? "" : "/",
             order->options.held_id);
    set_target(order, ORDER_ADVICE, url);
    send_plain(order, order->url);
}

static void take_advice(struct order *order, const json_t *answer)
{
    if (answer == NULL) {
        misunderstood(order, "advice");
    } else {
        end(order, &(struct order_end){.pause_ms = retry_after_ms(order), .advice = answer});
    }
}

static void take_directory(struct order *order, const json_t *answer)
{
    struct reason why = {""};
    char advice[ORDER_URL_MAX];
    enum error error;
    json_t *payload;

    if (!take_url(answer, "newNonce", order->new_nonce) ||
        !take_url(answer, "newAccount", order->new_account) ||
        !take_url(answer, "newOrder", order->new_order)) {
        misunderstood(order, "the addresses of a directory; is acme.directory right?");
        return;
    }
    order->replaces = order->options.held_id[0] != '\0' && take_url(answer, "renewalInfo", advice);
    if (order->options.only_asks) {
        ask_for_advice(order, order->replaces ? advice : NULL);
        return;
    }
    payload = account_payload(order);
    error = check_profile(order, answer, &why);
    if (error == OK && order->options.secret_id[0] != '\0') {
        error = bind_account(order, payload, &why);
    }
    if (error == OK) { /* This creates the account, or finds it by its key. */
        ask_with(order, ORDER_ACCOUNT, order->new_account, payload);
    } else {
        json_decref(payload);
        end_badly(order, error, &why);
    }
}

static void take_account(struct order *order)
{
    if (!outbound_header(&order->request, "Location", order->account, sizeof order->account)) {
        misunderstood(order, "the address of the account");
        return;
    }
    ask_with(order, ORDER_NEW, order->new_order, order_payload(order));
}

/* NULL if there are no more. */
static const char *authorization_url(const struct order *order)
{
    return json_string_value(json_array_get(order->authorizations, order->authorization));
}

/* Read the next authorization, or the order again if there are no more. */
static void next_authorization(struct order *order)
{
    const char *url = authorization_url(order);

    order->challenged_ms = 0;
    order->delay.text[0] = '\0';
    if (url != NULL) {
        ask(order, ORDER_AUTHORIZATION, url);
    } else {
        ask(order, ORDER_POLL, order->order);
    }
}

static void take_new(struct order *order, const json_t *answer)
{
    const json_t *authorizations = json_object_get(answer, "authorizations");

    if (!outbound_header(&order->request, "Location", order->order, sizeof order->order) ||
        !take_url(answer, "finalize", order->finalize) || !json_is_array(authorizations)) {
        misunderstood(order, "the parts of an order");
        return;
    }
    order->authorizations = json_deep_copy(authorizations);
    order->authorization = 0;
    next_authorization(order);
}

static const json_t *find_challenge(const json_t *authorization)
{
    const json_t *challenges = json_object_get(authorization, "challenges");

    for (size_t i = 0; i < json_array_size(challenges); i++) {
        const json_t *challenge = json_array_get(challenges, i);
        const char *type = json_member_string(challenge, "type");

        if (type != NULL && strcmp(type, "http-01") == 0) {
            return challenge;
        }
    }
    return NULL;
}

/* Writes the authority's own message about a name, or else the fallback. */
static void explain_name(const json_t *authorization, const char *fallback, struct reason *why)
{
    const json_t *problem = json_object_get(find_challenge(authorization), "error");
    const json_t *identifier = json_object_get(authorization, "identifier");
    const char *detail = json_member_string(problem, "detail");
    const char *name = json_member_string(identifier, "value");

    reason_set(why, "it could not validate %.100s: %.300s", name != NULL ? name : "a name",
               detail != NULL ? detail : fallback);
}

static bool has_status(const json_t *object, const char *status)
{
    return bytes_equal_string(json_member_bytes(object, "status"), status);
}

/* After a failed validation, an authority may leave the authorization pending (RFC 8555, 8.2).
 * step-ca then puts the error into the challenge, and validates again only if the challenge is
 * repeated. Vault calls the challenge "processing" while it tries again by itself. */
static void await_validation(struct order *order, const json_t *authorization, const char *url)
{
    const json_t *challenge = find_challenge(authorization);
    bool has_error = json_is_object(json_object_get(challenge, "error"));

    if (has_error || clock_monotonic_ms() - order->challenged_ms >= SILENCE_MS) {
        explain_name(authorization,
                     "it has not said why yet; check that it can reach port 80 of that name",
                     &order->delay);
        order->delayed(order, order->delay.text);
    }
    if (has_error && has_status(challenge, "pending")) {
        ask_later(order, ORDER_CHALLENGE, url);
    } else {
        ask_later(order, ORDER_AUTHORIZATION, authorization_url(order));
    }
}

static void take_authorization(struct order *order, const json_t *answer)
{
    const json_t *challenge = find_challenge(answer);
    char url[ORDER_URL_MAX];
    struct reason why;

    if (has_status(answer, "valid")) {
        order->authorization++;
        next_authorization(order);
    } else if (!has_status(answer, "pending") || has_status(challenge, "invalid")) {
        explain_name(answer, "it did not say why", &why);
        end_badly(order, ERROR_DENIED, &why);
    } else if (challenge == NULL || !take_url(challenge, "url", url)) {
        misunderstood(order, "a challenge of the type http-01");
    } else if (order->challenged_ms != 0) {
        await_validation(order, answer, url);
    } else {
        order->challenged_ms = clock_monotonic_ms();
        ask_with(order, ORDER_CHALLENGE, url, json_object());
    }
}

static void finalize(struct order *order)
{
    struct buffer request, text;
    struct reason why = {""};
    enum error error;

    buffer_init(&request, BODY_MAX);
    buffer_init(&text, 2 * BODY_MAX);
    buffer_clear(&order->key);
    error = tls_request_names(order->options.names, &order->key, &request, &why);
    if (error == OK) {
        jws_encode(buffer_view(&request), &text);
        ask_with(order, ORDER_FINALIZE, order->finalize,
                 json_pack("{s:s}", "csr", buffer_string(&text)));
    } else {
        end_badly(order, error, &why);
    }
    buffer_release(&text);
    buffer_release(&request);
}

static void take_order(struct order *order, const json_t *answer)
{
    const char *status = json_member_string(answer, "status");
    const char *detail = json_member_string(json_object_get(answer, "error"), "detail");
    char url[ORDER_URL_MAX];
    struct reason why;

    if (status != NULL && strcmp(status, "valid") == 0) {
        if (take_url(answer, "certificate", url)) {
            ask(order, ORDER_CERTIFICATE, url);
        } else {
            misunderstood(order, "the address of the certificate");
        }
    } else if (status != NULL && strcmp(status, "ready") == 0 && order->key.size == 0) {
        finalize(order);
    } else if (status != NULL && strcmp(status, "invalid") != 0) {
        ask_later(order, ORDER_POLL, order->order);
    } else {
        reason_set(&why, "it refused the order: %.300s",
                   detail != NULL ? detail : "it did not say why");
        end_badly(order, ERROR_DENIED, &why);
    }
}

static void take_answer(struct order *order, const json_t *answer)
{
    switch (order->step) {
    case ORDER_DIRECTORY:
        take_directory(order, answer);
        break;
    case ORDER_ADVICE:
        take_advice(order, answer);
        break;
    case ORDER_ACCOUNT:
        take_account(order);
        break;
    case ORDER_NEW:
        take_new(order, answer);
        break;
    case ORDER_AUTHORIZATION:
        take_authorization(order, answer);
        break;
    case ORDER_CHALLENGE:
        ask_later(order, ORDER_AUTHORIZATION, authorization_url(order));
        break;
    case ORDER_POLL:
    case ORDER_FINALIZE:
        take_order(order, answer);
        break;
    case ORDER_CERTIFICATE:
        IMPOSSIBLE("a certificate is not JSON");
    }
}

/* {"type": "urn:ietf:params:acme:error:...", "detail"} */
static void take_problem(struct order *order, const json_t *problem)
{
    const char *type = json_member_string(problem, "type");
    const char *detail = json_member_string(problem, "detail");
    struct order_end with = {.error = ERROR_DENIED, .pause_ms = retry_after_ms(order)};
    char line[REPLY_LINE_MAX];

    /* Requests that are not signed have no nonce to be refused. */
    if (type != NULL && strcmp(type, "urn:ietf:params:acme:error:badNonce") == 0 &&
        order->step != ORDER_DIRECTORY && order->step != ORDER_ADVICE &&
        ++order->refused_nonces <= NONCES_MAX) {
        ask_again(order);
        return;
    }
    /* The CA may reject an order that names the certificate that it replaces, for example if a
     * former leader began the replacement (alreadyReplaced). It sends other errors for a
     * certificate with other names, or one that it has forgotten. Unless the CA sends Retry-After,
     * the leader then orders again without naming the old certificate. */
    if (order->step == ORDER_NEW && order->replaces && with.pause_ms == 0) {
        order->replaces = false;
        ask_with(order, ORDER_NEW, order->new_order, order_payload(order));
        return;
    }
    if (detail == NULL) { /* A proxy in front of the authority may have responded. */
        reply_line(buffer_view(&order->request.answer), line);
        detail = line[0] != '\0' ? line : "it did not say why";
    }
    reason_set(&with.why, "it responded with status %u: %.300s", order->request.status, detail);
    if (order->step == ORDER_ACCOUNT && order->secret.error != OK) {
        reason_prefix(&with.why,
                      "a new account needs acme.eab_key_file (%.200s), and the search for an "
                      "existing one failed",
                      order->secret.why.text);
    }
    end(order, &with);
}

static void answered(struct outbound_request *request, enum error error, const struct reason *why)
{
    struct order *order = container_of(request, struct order, request);
    struct order_end with = {.error = OK};
    struct reason ignored;
    json_t *answer = NULL;

    if (repeats(order, error)) {
        return;
    }
    if (error != OK) {
        end_badly(order, error, why);
        return;
    }
    if (!outbound_header(request, "Replay-Nonce", order->nonce, sizeof order->nonce)) {
        order->nonce[0] = '\0';
    }
    if (request->status / 100 == 2 && order->wants_nonce) {
        if (order->nonce[0] == '\0') {
            misunderstood(order, "a nonce");
        } else {
            ask_again(order);
        }
        return;
    }
    if (request->status / 100 == 2 && order->step == ORDER_CERTIFICATE) {
        with.chain = buffer_view(&request->answer);
        end(order, &with);
        return;
    }
    if (json_parse(buffer_view(&request->answer), OUTBOUND_ANSWER_MAX, &answer, &ignored) != OK) {
        answer = NULL;
    }
    if (request->status / 100 == 2) {
        take_answer(order, answer);
    } else {
        take_problem(order, answer);
    }
    json_decref(answer);
}

/* --- the start -------------------------------------------------------------------------------- */

static void secret_cb(struct file_read *read, struct file_copy *copy)
{
    struct order *order = container_of(read, struct order, secret_read);

    file_copy_move(copy, &order->secret);
    send_plain(order, order->url);
}

void order_begin(struct order *order)
{
    const struct operator_file secret = {
        .kind = FILE_SECRET, .name = order->options.secret_file, .limit = SECRET_MAX};

    buffer_init(&order->payload, BODY_MAX);
    buffer_init(&order->body, 4 * BODY_MAX);
    buffer_init(&order->key, BODY_MAX);
    order->authorizations = NULL;
    order->refused_nonces = 0;
    order->nonce[0] = '\0';
    order->wants_nonce = false;
    order->delay.text[0] = '\0';
    set_target(order, ORDER_DIRECTORY, order->options.directory);
    order->deadline_ms = clock_monotonic_ms() + LONGEST_MS;
    order->options.timer->data = order;
    if (order->options.secret_id[0] != '\0' && !order->options.only_asks) {
        file_read_start(order->options.timer->loop, &order->secret_read, &secret, secret_cb);
    } else {
        send_plain(order, order->url);
    }
}
