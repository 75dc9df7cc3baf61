#include "cli/login/job_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/retry.h"
#include "node/access/issuers/jwt.h"
#include "node/core/peers/blocking.h"
#include "node/core/secret_file.h"

#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int EXCHANGE_MS = 30000; /* The kubelet waits for a minute. */
constexpr int CONNECT_MS = 5000;
constexpr int GITHUB_MS = 20000; /* For one attempt. */
constexpr size_t ANSWER_MAX = 1 << 20;
#define MOUNT       "/var/run/secrets/caisson/token" /* Default path of a pod's projected token. */
#define AUDIENCE_OK "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~"

/* Read to the end of the file, and trim white space after the token. False: empty, or too long. */
static bool read_all(int fd, struct buffer *out)
{
    char piece[4096];
    ssize_t n;

    while ((n = read(fd, piece, sizeof piece)) > 0) {
        buffer_append(out, bytes_of(piece, (size_t)n));
    }
    if (buffer_status(out) == OK) {
        plain_text_decode(out);
    }
    while (out->size > 0 && out->data[out->size - 1] <= ' ') {
        buffer_set_size(out, out->size - 1);
    }
    return n == 0 && out->size > 0 && buffer_status(out) == OK;
}

static int read_file(const char *path, struct buffer *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read_all(fd, out);

    if (fd >= 0) {
        close(fd);
    }
    return is_read ? CLI_OK : cli_fail(CLI_FAILED, "%s does not contain a job token", path);
}

/* --- the platforms ---------------------------------------------------------------------------- */

static void request_from_github(struct blocking *http, const char *url, const char *secret,
                                struct buffer *answer)
{
    struct retry retry = retry_within(RETRY_LIMIT_MS);

    do {
        buffer_clear(answer);
        blocking_begin(http, &(struct blocking_request){.url = url,
                                                        .agent = BLOCKING_AGENT,
                                                        .connect_ms = CONNECT_MS,
                                                        .timeout_ms = GITHUB_MS});
        blocking_header(http, "Authorization: Bearer %s", secret);
        blocking_header(http, "Accept: application/json");
        (void)blocking_run(http, answer);
    } while (cli_awaits_retry(&retry, "GitHub", http, buffer_view(answer)));
}

/* GitHub Actions returns tokens from a URL of the job, which already has a query. */
static int ask_github(const char *url, const char *audience, struct buffer *out)
{
    const char *secret = cli_variable("ACTIONS_ID_TOKEN_REQUEST_TOKEN");
    const char *host = strstr(url, "://");
    char proxy[CLI_PROXY_HINT_MAX];
    struct blocking *http;
    struct buffer answer;
    struct reason what;
    json_t *body = NULL;
    bool is_absent;

    if (host == NULL || strchr(host + 3, '/') == NULL || secret == NULL) {
        return cli_fail(CLI_FAILED,
                        "ACTIONS_ID_TOKEN_REQUEST_URL and _TOKEN do not contain a valid URL and "
                        "token: does the job have \"permissions: id-token: write\"?");
    }
    http = blocking_new();
    buffer_init(&answer, ANSWER_MAX);
    request_from_github(
        http, CLI_PATH("%s%caudience=%s", url, strchr(url, '?') != NULL ? '&' : '?', audience),
        secret, &answer);
    if (http->code == CURLE_OK && http->status == 200 &&
        json_parse(buffer_view(&answer), ANSWER_MAX, &body, NULL) == OK) {
        buffer_append(out, json_member_bytes(body, "value"));
        json_decref(body);
    }
    cli_describe_failure(http, buffer_view(&answer), &what);
    cli_proxy_hint(url, proxy);
    /* Scripts know this exit code for a server that cannot be reached. */
    is_absent = http->code == CURLE_COULDNT_CONNECT || http->code == CURLE_OPERATION_TIMEDOUT;
    secret_release(&answer);
    blocking_free(http);
    return out->size > 0
               ? CLI_OK
               : cli_fail(is_absent ? CLI_NO_QUORUM : CLI_FAILED,
                          "GitHub returned no token for the job: it %s%s", what.text, proxy);
}

/* Run a program of the platform that prints the token. */
static int ask_program(const char *const *arguments, struct buffer *out)
{
    posix_spawn_file_actions_t actions;
    int ends[2], status = -1;
    bool is_read = false;
    pid_t pid;

    CHECK(pipe2(ends, O_CLOEXEC) == 0 && posix_spawn_file_actions_init(&actions) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) == 0);
    if (posix_spawnp(&pid, arguments[0], &actions, NULL, (char *const *)(uintptr_t)arguments,
                     environ) == 0) {
        close(ends[1]);
        ends[1] = -1;
        is_read = read_all(ends[0], out);
        (void)waitpid(pid, &status, 0);
    }
    close(ends[0]);
    if (ends[1] >= 0) {
        close(ends[1]);
    }
    posix_spawn_file_actions_destroy(&actions);
    return is_read && status == 0
               ? CLI_OK
               : cli_fail(CLI_FAILED, "%s returned no token for the job", arguments[0]);
}

/* Buildkite's tokens have the IDs that trust rules need only on request. A job may name its own
 * list of such claims, which the agent reads. */
static int ask_buildkite(const char *audience, struct buffer *out)
{
    const char *option = cli_variable("BUILDKITE_OIDC_TOKEN_CLAIMS") == NULL ? "--claim" : NULL;
    const char *const arguments[] = {"buildkite-agent",
                                     "oidc",
                                     "request-token",
                                     "--audience",
                                     audience,
                                     option,
                                     "organization_id,pipeline_id",
                                     NULL};

    return ask_program(arguments, out);
}

static int find_token(const char *audience, struct buffer *out)
{
    const char *given = cli_variable("CAISSON_ID_TOKEN"); /* GitLab: see the job's id_tokens. */
    const char *file = cli_variable("CAISSON_ID_TOKEN_FILE");
    const char *github = cli_variable("ACTIONS_ID_TOKEN_REQUEST_URL");
    const char *circle = cli_variable("CIRCLE_OIDC_TOKEN_V2");

    if (given != NULL) {
        buffer_append_string(out, given);
        return CLI_OK;
    }
    if (file != NULL) {
        return read_file(file, out);
    }
    if (github != NULL) {
        return ask_github(github, audience, out);
    }
    if (cli_variable("BUILDKITE_JOB_ID") != NULL) {
        return ask_buildkite(audience, out);
    }
    if (circle != NULL) {
        buffer_append_string(out, circle);
        return CLI_OK;
    }
    if (access(MOUNT, R_OK) == 0) {
        return read_file(MOUNT, out);
    }
    if (cli_variable("GITHUB_ACTIONS") != NULL) {
        return cli_fail(
            CLI_FAILED,
            "GitHub did not give this job a token: the job needs \"permissions: id-token: write\"");
    }
    if (cli_variable("GITLAB_CI") != NULL) {
        return cli_fail(CLI_FAILED,
                        "GitLab did not give this job a token: the job needs \"id_tokens: "
                        "CAISSON_ID_TOKEN: aud: %s\"",
                        audience);
    }
    return cli_fail(CLI_FAILED,
                    "this job has no token: set CAISSON_ID_TOKEN or CAISSON_ID_TOKEN_FILE");
}

/* --- the exchange ----------------------------------------------------------------------------- */

static int exchange(const struct cli_client *client, const char *token, bool is_patient,
                    json_t **out)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/access/exchange",
                                  .is_patient = is_patient,
                                  .timeout_ms = EXCHANGE_MS};
    const struct cli_client job = {
        .server = client->server, .ca_file = client->ca_file, .bearer = token};

    return cli_fetch(&job, &call, out);
}

/* The kubelet repeats a failed pull itself. */
int cli_token_key(const struct cli_client *client, const char *token, json_t **out)
{
    return exchange(client, token, false, out);
}

int cli_job_key(const struct cli_client *client, const char *audience, json_t **out)
{
    struct buffer token;
    int code;

    *out = NULL;
    if (audience[0] == '\0' || audience[strspn(audience, AUDIENCE_OK ":/")] != '\0') {
        return cli_fail(CLI_USAGE,
                        "an audience can contain only letters, digits and '-._~:/', not '%s'",
                        audience);
    }
    buffer_init(&token, JWT_MAX);
    code = find_token(audience, &token);
    if (code == CLI_OK) {
        code = exchange(client, buffer_string(&token), true, out);
    }
    memory_wipe(token.data, token.size);
    buffer_release(&token);
    return code;
}
