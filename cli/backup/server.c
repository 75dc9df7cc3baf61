#include "cli/backup/server.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/backup/restore_point.h"
#include "cli/report.h"
#include "cli/transfer/endpoint.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/target.h"
#include "node/api/backup/backups.h"
#include "node/core/peers/blocking.h"
#include "node/remotes/upstream/reader_blob.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#define HOLD_FOR "1h"
constexpr unsigned RENEW_MS = 5 * 60 * 1000;
constexpr unsigned ANSWERED_MS = 5000;
constexpr size_t REFUSAL_MAX = 64 * 1024;

struct server {
    struct target *target;
    struct endpoint *endpoint;
    char path[128]; /* "/api/v1/backups/..." */
    uv_mutex_t lock;
    uint64_t renew_ms; /* Time of the next renewal. */
    uv_mutex_t asking; /* Guards all members below. */
    uint64_t asked_ms; /* Time of the last request by server_answers(); 0: none yet. */
    bool answers;
};

/* --- begin, renew, end ------------------------------------------------------------------------ */

/* query: "", or "?..." */
static enum error change(struct server *server, const char *method, const char *query,
                         struct bytes body, struct reason *why)
{
    char path[sizeof server->path + 32];
    const struct endpoint_ask ask = {.method = method,
                                     .path = path,
                                     .headers = {"Content-Type: application/json"},
                                     .body = body};
    struct endpoint_answer answer;
    enum error error;

    snprintf(path, sizeof path, "%s%s", server->path, query);
    error = endpoint_ask(server->endpoint, &ask, &answer, why);
    if (error == OK && answer.status != 204) {
        error = endpoint_refused(server->endpoint, &answer, "the backup", why);
    }
    endpoint_answer_release(&answer);
    return error;
}

static enum error renew(struct server *server, struct reason *why)
{
    return change(server, "PUT", "", BYTES_LITERAL("{\"for\": \"" HOLD_FOR "\"}"), why);
}

enum error server_open(const struct cli_client *client, struct server **out, struct reason *why)
{
    struct server *server = memory_zero(sizeof *server);
    char name[RESTORE_POINT_NAME_MAX], letters[17];
    enum error error;

    CHECK(uv_mutex_init(&server->lock) == 0);
    CHECK(uv_mutex_init(&server->asking) == 0);
    restore_point_name(clock_wall_ms(), name);
    random_hex(letters, 8);
    CHECK(snprintf(server->path, sizeof server->path, "/api/v1/backups/%s-%s", name, letters) <
          (int)sizeof server->path);
    error = target_open(client, &server->target, why);
    if (error == OK) {
        server->endpoint = target_endpoint(server->target);
        error = renew(server, why);
    }
    if (error != OK) {
        server->endpoint = NULL; /* There is no backup to end. */
        server_close(server, BACKUP_FAILED);
        return error;
    }
    server->renew_ms = clock_monotonic_ms() + RENEW_MS;
    *out = server;
    return OK;
}

void server_close(struct server *server, enum backup_end end)
{
    static const char *const queries[] = {[BACKUP_FAILED] = "",
                                          [BACKUP_PARTIAL] = "?partial=true",
                                          [BACKUP_COMPLETE] = "?complete=true"};
    struct reason why;

    if (server == NULL) {
        return;
    }
    if (server->endpoint != NULL &&
        change(server, "DELETE", queries[end], BYTES_NONE, &why) != OK) {
        cli_note("garbage collection stays paused for up to an hour: %s", why.text);
    }
    target_close(server->target);
    uv_mutex_destroy(&server->lock);
    uv_mutex_destroy(&server->asking);
    free(server);
}

enum error server_go_on(struct server *server, struct reason *why)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool is_due;

    uv_mutex_lock(&server->lock);
    is_due = now_ms >= server->renew_ms;
    if (is_due) {
        server->renew_ms = now_ms + RENEW_MS;
    }
    uv_mutex_unlock(&server->lock);
    return is_due ? renew(server, why) : OK;
}

bool server_answers(struct server *server)
{
    struct reason why;
    bool answers;

    uv_mutex_lock(&server->asking); /* One thread asks, the others wait. */
    if (server->asked_ms == 0 || clock_monotonic_ms() >= server->asked_ms + ANSWERED_MS) {
        server->answers = renew(server, &why) == OK;
        server->asked_ms = clock_monotonic_ms();
    }
    answers = server->answers;
    uv_mutex_unlock(&server->asking);
    return answers;
}

/* --- the state -------------------------------------------------------------------------------- */

struct saving {
    struct blocking *http;
    int fd;
    uint64_t size;
    struct buffer refusal; /* The start of an answer that is not a state. */
    enum error error;      /* The result of writing the file. */
    struct reason why;
};

static size_t save_cb(char *data, size_t one, size_t n, void *arg)
{
    struct saving *saving = arg;
    long status = 0;

    (void)one;
    curl_easy_getinfo(saving->http->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status != 200) {
        buffer_append(&saving->refusal, bytes_of(data, n));
        return n;
    }
    saving->error = durable_write_at(saving->fd, bytes_of(data, n), saving->size, &saving->why);
    saving->size += n;
    return saving->error == OK ? n : 0;
}

static enum error judge(const struct server *server, const struct saving *saving,
                        struct reason *why)
{
    CURLcode code = saving->http->code;
    long status = saving->http->status;
    struct endpoint_answer answer = {.status = status, .body = saving->refusal};

    if (saving->error != OK) {
        return fail(why, saving->error, "%s", saving->why.text);
    }
    if (status != 0 && status != 200) {
        return endpoint_refused(server->endpoint, &answer, "the state", why);
    }
    return code == CURLE_OK && status == 200
               ? OK
               : fail(why, ERROR_UNAVAILABLE,
                      "the download of the metadata snapshot was interrupted: %s",
                      curl_easy_strerror(code));
}

/* An interrupted download cannot be resumed: the next request returns a later state, from its
 * beginning. */
static enum error read_state_size(const struct blocking *http, struct saved_state *out,
                                  struct reason *why)
{
    struct bytes text = bytes_of_string(blocking_answer_header(http, STATE_SIZE_HEADER, 0));

    return bytes_to_uint(text, &out->state_size) == OK && out->state_size < out->size
               ? OK
               : fail(why, ERROR_UNSUPPORTED,
                      "the node sent no inventory of its content: if it runs a version before "
                      "0.11, make the backup with the caisson program of that version");
}

enum error server_save_state(struct server *server, int fd, struct saved_state *out,
                             struct reason *why)
{
    bool is_again = true;
    unsigned tries = 0;
    enum error error = OK;
    char path[160];

    snprintf(path, sizeof path, "%s/state?inventory=true", server->path);
    while (is_again) {
        struct saving saving = {.fd = fd};

        if (ftruncate(fd, 0) != 0) {
            return fail(why, ERROR_IO, "the metadata snapshot cannot be written");
        }
        buffer_init(&saving.refusal, REFUSAL_MAX);
        /* Slow: the node writes the whole state to its disk before it answers. */
        saving.http = endpoint_take(server->endpoint, path, true);
        curl_easy_setopt(saving.http->easy, CURLOPT_WRITEFUNCTION, save_cb);
        curl_easy_setopt(saving.http->easy, CURLOPT_WRITEDATA, &saving);
        (void)blocking_run(saving.http, NULL);
        error = judge(server, &saving, why);
        *out = (struct saved_state){.size = saving.size};
        error = error != OK ? error : read_state_size(saving.http, out, why);
        is_again = error == ERROR_UNAVAILABLE && endpoint_pause(saving.http, &tries);
        buffer_release(&saving.refusal);
        blocking_free(saving.http);
    }
    return error;
}

/* --- content ---------------------------------------------------------------------------------- */

enum error server_read(struct server *server, const struct digest *digest, uint64_t size,
                       struct source_stream **out, struct reason *why)
{
    char path[sizeof server->path + DIGEST_TEXT_MAX + 8], text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    snprintf(path, sizeof path, "%s/blobs/%s", server->path, text);
    return registry_source_stream(endpoint_reader(server->endpoint),
                                  &(struct reader_blob_ask){.path = path, .size = size}, out, why);
}
