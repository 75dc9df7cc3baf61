#include "cli/drill/promotions.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "cli/drill/canary.h"
#include "cli/drill/http.h"
#include "cli/drill/layers.h"
#include "cli/drill/nodes.h"
#include "cli/drill/signals.h"

#include <stdio.h>

#define PIPELINE_PATH "/api/v1/pipelines/" DRILL_PIPELINE
#define TARGET        "%s/promoted"
#define TAG           "drill-%.12s-%zu"

constexpr int BODY_SIZE = 1024;

/* Repeats the call until the node confirms it with 200, or refuses it. A promotion that waits gets
 * 202. *status is the last one. Fails only for a signal. */
static enum error insist(struct drill_http *http, struct drill_call call, long *status,
                         struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + DRILL_PROVE_MS + http->setup->timeout_ms;
    enum error error = OK;

    call.timeout_ms = http->setup->timeout_ms;
    call.content_type = call.body.size > 0 ? "application/json" : NULL;
    while (error == OK && (*status = drill_http_call(http, &call)) != 200 &&
           (*status < 400 || *status >= 500 || *status == 429) && clock_monotonic_ms() < end_ms) {
        error = drill_sleep(DRILL_RETRY_MS, why);
    }
    return error;
}

static enum error fail_to_promote(const struct drill_http *http, unsigned node, long status,
                                  struct reason *why)
{
    struct reason said;

    return fail(why, ERROR_IO, "an image cannot be promoted through %s: %s",
                http->setup->nodes[node].name,
                status == 202 ? "the promotion stays open" : drill_http_reason(http, &said));
}

/* A repeated request gets the same promotion, or finds that the stage has the image. */
static enum error promote(struct drill_promotions *promotions, struct drill_http *http,
                          struct drill_layers *layers, unsigned node, long *status,
                          struct reason *why)
{
    char body[BODY_SIZE], digest[DIGEST_TEXT_MAX];
    size_t number = promotions->n_images;
    struct digest layer;
    enum error error;

    CHECK(number < DRILL_PROMOTIONS_MAX);
    error = drill_layers_push(layers, node, &layer, &promotions->images[number], why);
    if (error != OK) {
        return error;
    }
    promotions->n_images++;
    digest_format(&promotions->images[number], digest);
    snprintf(body, sizeof body,
             "{\"pipeline\":\"" DRILL_PIPELINE "\",\"to\":\"promoted\",\"wait\":1,\"reason\":"
             "\"failover drill\",\"items\":[{\"repo\":\"%s\",\"digest\":\"%s\",\"tags\":[\"" TAG
             "\"]}]}",
             http->setup->repository, digest, http->setup->id, number);
    error = insist(http,
                   (struct drill_call){.method = "POST",
                                       .node = node,
                                       .path = "/api/v1/promotions",
                                       .body = bytes_of_string(body)},
                   status, why);
    promotions->n_committed += *status == 200;
    return error;
}

static enum error read_tags(struct drill_promotions *promotions, struct drill_http *http,
                            unsigned node, struct reason *why)
{
    for (size_t i = 0; i < promotions->n_committed; i++) {
        char path[PATH_SIZE];
        struct reason said;
        struct digest got;
        enum error error;
        long status = 0;

        snprintf(path, sizeof path, "/v2/" TARGET "/manifests/" TAG, http->setup->repository,
                 http->setup->id, i);
        error = insist(http, (struct drill_call){.method = "GET", .node = node, .path = path},
                       &status, why);
        if (error != OK) {
            return error;
        }
        digest_of(DIGEST_SHA256, buffer_view(&http->body), &got);
        if (status != 200 || !digest_equal(&got, &promotions->images[i])) {
            promotions->is_lost = status == 200 || status == 404;
            return fail(why, ERROR_IO, "%s does not return a promoted image: %s",
                        http->setup->nodes[node].name,
                        status == 200 ? "its tag has another one" : drill_http_reason(http, &said));
        }
    }
    return OK;
}

/* A drill that was killed has left its pipeline, which may be replaced. A user's must stay. */
static bool is_own_pipeline(const struct drill_http *http)
{
    json_t *pipeline = NULL;
    const json_t *stages;
    bool is_own;

    (void)json_parse(buffer_view(&http->body), MANIFEST_MAX, &pipeline, NULL);
    stages = json_object_get(pipeline, "stages");
    is_own = json_array_size(stages) == 2 &&
             bytes_equal_string(json_member_bytes(json_array_get(stages, 1), "name"), "promoted") &&
             bytes_equal_string(json_member_bytes(json_array_get(stages, 1), "write"), "open");
    json_decref(pipeline);
    return is_own;
}

static enum error put_pipeline(struct drill_promotions *promotions, struct drill_http *http,
                               long *status, struct reason *why)
{
    const char *repository = http->setup->repository;
    char body[BODY_SIZE];
    enum error error;

    snprintf(body, sizeof body,
             "{\"forwardOnly\":false,\"stages\":[{\"name\":\"pushed\",\"repos\":\"%s\"},"
             "{\"name\":\"promoted\",\"repos\":\"" TARGET
             "\",\"write\":\"open\",\"from\":\"pushed\"}]}",
             repository, repository);
    error = insist(
        http,
        (struct drill_call){.method = "PUT", .path = PIPELINE_PATH, .body = bytes_of_string(body)},
        status, why);
    promotions->has_pipeline = *status < 400 || *status >= 500;
    return error;
}

enum error drill_promotions_start(struct drill_promotions *promotions, struct drill_http *http,
                                  struct drill_layers *layers, struct reason *why)
{
    struct reason said;
    long status = 0;
    enum error error =
        insist(http, (struct drill_call){.method = "GET", .path = PIPELINE_PATH}, &status, why);

    if (error == OK && status == 200 && !is_own_pipeline(http)) {
        reason_set(&promotions->refusal,
                   "you have a pipeline named " DRILL_PIPELINE ", and the drill needs that name");
        return OK;
    }
    if (error == OK && (status == 200 || status == 404)) {
        error = put_pipeline(promotions, http, &status, why);
    }
    if (error == OK && status == 200) {
        error = promote(promotions, http, layers, 0, &status, why);
    }
    if (error != OK || status == 200) {
        return error;
    }
    if (status >= 400 && status < 500) {
        reason_set(&promotions->refusal, "%s", drill_http_reason(http, &said));
        return OK;
    }
    return fail_to_promote(http, 0, status, why);
}

enum error drill_promotions_prove(struct drill_promotions *promotions, struct drill_http *http,
                                  struct drill_layers *layers, uint32_t except, struct reason *why)
{
    uint32_t nodes = drill_active_nodes(http->setup) & ~except;
    unsigned first = (unsigned)__builtin_ctz(nodes);
    struct reason said;
    enum error error;
    long status = 0;

    if (promotions->refusal.text[0] != '\0') {
        return OK;
    }
    PRE(nodes != DRILL_NO_NODES);
    error = promote(promotions, http, layers, first, &status, why);
    if (error == OK && status == 423) { /* A freeze has begun. */
        reason_set(&promotions->refusal, "%s", drill_http_reason(http, &said));
        return OK;
    }
    if (error == OK && status != 200) {
        return fail_to_promote(http, first, status, why);
    }
    for (unsigned node = first; error == OK && node < http->setup->n_nodes; node++) {
        error = drill_nodes_have(nodes, node) ? read_tags(promotions, http, node, why) : OK;
    }
    promotions->n_during_failures += error == OK && except != DRILL_NO_NODES;
    return error;
}

bool drill_promotions_clean(struct drill_promotions *promotions, struct drill_http *http)
{
    char target[PATH_SIZE / 2];
    unsigned node = 0;
    bool is_clean = !promotions->has_pipeline || drill_http_delete(http, PIPELINE_PATH, &node);

    snprintf(target, sizeof target, TARGET, http->setup->repository);
    for (size_t i = 0; is_clean && i < promotions->n_images; i++) {
        is_clean = drill_http_delete_manifest(http, target, &promotions->images[i], &node);
    }
    return is_clean;
}
