#include "cli/drill/switch.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "cli/drill/drill.h"
#include "cli/drill/health.h"
#include "cli/drill/http.h"
#include "cli/drill/nodes.h"
#include "cli/drill/signals.h"

#include <stdio.h>

constexpr int FORTH_MS = 10000; /* How long a refused request is repeated, in each direction. */
constexpr int BACK_MS = 90000;
constexpr int COMPLETE_MS = 90000;
constexpr int RETRY_MS = 200;

/* The cluster refuses with 409 while the site is behind, or one of its nodes is not up. */
static enum error request(struct drill_http *http, const char *site, uint64_t patience_ms,
                          struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + patience_ms;
    char path[128];
    struct drill_call call = {.method = "POST",
                              .path = path,
                              .content_type = "application/json",
                              .body = BYTES_LITERAL("{}"),
                              .timeout_ms = 10000};
    enum error error = OK;
    struct reason said;

    snprintf(path, sizeof path, "/api/v1/sites/%s/switch-over", site);
    while (error == OK) {
        long status = drill_http_call(http, &call);

        if (status == 200 || status == 202) {
            return OK;
        }
        error = (status == 0 || status == 409 || status == 503) && clock_monotonic_ms() < end_ms
                    ? drill_sleep(RETRY_MS, why)
                    : fail(why, ERROR_IO, "the switch-over to %s was refused: %s", site,
                           drill_http_reason(http, &said));
        call.node = (call.node + 1) % (unsigned)http->setup->n_nodes;
    }
    return error;
}

enum error drill_switch_to_standby(struct drill_http *http, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    enum error error = request(http, setup->standby_site, FORTH_MS, why);

    return error == OK
               ? drill_wait_active(setup, setup->standby_site, DRILL_ALL_NODES, COMPLETE_MS, why)
               : error;
}

enum error drill_switch_back(struct drill_http *http, struct reason *why)
{
    const struct drill_setup *setup = http->setup;
    bool is_interrupted = false;
    enum error error;

    do {
        error = request(http, setup->active_site, BACK_MS, why);
        if (error == OK) {
            error = drill_wait_active(setup, setup->active_site, drill_active_nodes(setup),
                                      COMPLETE_MS, why);
        }
        is_interrupted = is_interrupted || error == ERROR_CANCELED;
    } while (error == ERROR_CANCELED);
    if (error != OK) {
        reason_prefix(why, "run `caisson site switch-over %s` to finish the way back",
                      setup->active_site);
        return error;
    }
    return is_interrupted ? fail(why, ERROR_CANCELED, "interrupted") : OK;
}
