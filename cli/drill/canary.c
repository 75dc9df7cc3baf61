/* The canary clients. Each node has its own writer and reader, so that a node that hangs cannot
 * hold all of them, unless they go through a load balancer. Every operation is recorded with its
 * result. A manifest is a few hundred bytes: an empty configuration, an empty layer, and the number
 * of the push in its annotations.
 *
 * Nothing is deleted before the end. A deletion waits for a node that hangs, and that would be
 * measured as a gap between writes. */

#include "cli/drill/canary.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/drill/drill.h"
#include "cli/drill/history.h"
#include "cli/drill/http.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int WRITER_PACE_MS = 25;
constexpr int READER_PACE_MS = 15;
constexpr int FAILED_WAIT_MS = 60;
constexpr int FINAL_MS = 10000; /* Time limit for repeating a failed final read. */
constexpr int FINAL_PACE_MS = 100;
constexpr int CLEAN_MS = 30000;    /* Deleting may take this much longer than the drill took. */
constexpr size_t WRITERS_MIN = 3;  /* Even at a single node, writes must overlap. */
constexpr size_t NEWEST_READ = 16; /* So many of a writer's manifests are read at every node. */

/* --- operations ------------------------------------------------------------------------------- */

static void manifest_path(const struct drill_setup *setup, unsigned key, char path[PATH_SIZE])
{
    snprintf(path, PATH_SIZE, "/v2/%s/manifests/" DRILL_TAG_PREFIX "%.12s-%u", setup->repository,
             setup->id, key);
}

static void record(struct canary_client *client, struct drill_operation *operation, long status)
{
    operation->to_us = drill_now_us(client->canary->setup);
    operation->status = status;
    operation->client = client->number;
    snprintf(operation->error, sizeof operation->error, "%s", client->http.error);
    drill_history_add(client->canary->history, operation);
}

static void write_manifest(const struct drill_setup *setup, uint64_t value, struct buffer *out)
{
    buffer_print(out,
                 "{\"schemaVersion\":2,\"mediaType\":\"" CANARY_MANIFEST "\","
                 "\"config\":" CANARY_EMPTY ",\"layers\":[" CANARY_EMPTY "],"
                 "\"annotations\":{\"caisson.drill\":\"%s\",\"caisson.value\":\"%" PRIu64 "\"}}",
                 setup->id, value);
}

/* The number in a canary manifest of this run; UINT64_MAX for any other manifest. */
static uint64_t read_value(const struct drill_setup *setup, struct bytes manifest)
{
    uint64_t value = UINT64_MAX;
    json_t *body = NULL, *annotations;
    const char *drill, *text;

    if (json_parse(manifest, MANIFEST_MAX, &body, NULL) != OK) {
        return value;
    }
    annotations = json_object_get(body, "annotations");
    drill = json_member_string(annotations, "caisson.drill");
    text = json_member_string(annotations, "caisson.value");
    if (drill == NULL || text == NULL || strcmp(drill, setup->id) != 0 ||
        bytes_to_uint(bytes_of_string(text), &value) != OK) {
        value = UINT64_MAX;
    }
    json_decref(body);
    return value;
}

/* Read a canary tag and record the result. Returns true if it exists, with its content in *seen. */
static bool canary_read(struct canary_client *client, unsigned node, unsigned key, bool is_final,
                        struct canary_seen *seen)
{
    const struct drill_setup *setup = client->canary->setup;
    struct drill_operation operation = {
        .kind = DRILL_READ, .node = node, .key = key, .is_final = is_final};
    char path[PATH_SIZE];
    struct drill_call call = {
        .method = "GET", .node = node, .path = path, .timeout_ms = setup->timeout_ms};
    long status;

    manifest_path(setup, key, path);
    operation.from_us = drill_now_us(setup);
    status = drill_http_call(&client->http, &call);
    operation.outcome = status == 200 || status == 404 ? DRILL_DONE : DRILL_FAILED;
    if (status == 200) {
        operation.value = read_value(setup, buffer_view(&client->http.body));
        digest_of(DIGEST_SHA256, buffer_view(&client->http.body), &seen->digest);
        seen->value = operation.value;
    }
    if (status == 404) { /* That is an answer, too. */
        client->http.error[0] = '\0';
    }
    record(client, &operation, status);
    return status == 200;
}

static bool list(struct canary_client *client, unsigned node, bool is_final)
{
    const struct drill_setup *setup = client->canary->setup;
    struct drill_operation operation = {.kind = DRILL_LIST, .node = node, .is_final = is_final};
    char path[PATH_SIZE], tag[64];
    struct drill_call call = {
        .method = "GET", .node = node, .path = path, .timeout_ms = setup->timeout_ms};
    json_t *body = NULL, *tags, *item;
    long status;
    size_t i;

    snprintf(path, sizeof path, "/v2/%s/tags/list", setup->repository);
    operation.from_us = drill_now_us(setup);
    status = drill_http_call(&client->http, &call);
    operation.outcome = status == 200 ? DRILL_DONE : DRILL_FAILED;
    if (status == 200 &&
        json_parse(buffer_view(&client->http.body), MANIFEST_MAX, &body, NULL) == OK) {
        tags = json_object_get(body, "tags");
        for (unsigned key = 0; key < DRILL_KEYS; key++) {
            snprintf(tag, sizeof tag, DRILL_TAG_PREFIX "%.12s-%u", setup->id, key);
            json_array_foreach(tags, i, item)
            {
                if (json_is_string(item) && strcmp(json_string_value(item), tag) == 0) {
                    operation.keys |= (uint64_t)1 << key;
                }
            }
        }
    }
    json_decref(body);
    record(client, &operation, status);
    return operation.outcome == DRILL_DONE;
}

/* --- writers ---------------------------------------------------------------------------------- */

static bool push(struct canary_client *client, unsigned key, const struct canary_seen *expected)
{
    const struct drill_setup *setup = client->canary->setup;
    struct drill_operation operation = {.kind = expected == NULL ? DRILL_PUSH : DRILL_SWAP,
                                        .node = client->node,
                                        .key = key,
                                        .expected = expected == NULL ? 0 : expected->value};
    struct canary_pushed pushed;
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    struct drill_call call = {.method = "PUT",
                              .node = client->node,
                              .path = path,
                              .content_type = CANARY_MANIFEST,
                              .timeout_ms = setup->timeout_ms};
    struct buffer manifest;
    long status;

    buffer_init(&manifest, MANIFEST_MAX);
    operation.value = (uint64_t)client->number << 32 | ++client->sequence;
    write_manifest(setup, operation.value, &manifest);
    digest_of(DIGEST_SHA256, buffer_view(&manifest), &pushed.digest);
    manifest_path(setup, key, path);
    call.body = buffer_view(&manifest);
    if (expected != NULL) {
        digest_format(&expected->digest, digest);
        call.if_match = digest;
    }
    operation.from_us = drill_now_us(setup);
    status = drill_http_call(&client->http, &call);
    pushed.is_acknowledged = status == 201;
    operation.outcome = status == 201 ? DRILL_DONE : status == 412 ? DRILL_REFUSED : DRILL_FAILED;
    record(client, &operation, status);
    buffer_release(&manifest);
    if (status != 412) {
        client->pushed =
            array_grow(client->pushed, client->n_pushed, &client->capacity, sizeof pushed);
        client->pushed[client->n_pushed++] = pushed;
    }
    return operation.outcome != DRILL_FAILED;
}

static void writer_thread(void *data)
{
    struct canary_client *client = data;
    struct canary_seen seen;

    while (!atomic_load(&client->canary->is_stopping)) {
        unsigned key = client->sequence % DRILL_KEYS;
        bool is_swap = client->sequence % 5 == 4, is_good;

        if (is_swap && canary_read(client, client->node, key, false, &seen)) {
            is_good = push(client, key, &seen);
        } else {
            is_good = push(client, key, NULL);
        }
        uv_sleep(is_good ? WRITER_PACE_MS : FAILED_WAIT_MS);
    }
}

static void reader_thread(void *data)
{
    struct canary_client *client = data;
    struct canary_seen seen;
    unsigned turn;

    for (turn = 0; !atomic_load(&client->canary->is_stopping); turn++) {
        bool is_good = turn % 8 == 7
                           ? list(client, client->node, false)
                           : canary_read(client, client->node, turn % DRILL_KEYS, false, &seen);

        uv_sleep(is_good || client->http.error[0] == '\0' ? READER_PACE_MS : FAILED_WAIT_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

/* Push the empty blob that all canary manifests name. */
static enum error push_empty_blob(struct canary_client *client, struct reason *why)
{
    const struct drill_setup *setup = client->canary->setup;
    char path[PATH_SIZE];
    struct drill_call call = {.method = "POST",
                              .path = path,
                              .content_type = "application/octet-stream",
                              .body = BYTES_LITERAL("{}"),
                              .timeout_ms = setup->timeout_ms};
    struct reason said;
    long status = 0;

    snprintf(path, sizeof path, "/v2/%s/blobs/uploads/?digest=" CANARY_EMPTY_DIGEST,
             setup->repository);
    for (call.node = 0; call.node < setup->n_nodes && status != 201; call.node++) {
        status = drill_http_call(&client->http, &call);
        if (status == 401 || status == 403) {
            return fail(
                why, ERROR_DENIED, "not allowed to push to %s: %s%s", setup->repository,
                drill_http_reason(&client->http, &said),
                status == 401
                    ? "; specify the --user and --password-file of an account that may push to it"
                    : "");
        }
    }
    return status == 201 ? OK
                         : fail(why, ERROR_UNAVAILABLE, "the canary cannot be pushed to %s: %s",
                                setup->repository, drill_http_reason(&client->http, &said));
}

/* Writes that went to another cluster would count as lost. */
static enum error check_balancer(struct canary_client *client, struct reason *why)
{
    const struct drill_setup *setup = client->canary->setup;
    json_t *view =
        drill_http_json(&client->http, DRILL_BALANCER, "/api/v1/cluster", setup->timeout_ms);
    const bool is_ours = bytes_equal_string(json_member_bytes(view, "cluster"), setup->cluster);
    struct reason said;

    json_decref(view);
    return is_ours
               ? OK
               : fail(why, ERROR_UNAVAILABLE,
                      "%s does not lead to this cluster (%s): check --balancer", setup->balancer,
                      client->http.error[0] != '\0' ? drill_http_reason(&client->http, &said)
                                                    : "another server answers");
}

static void start_threads(struct drill_canary *canary)
{
    for (size_t i = 0; i < canary->n_clients; i++) {
        struct canary_client *client = &canary->clients[i];
        int rv = uv_thread_create(&client->thread,
                                  i < canary->n_writers ? writer_thread : reader_thread, client);

        CHECK(rv == 0);
    }
}

enum error drill_canary_start(const struct drill_setup *setup, struct drill_history *history,
                              struct drill_canary **out, struct reason *why)
{
    struct drill_canary *canary = memory_zero(sizeof *canary);
    struct reason said;
    enum error error;

    canary->setup = setup;
    canary->history = history;
    atomic_init(&canary->is_stopping, false);
    canary->n_writers = setup->n_nodes > WRITERS_MIN ? setup->n_nodes : WRITERS_MIN;
    canary->n_clients = canary->n_writers + setup->n_nodes;
    for (unsigned i = 0; i < canary->n_clients; i++) {
        struct canary_client *client = &canary->clients[i];

        client->canary = canary;
        client->number = i;
        client->node = setup->balancer[0] != '\0' ? DRILL_BALANCER : i % (unsigned)setup->n_nodes;
        drill_http_open(&client->http, setup);
    }
    error = setup->balancer[0] != '\0' ? check_balancer(&canary->clients[0], why) : OK;
    error = error == OK ? push_empty_blob(&canary->clients[0], why) : error;
    for (unsigned key = 0; error == OK && key < DRILL_KEYS; key++) {
        if (!push(&canary->clients[0], key, NULL)) {
            error = fail(why, ERROR_UNAVAILABLE, "the canary cannot be tagged in %s: %s",
                         setup->repository, drill_http_reason(&canary->clients[0].http, &said));
        }
    }
    if (error != OK) {
        (void)drill_canary_clean(canary);
        return error;
    }
    start_threads(canary);
    *out = canary;
    return OK;
}

/* Wait before repeating a failed read; false if the time is up. */
static bool may_try_again(uint64_t end_ms)
{
    if (clock_monotonic_ms() >= end_ms) {
        return false;
    }
    uv_sleep(FINAL_PACE_MS);
    return true;
}

/* Read all canary tags, and their list. Returns false if the node does not return them. */
static bool read_tags(struct drill_canary *canary, unsigned node)
{
    struct canary_client *client = &canary->clients[0];
    uint64_t end_ms = clock_monotonic_ms() + FINAL_MS;
    struct canary_seen seen;

    for (unsigned key = 0; key < DRILL_KEYS; key++) {
        while (!canary_read(client, node, key, true, &seen) && client->http.error[0] != '\0') {
            if (!may_try_again(end_ms)) {
                return false;
            }
        }
    }
    while (!list(client, node, true)) {
        if (!may_try_again(end_ms)) {
            return false;
        }
    }
    return true;
}

/* *end_ms: 0 until the first failure, from which the time counts. */
static long read_digest(struct drill_canary *canary, unsigned node, const struct digest *wanted,
                        uint64_t *end_ms)
{
    const struct drill_setup *setup = canary->setup;
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    const struct drill_call call = {
        .method = "GET", .node = node, .path = path, .timeout_ms = setup->timeout_ms};
    long status;

    digest_format(wanted, digest);
    snprintf(path, sizeof path, "/v2/%s/manifests/%s", setup->repository, digest);
    while ((status = drill_http_call(&canary->clients[0].http, &call)) != 200) {
        *end_ms = *end_ms == 0 ? clock_monotonic_ms() + FINAL_MS : *end_ms;
        if (!may_try_again(*end_ms)) {
            break;
        }
    }
    return status;
}

/* Count acknowledged manifests that the node does not return by digest: the newest, and its share
 * of the others. Content is lost if the node gives other answers until the time is up. Returns
 * false if it does not answer, which proves nothing. */
static bool count_lost(struct drill_canary *canary, unsigned node, uint64_t *lost)
{
    uint64_t end_ms = 0;

    for (size_t i = 0; i < canary->n_writers; i++) {
        const struct canary_client *client = &canary->clients[i];

        for (size_t k = 0; k < client->n_pushed; k++) {
            const bool is_due = k + NEWEST_READ >= client->n_pushed ||
                                k % canary->setup->n_nodes == node;
            long status = client->pushed[k].is_acknowledged && is_due
                              ? read_digest(canary, node, &client->pushed[k].digest, &end_ms)
                              : 200;

            if (status == 0) {
                return false;
            }
            *lost += status != 200;
        }
    }
    return true;
}

void drill_canary_finish(struct drill_canary *canary, uint64_t *lost, uint64_t *unread)
{
    *lost = *unread = 0;
    atomic_store(&canary->is_stopping, true);
    for (size_t i = 0; i < canary->n_clients; i++) {
        int rv = uv_thread_join(&canary->clients[i].thread);

        CHECK(rv == 0);
    }
    for (unsigned node = 0; node < canary->setup->n_nodes; node++) {
        bool has_tags = read_tags(canary, node);

        *unread += !count_lost(canary, node, lost) || !has_tags;
    }
}

/* Deletes the client's manifests, until every node has failed in a row or the time is up. */
static void cleaner_thread(void *data)
{
    struct canary_client *client = data;
    const struct drill_setup *setup = client->canary->setup;
    const uint64_t end_us = 2 * drill_now_us(setup) + CLEAN_MS * UINT64_C(1000);
    unsigned node = client->number % (unsigned)setup->n_nodes;

    while (client->n_pushed > 0 && drill_now_us(setup) < end_us &&
           drill_http_delete_manifest(&client->http, setup->repository,
                                      &client->pushed[client->n_pushed - 1].digest, &node)) {
        client->n_pushed--;
    }
}

size_t drill_canary_clean(struct drill_canary *canary)
{
    size_t left = 0;

    for (size_t i = 0; i < canary->n_clients; i++) {
        int rv = uv_thread_create(&canary->clients[i].thread, cleaner_thread, &canary->clients[i]);

        CHECK(rv == 0);
    }
    for (size_t i = 0; i < canary->n_clients; i++) {
        struct canary_client *client = &canary->clients[i];
        int rv = uv_thread_join(&client->thread);

        CHECK(rv == 0);
        left += client->n_pushed;
        free(client->pushed);
        drill_http_close(&client->http);
    }
    free(canary);
    return left;
}
