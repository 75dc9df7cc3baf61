#include "node/s3/roles.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/memory.h"
#include "node/core/files/operator_file.h"
#include "node/core/network.h"
#include "node/core/peers/hop.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/reply.h"
#include "node/core/peers/retry.h"
#include "node/core/secret_file.h"
#include "node/s3/keys.h"
#include "node/s3/role_url.h"
#include "node/s3/s3.h"
#include "node/s3/sign.h"
#include "node/s3/xml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TICK_MS = 250;
constexpr int STEP_MS = 10000; /* For one request, however slowly its answer comes. */
constexpr int RETRY_MS = 3000; /* Pulls may be waiting, and a failed renewal is repeated anyway. */
constexpr int CODE_MAX = 64;
constexpr size_t TOKEN_MAX = 20000;
constexpr int ROLE_NAME_MAX = 128;
#define ROLES_PATH "/latest/meta-data/iam/security-credentials/"

enum step { STEP_SESSION, STEP_NAME, STEP_JSON, STEP_XML };

struct s3_role {
    const struct s3_options *options;
    s3_role_cb cb;
    void *data;
    struct outbound_rules rules;
    struct hops hops;
    uv_timer_t timer;
    struct file_read token_read;
    /* The request that is under way. */
    struct hop *hop;
    enum step step;
    uint64_t deadline_ms;
    struct retry retry;
    uint64_t again_ms;    /* When the request is repeated (monotonic), or 0. */
    char token_start[17]; /* An explanation that quotes the token is not shown. */
    struct buffer url, header, body, answer;
};

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

static enum error need(const char *name, const char **out, struct reason *why)
{
    *out = variable(name);
    return (*out)[0] != '\0' ? OK
                             : fail(why, ERROR_INVALID, "set %s in the node's environment", name);
}

static enum error set_url(struct s3_role *role, const char *path, struct reason *why)
{
    enum error error;

    buffer_clear(&role->url);
    error =
        s3_role_url(role->options->role, role->options->place.region, variable, &role->url, why);
    buffer_append_string(&role->url, path);
    return error;
}

static enum error set_header(struct s3_role *role, const char *name, struct bytes value,
                             struct reason *why)
{
    if (value.size == 0 || value.size > TOKEN_MAX || control_find(value).size > 0) {
        return fail(why, ERROR_INVALID, "its token is not one line of text");
    }
    snprintf(role->token_start, sizeof role->token_start, BYTES_FMT, BYTES_ARG(value));
    buffer_clear(&role->header);
    buffer_print(&role->header, "%s: " BYTES_FMT, name, BYTES_ARG(value));
    return OK;
}

static void forget(struct s3_role *role)
{
    struct buffer *all[] = {&role->url, &role->header, &role->body, &role->answer};

    memory_wipe(role->token_start, sizeof role->token_start);
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        secret_release(all[i]);
        buffer_init(all[i], all[i] == &role->answer ? S3_KEYS_TEXT_MAX : SIGN_TEXT_MAX);
    }
}

/* --- one request ------------------------------------------------------------------------------ */

static void done_cb(struct hop *hop, void *data, enum error error, const struct reason *failure);

static size_t body_cb(struct hop *, void *data, uint64_t offset, uint8_t *out, size_t size)
{
    const struct s3_role *role = data;

    memcpy(out, role->body.data + offset, size);
    return size;
}

static void piece_cb(struct hop *hop, void *data, struct bytes piece)
{
    struct s3_role *role = data;

    buffer_append(&role->answer, piece);
    if (buffer_status(&role->answer) != OK) {
        hop_enough(hop);
    }
}

static void ask(struct s3_role *role, enum step step)
{
    static const struct hop_events events = {.body = body_cb, .piece = piece_cb, .done = done_cb};
    const char *headers[] = {role->header.size > 0 ? buffer_string(&role->header) : NULL, NULL};

    role->step = step;
    role->again_ms = 0;
    role->deadline_ms = clock_monotonic_ms() + STEP_MS;
    buffer_clear(&role->answer);
    role->hop = hop_start(&role->hops,
                          &(struct hop_ask){.url = buffer_string(&role->url),
                                            .headers = headers,
                                            .method = step == STEP_SESSION ? "PUT"
                                                      : step == STEP_XML   ? "POST"
                                                                           : NULL,
                                            .has_body = step == STEP_SESSION || step == STEP_XML,
                                            .body_size = role->body.size},
                          &events, role);
}

/* --- the three roles -------------------------------------------------------------------------- */

static void read_token(struct s3_role *role, const char *path, file_read_cb cb)
{
    const struct operator_file file = {.kind = FILE_SECRET, .name = path, .limit = TOKEN_MAX};

    file_read_start(role->options->loop, &role->token_read, &file, cb);
}

static void web_token_cb(struct file_read *read, struct file_copy *token)
{
    struct s3_role *role = container_of(read, struct s3_role, token_read);
    const char *session = variable("AWS_ROLE_SESSION_NAME");

    if (token->error != OK) {
        role->cb(role->data, token->error, NULL, &token->why);
        return;
    }
    snprintf(role->token_start, sizeof role->token_start, "%s", buffer_string(&token->text));
    buffer_append_string(&role->header, "Content-Type: application/x-www-form-urlencoded");
    buffer_append_string(&role->body,
                         "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
    sign_escape(&role->body, variable("AWS_ROLE_ARN"));
    buffer_append_string(&role->body, "&RoleSessionName=");
    sign_escape(&role->body, session[0] != '\0' ? session : "caisson");
    buffer_append_string(&role->body, "&WebIdentityToken=");
    sign_escape(&role->body, buffer_string(&token->text));
    ask(role, STEP_XML);
}

static enum error ask_web_identity(struct s3_role *role, struct reason *why)
{
    const char *arn = "", *path = "";
    enum error error = set_url(role, "/", why);

    if (error == OK) {
        error = need("AWS_ROLE_ARN", &arn, why);
    }
    if (error == OK) {
        error = need("AWS_WEB_IDENTITY_TOKEN_FILE", &path, why);
    }
    if (error == OK) {
        read_token(role, path, web_token_cb);
    }
    return error;
}

static void container_token_cb(struct file_read *read, struct file_copy *token)
{
    struct s3_role *role = container_of(read, struct s3_role, token_read);
    enum error error = token->error;

    if (error == OK) {
        error = set_header(role, "Authorization", buffer_view(&token->text), &token->why);
    }
    if (error == OK) {
        ask(role, STEP_JSON);
    } else {
        role->cb(role->data, error, NULL, &token->why);
    }
}

static enum error ask_container(struct s3_role *role, struct reason *why)
{
    const char *path = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    const char *given = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    enum error error = set_url(role, "", why);

    if (error == OK && path[0] != '\0') {
        read_token(role, path, container_token_cb);
        return OK;
    }
    if (error == OK && given[0] != '\0') {
        error = set_header(role, "Authorization", bytes_of_string(given), why);
    }
    if (error == OK) {
        ask(role, STEP_JSON);
    }
    return error;
}

/* Three requests: a session, the name of the machine's role, its credentials. */
static enum error ask_instance(struct s3_role *role, enum step step, struct reason *why)
{
    static const char name_letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+=,.@_-";
    const char *answer = buffer_string(&role->answer);
    enum error error = set_url(role, step == STEP_SESSION ? "/latest/api/token" : ROLES_PATH, why);
    size_t size = strcspn(answer, "\r\n");

    if (error != OK) {
        return error;
    }
    if (step == STEP_SESSION) {
        buffer_append_string(&role->header, "X-aws-ec2-metadata-token-ttl-seconds: 60");
    } else if (step == STEP_NAME) {
        error = set_header(role, "X-aws-ec2-metadata-token", buffer_view(&role->answer), why);
    } else if (size > 0 && size <= ROLE_NAME_MAX && strspn(answer, name_letters) == size) {
        buffer_append(&role->url, bytes_of(answer, size));
    } else {
        error = fail(why, ERROR_INVALID, "its service reports no role for this machine");
    }
    if (error == OK) {
        ask(role, step);
    }
    return error;
}

enum error s3_role_fetch(struct s3_role *role, struct reason *why)
{
    const char *name = role->options->role;

    PRE(role->hop == NULL && role->again_ms == 0);
    forget(role);
    role->retry = retry_within(RETRY_MS);
    if (strcmp(name, "web-identity") == 0) {
        return ask_web_identity(role, why);
    }
    if (strcmp(name, "container") == 0) {
        return ask_container(role, why);
    }
    PRE(strcmp(name, "instance") == 0);
    return ask_instance(role, STEP_SESSION, why);
}

/* --- answers ---------------------------------------------------------------------------------- */

static bool code_cb(void *data, const char *path, const char *text)
{
    if (strcmp(path, "ErrorResponse/Error/Code") == 0) {
        snprintf(data, CODE_MAX, "%s", text);
    }
    return true;
}

/* STS explains itself in XML, the agent of ECS in JSON, and that of Pod Identity in plain text. */
static enum error explain_refusal(struct s3_role *role, unsigned status, struct reason *why)
{
    struct bytes answer = buffer_view(&role->answer);
    char code[CODE_MAX] = "", line[REPLY_LINE_MAX] = "";
    bool quotes_token = role->token_start[0] != '\0' &&
                        strstr(buffer_string(&role->answer), role->token_start) != NULL;
    bool may_pass;

    if (xml_read(answer, code_cb, code) != OK) {
        code[0] = '\0';
    }
    if (status >= 400 && !quotes_token) { /* Any other response may contain credentials. */
        reply_line(answer, line);
    }
    /* STS sends these two with status 400. */
    may_pass = retry_status_may_pass(status) || strcmp(code, "Throttling") == 0 ||
               strcmp(code, "IDPCommunicationError") == 0;
    return fail(why, may_pass ? ERROR_UNAVAILABLE : ERROR_DENIED,
                "%s responded with status %u%s%s%s%s",
                role->step == STEP_XML ? "STS" : "its service", status, code[0] != '\0' ? " " : "",
                code, line[0] != '\0' ? ": " : "", line);
}

/* ERROR_BUSY: another request follows. */
static enum error judge(struct s3_role *role, unsigned status, struct s3_keys *keys,
                        struct reason *why)
{
    struct bytes answer = buffer_view(&role->answer);
    enum error error;

    if (buffer_status(&role->answer) != OK) {
        return fail(why, ERROR_TOO_LARGE, "the response of its service is too long");
    }
    if (status != 200) {
        return explain_refusal(role, status, why);
    }
    if (role->step == STEP_XML || role->step == STEP_JSON) {
        return (role->step == STEP_XML ? s3_keys_of_xml : s3_keys_of_json)(answer, keys, why);
    }
    error = ask_instance(role, role->step == STEP_SESSION ? STEP_NAME : STEP_JSON, why);
    return error == OK ? ERROR_BUSY : error;
}

static void done_cb(struct hop *hop, void *data, enum error error, const struct reason *failure)
{
    struct s3_role *role = data;
    struct reason why = *failure;
    struct s3_keys keys = {};
    uint64_t pause_ms;

    role->hop = NULL;
    if (error == OK) {
        error = judge(role, hop_status(hop), &keys, &why);
    }
    if (error == ERROR_UNAVAILABLE &&
        retry_plan(&role->retry, hop_retry_after_ms(hop), &pause_ms)) {
        role->again_ms = clock_monotonic_ms() + pause_ms;
    } else if (error != ERROR_BUSY) {
        forget(role);
        role->cb(role->data, error, &keys, &why);
    }
    memory_wipe(&keys, sizeof keys);
}

/* --- life ------------------------------------------------------------------------------------- */

static void timer_cb(uv_timer_t *timer)
{
    struct s3_role *role = timer->data;
    struct reason why;

    if (role->hop != NULL && clock_monotonic_ms() > role->deadline_ms) {
        hop_drop(role->hop);
        role->hop = NULL;
        role->cb(role->data,
                 fail(&why, ERROR_TIMEOUT, "its service took more than %d s", STEP_MS / 1000), NULL,
                 &why);
    }
    if (role->again_ms != 0 && clock_monotonic_ms() >= role->again_ms) {
        ask(role, role->step);
    }
    hops_kick(&role->hops);
    if (list_is_empty(&role->hops.all) && role->again_ms == 0) {
        uv_timer_stop(timer);
    }
}

static void wake(struct hops *hops)
{
    CHECK(uv_timer_start(&container_of(hops, struct s3_role, hops)->timer, timer_cb, 0, TICK_MS) ==
          0);
}

struct s3_role *s3_role_open(const struct s3_options *options, s3_role_cb cb, void *data)
{
    static const struct network everywhere = {.prefix = 0};
    struct s3_role *role = memory_zero(sizeof *role);

    role->options = options;
    role->cb = cb;
    role->data = data;
    role->rules = *options->rules;
    if (strcmp(options->role, "web-identity") != 0) {
        role->rules.networks = &everywhere;
        role->rules.n_networks = 1;
        role->rules.bars_link_local = false;
        role->rules.proxy.url = NULL;
    }
    role->hops = (struct hops){.rules = &role->rules, .wake = wake};
    hops_open(&role->hops, options->loop);
    CHECK(uv_timer_init(options->loop, &role->timer) == 0);
    role->timer.data = role;
    return role;
}

static void timer_closed(uv_handle_t *timer)
{
    forget(timer->data);
    free(timer->data);
}

static void curl_closed(struct curl_loop *curl)
{
    uv_close((uv_handle_t *)&container_of(curl, struct s3_role, hops.curl)->timer, timer_closed);
}

void s3_role_close(struct s3_role *role)
{
    if (role != NULL) {
        file_read_cancel(&role->token_read);
        uv_timer_stop(&role->timer);
        hops_close(&role->hops, curl_closed);
    }
}
