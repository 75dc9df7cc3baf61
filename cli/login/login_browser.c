/* `caisson login` through a browser, as RFC 8252 describes for native programs: the browser returns
 * to a port on this machine with a code, which is useless without the verifier that stays here. */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/sha256.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/login/browser.h"
#include "cli/login/login_sign_on.h"
#include "cli/report.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr uint64_t WAIT_MS = 5 * 60 * 1000;
constexpr int READ_MS = 5000;
constexpr int REQUEST_MAX = 16384;
constexpr int URL_MAX = 2048;
constexpr int RANDOM_SIZE = 32;
constexpr int RANDOM_TEXT = 2 * RANDOM_SIZE + 1;

struct visit {
    int listener;
    unsigned port;
    char state[RANDOM_TEXT], verifier[RANDOM_TEXT];
    char code[REQUEST_MAX];
    struct reason refusal; /* In place of a code: why the login failed. */
};

/* --- the port --------------------------------------------------------------------------------- */

static int listen_here(struct visit *visit)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;

    visit->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (visit->listener < 0 ||
        bind(visit->listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(visit->listener, 8) != 0 ||
        getsockname(visit->listener, (struct sockaddr *)&address, &size) != 0) {
        return cli_fail(CLI_FAILED, "cannot listen on 127.0.0.1: %m");
    }
    visit->port = ntohs(address.sin_port);
    return CLI_OK;
}

static bool wait_for(int descriptor, uint64_t end_ms)
{
    struct pollfd poll_on = {.fd = descriptor, .events = POLLIN};
    uint64_t now_ms = clock_monotonic_ms();

    return now_ms < end_ms && poll(&poll_on, 1, (int)(end_ms - now_ms)) == 1;
}

/* Read the head of a request; false: none came. */
static bool read_head(int client, char head[REQUEST_MAX])
{
    uint64_t end_ms = clock_monotonic_ms() + READ_MS;
    size_t n = 0;

    head[0] = '\0';
    while (n < REQUEST_MAX - 1 && strstr(head, "\r\n\r\n") == NULL && wait_for(client, end_ms)) {
        ssize_t got = read(client, head + n, REQUEST_MAX - 1 - n);

        if (got <= 0) {
            break;
        }
        n += (size_t)got;
        head[n] = '\0';
    }
    return strstr(head, "\r\n\r\n") != NULL;
}

static void read_refusal(char *text, struct reason *out)
{
    escape_undo(text, strlen(text));
    snprintf(out->text, sizeof out->text, "%s", text);
    controls_hide(out->text);
}

/* Read "GET /?code=CODE&state=STATE HTTP/1.1", or the same with error=. Only an error has
 * characters that need escapes. */
static bool take_answer(struct visit *visit, char *head)
{
    bool is_code = strncmp(head, "GET /?code=", strlen("GET /?code=")) == 0;
    char *value, *state;

    if (!is_code && strncmp(head, "GET /?error=", strlen("GET /?error=")) != 0) {
        return false;
    }
    value = head + strcspn(head, "=") + 1;
    value[strcspn(value, " \r\n")] = '\0';
    state = strstr(value, "&state=");
    if (state == NULL || strcmp(state + 7, visit->state) != 0) {
        return false;
    }
    *state = '\0';
    if (is_code) {
        snprintf(visit->code, sizeof visit->code, "%s", value);
    } else {
        read_refusal(value, &visit->refusal);
    }
    return true;
}

static void answer(int client, const struct visit *visit, bool is_ours)
{
    const char *status = !is_ours ? "400 Bad Request" : "403 Forbidden";
    const char *text = !is_ours ? "This is not the login that caisson is waiting for."
                                : "The login failed: ";
    char whole[1024];
    int n;

    if (is_ours && visit->code[0] != '\0') {
        status = "200 OK";
        text = "You are logged in. You can close this page.";
    }
    n = snprintf(whole, sizeof whole,
                 "HTTP/1.1 %s\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %zu\r\n"
                 "Cache-Control: no-store\r\nReferrer-Policy: no-referrer\r\n"
                 "X-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n%s%s\n",
                 status, strlen(text) + strlen(visit->refusal.text) + 1, text, visit->refusal.text);
    (void)send(client, whole, (size_t)n, MSG_NOSIGNAL); /* The browser may be gone. */
    (void)shutdown(client, SHUT_WR);
}

static int wait_for_code(struct visit *visit)
{
    uint64_t end_ms = clock_monotonic_ms() + WAIT_MS;
    char head[REQUEST_MAX];
    bool is_ours = false;

    while (!is_ours && wait_for(visit->listener, end_ms)) {
        int client = accept4(visit->listener, NULL, NULL, SOCK_CLOEXEC);

        if (client >= 0 && read_head(client, head)) {
            is_ours = take_answer(visit, head);
            answer(client, visit, is_ours);
        }
        if (client >= 0) {
            close(client);
        }
    }
    memory_wipe(head, sizeof head);
    if (!is_ours) {
        return cli_fail(CLI_FAILED, "the login timed out after five minutes: if the browser shows "
                                    "an error from the provider, contact an administrator");
    }
    return visit->code[0] != '\0' ? CLI_OK : cli_fail(CLI_FAILED, "%s", visit->refusal.text);
}

/* --- the login -------------------------------------------------------------------------------- */

/* SHA-256 as base64url without padding (RFC 7636). */
static void challenge_of(const char *verifier, char challenge[64])
{
    struct bytes text = bytes_of_string(verifier);
    uint8_t hash[SHA256_SIZE];
    struct buffer out;

    sha256_of(&text, 1, hash);
    buffer_init(&out, 64);
    base64_encode_url(bytes_of(hash, sizeof hash), &out);
    snprintf(challenge, 64, "%s", buffer_string(&out));
    buffer_release(&out);
}

static void send_person(const struct cli_client *client, const char *provider, struct visit *visit)
{
    char url[URL_MAX], challenge[64];
    size_t size = strlen(client->server);

    challenge_of(visit->verifier, challenge);
    size -= size > 0 && client->server[size - 1] == '/';
    snprintf(url, sizeof url,
             "%.*s/api/v1/access/start?source=%s&errors=1&port=%u&challenge=%s&state=%s", (int)size,
             client->server, provider, visit->port, challenge, visit->state);
    fprintf(stderr,
            "Continue in your browser. If no page appears, open\n"
            "  %s\n",
            url);
    browser_open(url);
}

static int redeem(const struct cli_client *client, const struct visit *visit,
                  const struct key_request *request, json_t **made)
{
    struct cli_call call = {.method = "POST",
                            .path = request->replaces ? "/api/v1/access/code?replace=true"
                                                      : "/api/v1/access/code",
                            .body = json_deep_copy(request->body)};

    json_object_set_new(call.body, "code", json_string(visit->code));
    json_object_set_new(call.body, "verifier", json_string(visit->verifier));
    return cli_fetch(client, &call, made);
}

int login_by_browser(const struct cli_client *client, const char *provider,
                     const struct key_request *request, json_t **made)
{
    struct visit *visit = memory_zero(sizeof *visit);
    int code = listen_here(visit);

    random_hex(visit->state, RANDOM_SIZE);
    random_hex(visit->verifier, RANDOM_SIZE);
    if (code == CLI_OK) {
        send_person(client, provider, visit);
        code = wait_for_code(visit);
    }
    if (code == CLI_OK) {
        code = redeem(client, visit, request, made);
    }
    if (visit->listener >= 0) {
        close(visit->listener);
    }
    memory_wipe(visit, sizeof *visit);
    free(visit);
    return code;
}
