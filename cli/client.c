#include "cli/client.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/failover.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/own_keys.h"
#include "cli/own_node.h"
#include "cli/pattern_note.h"
#include "cli/prompt.h"
#include "cli/proxy.h"
#include "cli/report.h"
#include "cli/retry.h"
#include "cli/server.h"
#include "node/api/pattern_matches.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/retry_after.h"
#include "node/http/error_reason.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

constexpr int CONNECT_MS = 5000;
constexpr int TIMEOUT_MS = 60000;
constexpr int NODES_MAX = 3; /* That get one request. */
/* A read that gets 429 is sent again this often, if Retry-After asks for no longer a pause. */
constexpr int BUSY_TRIES = 10;
constexpr int BUSY_WAIT_MS = 2000;

const char *cli_path(char path[CLI_URL_MAX], const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(path, CLI_URL_MAX, format, args);
    va_end(args);
    return path;
}

static const char *environment(const char *option, const char *variable)
{
    return option != NULL ? option : cli_variable(variable);
}

/* Ask at the terminal, once for all clients of this process. */
static int ask_password(struct cli_client *client)
{
    static char *password;

    if (password == NULL && isatty(STDERR_FILENO) == 1) {
        password = cli_ask(CLI_PATH("Password of %s: ", client->user), true);
    }
    client->password = password;
    return password != NULL ? CLI_OK
                            : cli_fail(CLI_USAGE,
                                       "a password is required for %s: use --password-file FILE "
                                       "('-' for standard input) or set CAISSON_PASSWORD",
                                       client->user);
}

/* The host is a placeholder: once the socket has answered, no request goes elsewhere. */
static int administer_at(struct cli_client *client, const char *data_dir)
{
    static struct admin_route route; /* Copies of the client share it. */

    client->server = "http://localhost";
    client->ignores_login = true;
    client->admin = &route;
    admin_route_init(&route, client->server, data_dir);
    return admin_route_applies(&route, client->server)
               ? CLI_OK
               : cli_fail(CLI_FAILED,
                          "no node answers at %s/" ADMIN_SOCKET_FILE
                          " (CAISSON_DATA_DIR): start the node, and run this command as its user",
                          data_dir);
}

int cli_client_ready(struct cli_client *client)
{
    const char *data_dir = cli_variable("CAISSON_DATA_DIR");
    bool is_pinned = client->server != NULL;
    const char *typed;
    int code;

    if (data_dir != NULL && !is_pinned && client->user == NULL) {
        return administer_at(client, data_dir);
    }
    client->is_implied = environment(client->server, "CAISSON_URL") == NULL;
    client->server = typed = cli_server_named(client->server);
    client->user = environment(client->user, "CAISSON_USER");
    client->ca_file = environment(client->ca_file, "CAISSON_CA_FILE");
    code = cli_server_find(client);
    if (code == CLI_OK) {
        cli_failover_setup(client, typed, is_pinned);
        own_node_administer(client, NULL);
    }
    if (code == CLI_OK && client->user != NULL && client->password == NULL &&
        client->password_file == NULL && getenv("CAISSON_PASSWORD") == NULL) {
        code = ask_password(client);
    }
    return code;
}

/* Standard input and pipes can be read only once, but a command may send several requests. */
static char *read_once(const char *path)
{
    static char *secret;

    if (secret == NULL) {
        secret = cli_read_secret(path);
    }
    return secret != NULL ? memory_string(secret) : NULL;
}

char *cli_client_password(const struct cli_client *client)
{
    const char *value = getenv("CAISSON_PASSWORD");

    if (client->password != NULL) {
        return memory_string(client->password);
    }
    if (client->password_file != NULL) {
        return cli_is_regular(client->password_file) ? cli_read_secret(client->password_file)
                                                     : read_once(client->password_file);
    }
    return memory_string(value == NULL ? "" : value);
}

static bool is_same_machine(const struct cli_client *client, const struct cli_call *call)
{
    return client->is_same_machine || call->is_same_machine;
}

static void begin(struct blocking *http, const struct cli_client *client,
                  const struct cli_call *call, const char *url, const char *password)
{
    const struct blocking_request request = {
        .url = url,
        .user = client->user,
        .password = password,
        .admin = client->admin,
        .agent = BLOCKING_AGENT,
        .ca_file = client->ca_file,
        .trusts_anybody = is_same_machine(client, call),
        .is_direct = is_same_machine(client, call),
        .sends_once = strcmp(call->method, "GET") != 0,
        .connect_ms = CONNECT_MS,
        .patience_ms = cli_failover_patience_ms(client->server),
        .timeout_ms = call->timeout_ms > 0 ? call->timeout_ms : TIMEOUT_MS,
    };

    blocking_begin(http, &request);
    if (client->bearer != NULL) {
        blocking_header(http, "Authorization: Bearer %s", client->bearer);
    }
    if (call->body != NULL) {
        blocking_header(http, "Content-Type: application/json");
    }
    if (call->idempotency_key != NULL) {
        blocking_header(http, "Idempotency-Key: %s", call->idempotency_key);
    }
    if (call->seen > 0) {
        blocking_header(http, "X-Settings-Seen: %llu", (unsigned long long)call->seen);
    }
    blocking_header(http, "Accept: application/json");
}

/* A hint for a wrong port, scheme or host name. */
static const char *advice(CURLcode code, const char *text)
{
    if (code == CURLE_PEER_FAILED_VERIFICATION && strstr(text, "subject name") != NULL) {
        return "; use a name from its certificate, and point that name to this address in "
               "/etc/hosts if need be, or add this name to tls.names or to the certificate";
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION && strstr(text, "has expired") != NULL) {
        return "; renew the server's certificate, or check this machine's clock";
    }
    return code == CURLE_PEER_FAILED_VERIFICATION
               ? "; use --ca-file to specify the CA to trust. Unless the registry was given a "
                 "certificate, that is tls/ca.crt in the data directory of each node"
           : code == CURLE_GOT_NOTHING ? "; check that this is the client port"
           : code == CURLE_SSL_CONNECT_ERROR && strstr(text, "wrong version number") != NULL
               ? "; the server uses plain HTTP: use http://"
               : "";
}

static int report(const struct cli_call *call, enum cli_exit code, const struct reason *why)
{
    return call->is_repeated || call->is_quiet ? (int)code : cli_fail(code, "%s", why->text);
}

static int transport_failed(const struct cli_client *client, const struct cli_call *call,
                            const struct blocking *http, struct reason *why)
{
    bool nobody = http->code == CURLE_COULDNT_CONNECT || http->code == CURLE_OPERATION_TIMEDOUT;
    const char *text = blocking_error(http);
    char proxy[CLI_PROXY_HINT_MAX];

    if (http->code == CURLE_SSL_CACERT_BADFILE) {
        bool is_wrong_file = client->ca_file != NULL && cli_is_regular(client->ca_file);

        reason_set(why, "the trusted CAs cannot be read: %s", text);
        return report(call, is_wrong_file ? CLI_USAGE : CLI_FAILED, why);
    }
    /* libcurl's text would have the time of the last short try, and not that of the search. */
    if (nobody && cli_failover_patience_ms(client->server) > 0) {
        text = "none of its addresses accepted a connection in time";
    }
    cli_proxy_hint(client->server, proxy);
    reason_set(why, "%s %s: %s%s%s", client->server, blocking_symptom(http), text,
               nobody && client->is_implied
                   ? "; to use another node or registry, run: caisson login HOST"
                   : advice(http->code, text),
               proxy);
    return report(call, nobody ? CLI_NO_QUORUM : CLI_FAILED, why);
}

static int unreadable(const struct cli_client *client, const struct cli_call *call,
                      const char *text, struct cli_reply *reply)
{
    json_decref(reply->body);
    reply->body = NULL;
    reason_set(&reply->why, "the response from %s to %s %.*s cannot be read: %s%s", client->server,
               call->method, (int)strcspn(call->path, "?"), call->path, text, reply->proxy);
    return report(call, CLI_FAILED, &reply->why);
}

static bool is_success(const struct cli_reply *reply)
{
    return reply->status >= 200 && reply->status < 300;
}

/* Parse a complete answer into the reply. type: its Content-Type. */
static int read_answer(const struct cli_client *client, const struct cli_call *call,
                       const char *type, struct bytes text, struct cli_reply *reply)
{
    const struct answer_form *form = answer_form_of(call->method, call->path);
    struct reason why = {""};
    /* The size limits the number of values well enough. */
    enum error error = json_parse_foreign(text, CLI_REPLY_MAX, CLI_REPLY_MAX, &reply->body, &why);

    if (error != OK) { /* Perhaps a proxy answered, not a node. */
        cli_proxy_hint(client->server, reply->proxy);
    }
    if (!is_success(reply) ||
        (reply->status == 204 && form->member == NULL && strcmp(call->method, "GET") != 0)) {
        return CLI_OK;
    }
    if (call->text_type != NULL) {
        error = strncmp(type, call->text_type, strlen(call->text_type)) == 0
                    ? OK
                    : fail(&why, ERROR_INVALID, "it is not %s", call->text_type);
    } else if (error == OK) {
        error = answer_check(form, reply->body, &why);
    }
    return error == OK ? CLI_OK : unreadable(client, call, why.text, reply);
}

static enum reason_code reason_of(struct blocking *http, const struct cli_reply *reply)
{
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);

    if (error != NULL) {
        return error_reason_of(error);
    }
    return reason_code_parse(bytes_of_string(blocking_answer_header(http, REASON_HEADER, 0)));
}

static void print_pattern_notes(const struct blocking *http)
{
    for (size_t i = 0; blocking_answer_header(http, PATTERN_HEADER, i)[0] != '\0'; i++) {
        json_t *note = json_loads(blocking_answer_header(http, PATTERN_HEADER, i), 0, NULL);

        cli_print_pattern_note(note);
        json_decref(note);
    }
}

/* Fill the reply from a request that has run. text: the body of its answer. */
static int conclude(struct blocking *http, const struct cli_client *client,
                    const struct cli_call *call, struct buffer *text, struct cli_reply *reply)
{
    int code;

    reply->status = http->status;
    reply->text_size = text->size;
    reply->text = memcpy(memory_alloc(text->size + 1), buffer_string(text), text->size + 1);
    if (buffer_status(text) != OK) {
        return unreadable(client, call, "it is longer than 16 MiB", reply);
    }
    if (http->code != CURLE_OK) {
        long system_error = 0;

        curl_easy_getinfo(http->easy, CURLINFO_OS_ERRNO, &system_error);
        reply->is_refused = http->code == CURLE_COULDNT_CONNECT && system_error == ECONNREFUSED;
        return transport_failed(client, call, http, &reply->why);
    }
    reply->index = strtoull(blocking_answer_header(http, "X-Raft-Index", 0), NULL, 10);
    code = read_answer(client, call, blocking_answer_header(http, "Content-Type", 0),
                       buffer_view(text), reply);
    reply->why.code = reason_of(http, reply);
    if (code == CLI_OK && is_success(reply) && !call->is_quiet) {
        print_pattern_notes(http);
    }
    return code;
}

/* The page of a list to ask for. */
struct page {
    const struct paging *paging;
    size_t n;
    char after[CLI_URL_MAX]; /* Empty: from the start. */
};

static void write_url(struct buffer *url, const char *server, const char *path,
                      const struct page *page)
{
    size_t size = strlen(server);

    buffer_print(url, "%.*s%s", (int)size - (server[size - 1] == '/'), server, path);
    if (page != NULL) {
        buffer_print(url, "%cn=%zu", strchr(path, '?') != NULL ? '&' : '?', page->n);
    }
    if (page != NULL && page->after[0] != '\0') {
        buffer_print(url, "&%s=%s", page->paging->parameter, page->after);
    }
}

/* The requests of one call. */
struct asking {
    struct blocking *http;
    bool uses_login; /* The client has the key of `caisson login`, so it may fail over. */
};

/* Send one request to client->server, and append its answer to text. CLI_OK even if there was no
 * answer; otherwise an exit code after a message. */
static int perform(struct blocking *http, const struct cli_client *client,
                   const struct cli_call *call, const struct page *page, struct buffer *text)
{
    char *password = cli_client_password(client);
    struct buffer url, body;
    struct bytes sent;
    int code = CLI_OK;

    if (password == NULL) {
        return CLI_USAGE;
    }
    buffer_init(&url, CLI_URL_MAX);
    buffer_init(&body, CLI_REPLY_MAX);
    write_url(&url, client->server, call->path, page);
    if (call->body != NULL) {
        json_write(&body, call->body);
    }
    sent = buffer_view(&body);
    begin(http, client, call, buffer_string(&url), password);
    blocking_method(http, call->method, call->body != NULL ? &sent : NULL);
    if (buffer_status(&url) == OK && buffer_status(&body) == OK) {
        (void)blocking_run(http, text);
    } else {
        code = cli_fail(CLI_FAILED, "this request is too large to be sent");
    }
    memory_wipe(password, strlen(password));
    free(password);
    buffer_release(&body);
    buffer_release(&url);
    return code;
}

static bool is_outage(const struct blocking *http)
{
    return http->code != CURLE_OK || http->status == 503;
}

/* After an outage at url: should another node get it? That is then in url. A change that was sent
 * may have been applied, even after a 503, so it is never repeated. */
static bool moves_on(const struct blocking *http, const char *server, const struct cli_call *call,
                     char url[CLI_SERVER_MAX])
{
    char next[CLI_SERVER_MAX];

    if ((!blocking_is_unsent(http) && strcmp(call->method, "GET") != 0) ||
        !cli_failover_target(server, next) || strcmp(next, url) == 0) {
        return false;
    }
    memcpy(url, next, sizeof next);
    return true;
}

/* Returns true, after a pause, if the node was too busy for a read that should be sent again.
 * Somebody waits for the command, so the pauses are the node's own, and do not grow. */
static bool waits_for_room(const struct blocking *http, const struct cli_call *call,
                           unsigned *tries)
{
    uint64_t wait_ms;

    if (http->code != CURLE_OK || http->status != 429 || strcmp(call->method, "GET") != 0 ||
        ++*tries > BUSY_TRIES ||
        !retry_after_read(bytes_of_string(blocking_answer_header(http, "Retry-After", 0)),
                          clock_wall_ms(), &wait_ms) ||
        wait_ms > BUSY_WAIT_MS) {
        return false;
    }
    uv_sleep((unsigned)wait_ms);
    return true;
}

/* One request. page: NULL if the route has no pages. */
static int ask(const struct asking *asking, const struct cli_client *client,
               const struct cli_call *call, const struct page *page, struct cli_reply *reply)
{
    struct cli_client at = *client;
    char url[CLI_SERVER_MAX];
    struct buffer text;
    struct retry retry = retry_within(RETRY_LIMIT_MS);
    unsigned n_busy = 0;
    int code;

    *reply = (struct cli_reply){};
    if (asking->uses_login) {
        at.server = url;
        if (!cli_failover_target(client->server, url)) {
            reason_set(&reply->why, CLI_UNPROVEN, url);
            return report(call, CLI_NO_QUORUM, &reply->why);
        }
    }
    /* A check of readiness must not hide a node that is not ready. */
    if (!is_same_machine(client, call) && strncmp(call->path, "/readyz", 7) != 0) {
        cli_failover_address(at.server, client->ca_file);
    }
    for (unsigned n = 1;; n++) {
        buffer_init(&text, CLI_REPLY_MAX);
        do {
            buffer_clear(&text);
            code = perform(asking->http, &at, call, page, &text);
        } while (code == CLI_OK &&
                 (call->is_patient
                      ? cli_awaits_retry(&retry, at.server, asking->http, buffer_view(&text))
                      : waits_for_room(asking->http, call, &n_busy)));
        if (code != CLI_OK || !is_outage(asking->http)) {
            break;
        }
        cli_failover_doubt();
        if (!asking->uses_login || n == NODES_MAX ||
            !moves_on(asking->http, client->server, call, url)) {
            break;
        }
        buffer_release(&text);
    }
    code = code == CLI_OK ? conclude(asking->http, &at, call, &text, reply) : code;
    buffer_release(&text);
    return code;
}

/* Move after to the position of the next page; empty: there is none. Returns what is wrong with the
 * page, or NULL. */
static const char *turn_page(const struct answer_form *form, const json_t *page,
                             char after[CLI_URL_MAX])
{
    const char *wrong = NULL;
    struct buffer next;

    buffer_init(&next, CLI_URL_MAX - 1);
    if (answer_next(form, page, &next) && (next.size == 0 || buffer_status(&next) != OK ||
                                           bytes_equal_string(buffer_view(&next), after))) {
        wrong = "it has no cursor for the next page";
    } else if (after[0] != '\0' && strcmp(form->paging->parameter, "last") == 0 &&
               json_object_get(page, "last") == NULL) {
        wrong = "a node that runs an earlier version restarted the list: upgrade all nodes";
    }
    snprintf(after, CLI_URL_MAX, "%s", buffer_string(&next));
    buffer_release(&next);
    return wrong;
}

/* Read a list to its end. If a page fails, the reply is that page's. */
static int ask_pages(const struct asking *asking, const struct cli_client *client,
                     const struct cli_call *call, const struct answer_form *form,
                     struct cli_reply *reply)
{
    size_t left = call->most > 0 ? call->most : SIZE_MAX;
    struct page page = {.paging = form->paging};
    json_t *all = NULL;

    snprintf(page.after, sizeof page.after, "%s", call->after != NULL ? call->after : "");
    for (;;) {
        const char *wrong;
        size_t n;
        int code;

        page.n = left < form->paging->n ? left : form->paging->n;
        code = ask(asking, client, call, &page, reply);
        if (code != CLI_OK || !is_success(reply)) {
            json_decref(all);
            return code;
        }
        wrong = turn_page(form, reply->body, page.after);
        if (wrong != NULL) {
            json_decref(all);
            return unreadable(client, call, wrong, reply);
        }
        n = json_array_size(json_object_get(reply->body, form->member));
        left -= n < left ? n : left;
        if (call->page_cb != NULL) {
            left = call->page_cb(call->data, reply->body) ? left : 0;
        } else if (all != NULL) {
            answer_join(form, all, reply->body);
            json_decref(reply->body);
            reply->body = all;
        }
        if (page.after[0] == '\0' || left == 0) {
            return CLI_OK;
        }
        all = call->page_cb == NULL ? json_incref(reply->body) : NULL;
        cli_reply_release(reply);
    }
}

int cli_request(const struct cli_client *client, const struct cli_call *call,
                struct cli_reply *reply)
{
    const struct answer_form *form = answer_form_of(call->method, call->path);
    struct cli_client known = *client;
    struct own_key key;
    bool has_key = client->user == NULL && client->bearer == NULL && !client->ignores_login &&
                   !is_same_machine(client, call) && own_key_find_at(client->server, &key);
    const struct asking asking = {blocking_new_sharing(), has_key};
    int code;

    PRE(client->server != NULL && call->path[0] == '/');
    PRE(!is_same_machine(client, call) || client->user == NULL);
    if (has_key) {
        known.user = key.user;
        known.password = key.password;
    }
    code = form->paging != NULL ? ask_pages(&asking, &known, call, form, reply)
                                : ask(&asking, &known, call, NULL, reply);
    if (reply->status == 401 && client->user == NULL && client->bearer == NULL &&
        !client->ignores_login) {
        reply->wants_login_at = client->server;
    }
    blocking_free(asking.http);
    json_decref(call->body);
    if (has_key) {
        own_key_release(&key);
    }
    return code;
}

static int exit_of_status(const struct cli_reply *reply)
{
    switch (reply->status) {
    case 400:
        return CLI_USAGE;
    case 403:
    case 412:
    case 423:
        return CLI_BLOCKED;
    case 409:
        return CLI_CONFLICT;
    case 503:
        return CLI_NO_QUORUM;
    default:
        return CLI_FAILED;
    }
}

int cli_reply_check(const struct cli_reply *reply)
{
    json_t *errors = json_object_get(reply->body, "errors");
    const char *waits = reply->status == 202 && json_object_get(reply->body, "wanted") != NULL
                            ? json_member_string(reply->body, "message")
                            : NULL;
    json_t *error;
    size_t i;

    if (is_success(reply)) {
        return waits != NULL ? cli_fail(CLI_WAITING, "%s", waits) : CLI_OK;
    }
    if (json_array_size(errors) == 0) {
        return cli_fail((enum cli_exit)exit_of_status(reply),
                        "the server responded with status %ld%s%s", reply->status,
                        reply->status == 401   ? ": log in with --user and --password-file"
                        : reply->status == 407 ? ": the proxy requires authentication: set its URL "
                                                 "to http://USER:PASSWORD@HOST:PORT"
                                               : "",
                        reply->proxy);
    }
    json_array_foreach(errors, i, error)
    {
        const char *code = json_member_string(error, "code");
        const char *message = json_member_string(error, "message");
        cli_fail(CLI_FAILED, "%s (%s, %ld)", message == NULL ? "no reason given" : message,
                 code == NULL ? "UNKNOWN" : code, reply->status);
    }
    if (reply->wants_login_at != NULL && cli_failover_is_unproven(reply->wants_login_at)) {
        cli_note(CLI_UNPROVEN "; to send a password instead, add --user NAME",
                 reply->wants_login_at);
    } else if (reply->wants_login_at != NULL) {
        char host[OWN_NODE_HOST_MAX];

        cli_note("you are not logged in to this server, or your login has expired; %srun: caisson "
                 "login %s",
                 own_node_needs_sudo(reply->wants_login_at) ? "use sudo, or " : "",
                 own_node_login_host(reply->wants_login_at, host)
                     ? host
                     : cli_failover_login_url(reply->wants_login_at));
    }
    return exit_of_status(reply);
}

int cli_send(const struct cli_client *client, const struct cli_call *call, struct cli_reply *reply)
{
    int code = cli_request(client, call, reply);

    if (code == CLI_OK) {
        code = cli_reply_check(reply);
    }
    if (code != CLI_OK) {
        cli_reply_release(reply);
    }
    return code;
}

int cli_fetch(const struct cli_client *client, const struct cli_call *call, json_t **out)
{
    struct cli_reply reply;
    int code = cli_send(client, call, &reply);

    if (out != NULL) {
        *out = json_incref(reply.body);
    }
    cli_reply_release(&reply);
    return code;
}

int cli_fetch_or_new(const struct cli_client *client, const char *path, json_t **out)
{
    struct cli_reply reply;
    int code = cli_request(client, &(struct cli_call){.method = "GET", .path = path}, &reply);

    if (code == CLI_OK && reply.status != 404) {
        code = cli_reply_check(&reply);
    }
    *out = code != CLI_OK ? NULL : reply.status == 404 ? json_object() : json_incref(reply.body);
    cli_reply_release(&reply);
    return code;
}

void cli_reply_print(const struct cli_reply *reply)
{
    if (reply->body != NULL) {
        cli_print_data(reply->body);
    } else if (reply->text != NULL) {
        printf("%s\n", reply->text);
    }
}

void cli_reply_release(struct cli_reply *reply)
{
    json_decref(reply->body);
    free(reply->text);
    *reply = (struct cli_reply){};
}

int cli_show(const struct cli_client *client, const struct cli_call *call,
             void (*print)(const json_t *body), int (*judge)(const json_t *body))
{
    struct cli_reply reply;
    int code = cli_send(client, call, &reply);

    if (code == CLI_OK && cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (code == CLI_OK && print != NULL) {
        print(reply.body);
    }
    if (code == CLI_OK && judge != NULL) {
        code = judge(reply.body);
    }
    cli_reply_release(&reply);
    return code;
}

int cli_get(const struct cli_client *client, const char *path, void (*print)(const json_t *body))
{
    return cli_show(client, &(struct cli_call){.method = "GET", .path = path}, print, NULL);
}

void cli_add_text(json_t *body, const char *key, const char *text)
{
    if (text != NULL) {
        json_object_set_new(body, key, json_string(text));
    }
}

void cli_add_list(json_t *body, const char *key, const struct cli_list *list)
{
    if (list->n > 0) {
        json_t *texts = json_array();

        for (size_t i = 0; i < list->n; i++) {
            json_array_append_new(texts, json_string(list->items[i]));
        }
        json_object_set_new(body, key, texts);
    }
}

void cli_add_force(json_t *body, bool is_forced)
{
    if (is_forced) {
        json_object_set_new(body, "force", json_true());
    }
}
