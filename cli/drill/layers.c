#include "cli/drill/layers.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/drill/canary.h"
#include "cli/drill/drill.h"
#include "cli/drill/history.h"
#include "cli/drill/http.h"
#include "cli/drill/nodes.h"
#include "cli/drill/promotions.h"
#include "cli/drill/signals.h"

#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

constexpr int PACE_MS = 400;
constexpr int RUSH_PACE_MS = 40;
constexpr int POLL_MS = 20;
constexpr int FINAL_MS = 10000;
constexpr int FIRST_CLIENT = 100; /* Their numbers in the history, after those of the canary. */

struct layer {
    struct digest digest, manifest;
    bool has_manifest; /* It was sent, so it may exist. */
    atomic_bool is_acknowledged, is_lost;
};

struct layer_client {
    struct drill_layers *layers;
    unsigned number;
    struct drill_http http;
    uv_thread_t thread;
    uv_mutex_t pushing;     /* Held during each push of the thread. */
    atomic_uint allowed;    /* Layers that it may still push. */
    atomic_uint rushed;     /* Further layers, which it pushes first and faster. */
    atomic_bool has_rushed; /* One of these was acknowledged. */
    uint8_t content[DRILL_LAYER_SIZE];
};

struct drill_layers {
    const struct drill_setup *setup;
    struct drill_history *history;
    atomic_bool is_stopping;
    struct layer *all; /* Others read a layer only once it is acknowledged. */
    size_t capacity;
    atomic_size_t n;
    struct layer_client clients[DRILL_NODES_MAX], own; /* own: of the calling thread. */
};

/* --- operations ------------------------------------------------------------------------------- */

static struct drill_operation begin(const struct layer_client *client, enum drill_kind kind,
                                    unsigned node, const struct layer *layer)
{
    return (struct drill_operation){.kind = kind,
                                    .client = FIRST_CLIENT + client->number,
                                    .node = node,
                                    .value = (uint64_t)(layer - client->layers->all),
                                    .from_us = drill_now_us(client->layers->setup)};
}

static bool record(struct layer_client *client, struct drill_operation *operation, bool is_done)
{
    operation->to_us = drill_now_us(client->layers->setup);
    operation->outcome = is_done ? DRILL_DONE : DRILL_FAILED;
    if (!is_done && client->http.error[0] == '\0') {
        snprintf(client->http.error, sizeof client->http.error, "status %ld", operation->status);
    }
    snprintf(operation->error, sizeof operation->error, "%s", client->http.error);
    drill_history_add(client->layers->history, operation);
    return is_done;
}

/* Its bytes are in client->content until the client's next new layer. */
static struct layer *new_layer(struct layer_client *client)
{
    size_t i = atomic_fetch_add(&client->layers->n, 1);
    struct layer *layer;

    CHECK(i < client->layers->capacity);
    layer = &client->layers->all[i];
    random_bytes(client->content, DRILL_LAYER_SIZE);
    digest_of(DIGEST_SHA256, bytes_of(client->content, DRILL_LAYER_SIZE), &layer->digest);
    return layer;
}

static long put_manifest(struct layer_client *client, unsigned node, const struct layer *layer,
                         struct bytes body)
{
    const struct drill_setup *setup = client->layers->setup;
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    const struct drill_call call = {.method = "PUT",
                                    .node = node,
                                    .path = path,
                                    .content_type = CANARY_MANIFEST,
                                    .body = body,
                                    .timeout_ms = setup->timeout_ms};

    digest_format(&layer->manifest, digest);
    snprintf(path, sizeof path, "/v2/%s/manifests/%s", setup->repository, digest);
    return drill_http_call(&client->http, &call);
}

/* The upload is one request, so that a failure leaves no open upload behind. */
static bool push(struct layer_client *client, unsigned node, struct layer *layer)
{
    const struct drill_setup *setup = client->layers->setup;
    struct drill_operation operation = begin(client, DRILL_PUSH_LAYER, node, layer);
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX], manifest[768];
    const struct drill_call call = {.method = "POST",
                                    .node = node,
                                    .path = path,
                                    .content_type = "application/octet-stream",
                                    .body = bytes_of(client->content, DRILL_LAYER_SIZE),
                                    .timeout_ms = setup->timeout_ms};

    digest_format(&layer->digest, digest);
    snprintf(path, sizeof path, "/v2/%s/blobs/uploads/?digest=%s", setup->repository, digest);
    operation.status = drill_http_call(&client->http, &call);
    if (operation.status == 201) {
        snprintf(manifest, sizeof manifest,
                 "{\"schemaVersion\":2,\"mediaType\":\"" CANARY_MANIFEST "\","
                 "\"config\":" CANARY_EMPTY ",\"layers\":[{\"mediaType\":"
                 "\"application/octet-stream\",\"digest\":\"%s\",\"size\":%u}],"
                 "\"annotations\":{\"caisson.drill\":\"%s\"}}",
                 digest, DRILL_LAYER_SIZE, setup->id);
        digest_of(DIGEST_SHA256, bytes_of_string(manifest), &layer->manifest);
        layer->has_manifest = true;
        operation.status = put_manifest(client, node, layer, bytes_of_string(manifest));
    }
    atomic_store(&layer->is_acknowledged, operation.status == 201);
    return record(client, &operation, operation.status == 201);
}

/* status: the HTTP status, 0 for no answer. */
static bool pull_with_status(struct layer_client *client, unsigned node, struct layer *layer,
                             long *status)
{
    const struct drill_setup *setup = client->layers->setup;
    struct drill_operation operation = begin(client, DRILL_PULL_LAYER, node, layer);
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    const struct drill_call call = {
        .method = "GET", .node = node, .path = path, .timeout_ms = setup->timeout_ms};
    struct digest got;

    digest_format(&layer->digest, digest);
    snprintf(path, sizeof path, "/v2/%s/blobs/%s", setup->repository, digest);
    operation.is_final = atomic_load(&client->layers->is_stopping);
    operation.status = *status = drill_http_call(&client->http, &call);
    if (*status != 200) {
        return record(client, &operation, false);
    }
    digest_of(DIGEST_SHA256, buffer_view(&client->http.body), &got);
    if (!digest_equal(&got, &layer->digest)) {
        atomic_store(&layer->is_lost, true);
        snprintf(client->http.error, sizeof client->http.error, "wrong bytes");
        return record(client, &operation, false);
    }
    return record(client, &operation, true);
}

static bool pull(struct layer_client *client, unsigned node, struct layer *layer)
{
    long status;

    return pull_with_status(client, node, layer, &status);
}

/* --- throughout ------------------------------------------------------------------------------- */

/* Returns false if the allowance is used up, or the push fails. */
static bool push_next(struct layer_client *client, atomic_uint *allowance)
{
    bool is_acknowledged;

    if (atomic_load(allowance) == 0) {
        return false;
    }
    atomic_fetch_sub(allowance, 1);
    uv_mutex_lock(&client->pushing);
    is_acknowledged = push(client, client->number, new_layer(client));
    uv_mutex_unlock(&client->pushing);
    return is_acknowledged;
}

static void client_thread(void *data)
{
    struct layer_client *client = data;
    struct drill_layers *layers = client->layers;
    uint64_t next_ms = 0;

    while (!atomic_load(&layers->is_stopping)) {
        size_t n = atomic_load(&layers->n);
        struct layer *layer = &layers->all[n == 0 ? 0 : random_u64() % n];

        if (atomic_load(&client->rushed) > 0) {
            if (push_next(client, &client->rushed)) {
                atomic_store(&client->has_rushed, true);
            }
            uv_sleep(RUSH_PACE_MS);
            continue;
        }
        if (clock_monotonic_ms() < next_ms) {
            uv_sleep(POLL_MS);
            continue;
        }
        (void)push_next(client, &client->allowed);
        if (atomic_load(&layer->is_acknowledged)) {
            (void)pull(client, client->number, layer);
        }
        next_ms = clock_monotonic_ms() + PACE_MS;
    }
}

static void open_client(struct drill_layers *layers, unsigned number, struct layer_client *client)
{
    client->layers = layers;
    client->number = number;
    drill_http_open(&client->http, layers->setup);
}

struct drill_layers *drill_layers_start(const struct drill_setup *setup,
                                        struct drill_history *history)
{
    struct drill_layers *layers = memory_zero(sizeof *layers);

    layers->setup = setup;
    layers->history = history;
    layers->capacity =
        DRILL_PROMOTIONS_MAX +
        drill_count_nodes(setup) *
            (1 + DRILL_STEPS_MAX * (DRILL_LAYERS_PER_STEP + DRILL_LAYERS_PER_RUSH + 2));
    layers->all = memory_zero_array(layers->capacity, sizeof *layers->all);
    open_client(layers, DRILL_NODES_MAX, &layers->own);
    for (unsigned i = 0; i < setup->n_nodes; i++) {
        int rv;

        open_client(layers, i, &layers->clients[i]);
        rv = uv_mutex_init(&layers->clients[i].pushing);
        CHECK(rv == 0);
        rv = uv_thread_create(&layers->clients[i].thread, client_thread, &layers->clients[i]);
        CHECK(rv == 0);
    }
    return layers;
}

void drill_layers_begin_step(struct drill_layers *layers)
{
    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        atomic_store(&layers->clients[i].allowed, DRILL_LAYERS_PER_STEP);
    }
}

enum error drill_layers_rush(struct drill_layers *layers, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + DRILL_PROVE_MS + layers->setup->timeout_ms;
    enum error error = OK;

    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        atomic_store(&layers->clients[i].has_rushed, false);
        atomic_store(&layers->clients[i].rushed, DRILL_LAYERS_PER_RUSH);
    }
    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        while (error == OK && !atomic_load(&layers->clients[i].has_rushed)) {
            error = clock_monotonic_ms() < end_ms
                        ? drill_sleep(1, why)
                        : fail(why, ERROR_IO,
                               "a layer cannot be pushed through %s. Check the nodes' content "
                               "ports and disks with `caisson doctor`",
                               layers->setup->nodes[i].name);
        }
    }
    return error;
}

/* --- the proof -------------------------------------------------------------------------------- */

static enum error insist(struct drill_layers *layers,
                         bool (*attempt)(struct layer_client *, unsigned, struct layer *),
                         unsigned node, struct layer *layer, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + DRILL_PROVE_MS + layers->setup->timeout_ms;
    enum error error = OK;

    while (error == OK && !attempt(&layers->own, node, layer)) {
        if (clock_monotonic_ms() >= end_ms || atomic_load(&layer->is_lost)) {
            return fail(why, ERROR_IO,
                        "a layer cannot be %s through %s (%s). Check the nodes' content ports and "
                        "disks with `caisson doctor`",
                        attempt == push ? "pushed" : "pulled", layers->setup->nodes[node].name,
                        layers->own.http.error);
        }
        error = drill_sleep(DRILL_RETRY_MS, why);
    }
    return error;
}

static enum error pull_through(struct drill_layers *layers, uint32_t nodes, struct layer *layer,
                               struct reason *why)
{
    enum error error = OK;

    for (unsigned node = 0; error == OK && node < drill_count_nodes(layers->setup); node++) {
        error = drill_nodes_have(nodes, node) ? insist(layers, pull, node, layer, why) : OK;
    }
    return error;
}

static enum error prove_through(struct drill_layers *layers, uint32_t nodes, struct reason *why)
{
    enum error error = OK;

    for (unsigned from = 0; error == OK && from < drill_count_nodes(layers->setup); from++) {
        struct layer *layer;

        if (!drill_nodes_have(nodes, from)) {
            continue;
        }
        layer = new_layer(&layers->own);
        error = insist(layers, push, from, layer, why);
        error = error == OK ? pull_through(layers, nodes, layer, why) : error;
    }
    return error;
}

enum error drill_layers_prove(struct drill_layers *layers, uint32_t except, struct reason *why)
{
    return prove_through(layers, drill_active_nodes(layers->setup) & ~except, why);
}

enum error drill_layers_prove_standby(struct drill_layers *layers, struct reason *why)
{
    return prove_through(layers, drill_standby_nodes(layers->setup), why);
}

enum error drill_layers_push(struct drill_layers *layers, unsigned node, struct digest *layer,
                             struct digest *manifest, struct reason *why)
{
    struct layer *pushed = new_layer(&layers->own);
    enum error error = insist(layers, push, node, pushed, why);

    *layer = pushed->digest;
    *manifest = pushed->manifest;
    return error;
}

enum error drill_layers_verify(struct drill_layers *layers, uint32_t except, size_t *verified,
                               uint64_t *until_us, struct reason *why)
{
    enum error error = OK;

    *verified = 0;
    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        uv_mutex_lock(&layers->clients[i].pushing);
    }
    for (size_t i = 0; error == OK && i < atomic_load(&layers->n); i++) {
        if (atomic_load(&layers->all[i].is_acknowledged)) {
            error = pull_through(layers, drill_active_nodes(layers->setup) & ~except,
                                 &layers->all[i], why);
            *verified += error == OK;
        }
        /* An interrupt must not wait for all layers while nodes are down. */
        error = error == OK ? drill_sleep(0, why) : error;
    }
    *until_us = drill_now_us(layers->setup);
    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        uv_mutex_unlock(&layers->clients[i].pushing);
    }
    return error;
}

/* --- the end ---------------------------------------------------------------------------------- */

/* A layer is lost if the node gives other answers until the time is up. Returns false if it does
 * not answer, which proves nothing. */
static bool pull_all(struct drill_layers *layers, unsigned node)
{
    uint64_t end_ms = 0; /* The time counts from the first failure. */

    for (size_t i = 0; i < atomic_load(&layers->n); i++) {
        struct layer *layer = &layers->all[i];
        long status;

        while (atomic_load(&layer->is_acknowledged) && !atomic_load(&layer->is_lost) &&
               !pull_with_status(&layers->own, node, layer, &status)) {
            end_ms = end_ms == 0 ? clock_monotonic_ms() + FINAL_MS : end_ms;
            if (clock_monotonic_ms() < end_ms) {
                uv_sleep(DRILL_RETRY_MS);
            } else if (status == 0) {
                return false;
            } else {
                atomic_store(&layer->is_lost, true);
            }
        }
    }
    return true;
}

/* Returns the number of manifests that stay. Gives up once every node has failed in a row. */
static size_t delete_all(struct drill_layers *layers)
{
    unsigned node = 0;
    size_t left = 0;

    for (size_t i = 0; i < atomic_load(&layers->n); i++) {
        left +=
            layers->all[i].has_manifest &&
            (left > 0 || !drill_http_delete_manifest(&layers->own.http, layers->setup->repository,
                                                     &layers->all[i].manifest, &node));
    }
    return left;
}

static void stop_threads(struct drill_layers *layers)
{
    atomic_store(&layers->is_stopping, true);
    for (size_t i = 0; i < layers->setup->n_nodes; i++) {
        int rv = uv_thread_join(&layers->clients[i].thread);

        CHECK(rv == 0);
        uv_mutex_destroy(&layers->clients[i].pushing);
        drill_http_close(&layers->clients[i].http);
    }
}

static void release(struct drill_layers *layers)
{
    drill_http_close(&layers->own.http);
    free(layers->all);
    free(layers);
}

void drill_layers_abandon(struct drill_layers *layers)
{
    stop_threads(layers);
    release(layers);
}

void drill_layers_finish(struct drill_layers *layers, struct drill_layers_end *out)
{
    *out = (struct drill_layers_end){.lost = 0};
    stop_threads(layers);
    for (unsigned node = 0; node < layers->setup->n_nodes; node++) {
        out->unread += !pull_all(layers, node);
    }
    for (size_t i = 0; i < atomic_load(&layers->n); i++) {
        out->lost += atomic_load(&layers->all[i].is_lost);
    }
    out->not_deleted = delete_all(layers);
    release(layers);
}
