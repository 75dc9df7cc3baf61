#include "cli/drill/take_over.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/health.h"
#include "cli/drill/history.h"
#include "cli/drill/http.h"
#include "cli/drill/layers.h"
#include "cli/drill/local.h"
#include "cli/drill/nodes.h"
#include "cli/drill/program.h"
#include "cli/drill/signals.h"
#include "cli/drill/standby.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

constexpr unsigned LAST_IMAGES = 4; /* They are pushed just before the kill. */
constexpr int HEALTH_MS = 30000;
constexpr int REFUSAL_MS = 30000;
constexpr int COMMAND_MS = 120000;
constexpr int PULL_MS = 10000;
constexpr int RETRY_MS = 200;

struct take_over {
    struct drill_http *http;
    const struct drill_faults *injector;
    struct drill_layers *layers;
    struct drill_standby arrived;
    struct drill_image last[LAST_IMAGES];
    struct drill_take_over *out;
};

static enum error push_and_kill(struct take_over *drill, struct reason *why)
{
    const struct drill_setup *setup = drill->http->setup;
    uint32_t victims = drill_active_nodes(setup);
    enum error error = drill_wait_standby(setup, drill_standby_nodes(setup), HEALTH_MS, why);

    error = error == OK ? drill_standby_measure(drill->http, drill->layers, &drill->arrived, why)
                        : error;
    if (error == OK && !drill->arrived.is_measured) {
        error = fail(why, ERROR_IO, "the standby site is further behind than --max-lag allows");
    }
    for (size_t i = 0; error == OK && i < LAST_IMAGES; i++) {
        struct drill_image *image = &drill->last[i];

        error = drill_layers_push(drill->layers, 0, &image->parts[DRILL_PART_LAYER],
                                  &image->parts[DRILL_PART_MANIFEST], why);
        image->acknowledged_us = drill_now_us(setup);
    }
    if (error != OK) {
        return error;
    }
    drill->out->n_images = DRILL_STANDBY_IMAGES + LAST_IMAGES;
    drill->out->killed_us = drill_now_us(setup);
    return drill_faults_do_all(drill->injector, "kill", &victims, why);
}

/* The command refuses for as long as the nodes still hope for an election. */
static enum error run_command(const struct take_over *drill, struct reason *why)
{
    const struct drill_setup *setup = drill->http->setup;
    uint64_t end_ms = clock_monotonic_ms() + REFUSAL_MS;
    char password[512];
    const char *const arguments[] = {"/proc/self/exe",
                                     "site",
                                     "take-over",
                                     setup->standby_site,
                                     "--yes",
                                     "--server",
                                     setup->nodes[setup->n_nodes].url,
                                     "--user",
                                     setup->user,
                                     "--password-file",
                                     password,
                                     NULL};
    struct buffer output;
    enum error error = OK;

    snprintf(password, sizeof password, "%s/" DRILL_LOCAL_PASSWORD, drill->injector->directory);
    buffer_init(&output, 65536);
    while (error == OK &&
           drill_read_program(arguments, NULL, COMMAND_MS, true, &output, why) != OK) {
        error = clock_monotonic_ms() < end_ms
                    ? drill_sleep(RETRY_MS, why)
                    : fail(why, ERROR_IO, "`caisson site take-over` failed: %.*s",
                           BYTES_ARG(bytes_trim(buffer_view(&output))));
        buffer_clear(&output);
    }
    buffer_release(&output);
    return error;
}

static enum error prove_new_cluster(struct drill_http *http, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    enum error error = OK;

    for (size_t node = setup->n_nodes; error == OK && node < drill_count_nodes(setup); node++) {
        json_t *view = drill_http_json(http, (unsigned)node, "/api/v1/cluster", setup->timeout_ms);
        const char *cluster = json_member_string(view, "cluster");

        if (cluster == NULL || strcmp(cluster, setup->cluster) == 0) {
            error =
                fail(why, ERROR_IO, "%s does not report a new cluster", setup->nodes[node].name);
        }
        json_decref(view);
    }
    return error;
}

static bool returns(struct drill_http *http, const char *kind, const struct digest *digest)
{
    const struct drill_setup *setup = http->setup;
    char path[512], text[DIGEST_TEXT_MAX];
    const struct drill_call call = {.method = "GET",
                                    .node = (unsigned)setup->n_nodes,
                                    .path = path,
                                    .timeout_ms = setup->timeout_ms};
    struct digest got;

    digest_format(digest, text);
    snprintf(path, sizeof path, "/v2/%s/%s/%s", setup->repository, kind, text);
    if (drill_http_call(http, &call) != 200) {
        return false;
    }
    digest_of(DIGEST_SHA256, buffer_view(&http->body), &got);
    return digest_equal(&got, digest);
}

static bool is_pulled(struct drill_http *http, const struct drill_image *image)
{
    return returns(http, "manifests", &image->parts[DRILL_PART_MANIFEST]) &&
           returns(http, "blobs", &image->parts[DRILL_PART_LAYER]);
}

static enum error count_missing(const struct take_over *drill, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + PULL_MS;
    struct drill_take_over *out = drill->out;
    enum error error = OK;

    for (size_t i = 0; error == OK && i < out->n_images; i++) {
        bool had_arrived = i < DRILL_STANDBY_IMAGES, is_there;
        const struct drill_image *image = had_arrived ? &drill->arrived.images[i]
                                                      : &drill->last[i - DRILL_STANDBY_IMAGES];

        while (!(is_there = is_pulled(drill->http, image)) && had_arrived && error == OK &&
               clock_monotonic_ms() < end_ms) {
            error = drill_sleep(RETRY_MS, why);
        }
        if (!is_there && error == OK) {
            if (out->n_late + out->n_lost == 0) {
                out->lag_us = out->killed_us - image->acknowledged_us;
            }
            out->n_lost += had_arrived;
            out->n_late += !had_arrived;
        }
    }
    return error;
}

enum error drill_take_over(struct drill_http *http, const struct drill_faults *injector,
                           struct drill_take_over *out, struct reason *why)
{
    struct take_over drill = {.http = http, .injector = injector, .out = out};
    struct drill_history history;
    uint64_t served_us;
    enum error error;

    drill_history_init(&history);
    drill.layers = drill_layers_start(http->setup, &history);
    error = push_and_kill(&drill, why);
    error = error == OK ? run_command(&drill, why) : error;
    error = error == OK ? drill_layers_prove_standby(drill.layers, why) : error;
    served_us = drill_now_us(http->setup);
    error = error == OK ? prove_new_cluster(http, why) : error;
    error = error == OK ? count_missing(&drill, why) : error;
    out->served_us = error == OK ? served_us : 0;
    drill_layers_abandon(drill.layers);
    drill_history_release(&history);
    return error;
}
