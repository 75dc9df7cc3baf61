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
#include "node/access/issuers/jwt.h"

#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXCHANGE_MS 30000                            /* The kubelet waits for a minute. */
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

/* GitHub Actions returns tokens from a URL of the job, which already has a query. */
static int ask_github(const char *url, const char *audience, struct buffer *out)
{
    const char *secret = cli_variable("ACTIONS_ID_TOKEN_REQUEST_TOKEN");
    const char *host = strstr(url, "://"), *path = host != NULL ? strchr(host + 3, '/') : NULL;
    struct cli_client client = {.bearer = secret};
    struct cli_call call = {.method = "GET"};
    struct cli_reply reply;
    struct buffer server, target;
    int code;

    if (path == NULL || secret == NULL) {
        return cli_fail(CLI_FAILED,
                        "ACTIONS_ID_TOKEN_REQUEST_URL and _TOKEN do not contain a valid URL and "
                        "token: does the job have \"permissions: id-token: write\"?");
    }
    buffer_init(&server, 4096);
    buffer_init(&target, 8192);
    buffer_append(&server, bytes_of(url, (size_t)(path - url)));
    buffer_print(&target, "%s%caudience=%s", path, strchr(path, '?') != NULL ? '&' : '?', audience);
    client.server = buffer_string(&server);
    call.path = buffer_string(&target);
    code = cli_request(&client, &call, &reply);
    if (code == CLI_OK && reply.status == 200) {
        buffer_append(out, json_member_bytes(reply.body, "value"));
    }
    if (code == CLI_OK && out->size == 0) {
        code =
            cli_fail(CLI_FAILED, "GitHub returned no token for the job: status %ld", reply.status);
    }
    cli_reply_release(&reply);
    buffer_release(&server);
    buffer_release(&target);
    return code;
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

int cli_token_key(const struct cli_client *client, const char *token, json_t **out)
{
    const struct cli_call call = {
        .method = "POST", .path = "/api/v1/access/exchange", .timeout_ms = EXCHANGE_MS};
    const struct cli_client job = {
        .server = client->server, .ca_file = client->ca_file, .bearer = token};

    return cli_fetch(&job, &call, out);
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
        code = cli_token_key(client, buffer_string(&token), out);
    }
    memory_wipe(token.data, token.size);
    buffer_release(&token);
    return code;
}
