#include "node/s3/s3.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"
#include "node/s3/credentials.h"
#include "node/s3/place.h"
#include "node/s3/private.h"
#include "node/s3/sign.h"

#include <stdlib.h>

constexpr int TICK_MS = 50;
constexpr int IDLE_MS = 15000;
constexpr long CONNECTIONS = 32; /* Kept for later requests. */

/* --- the loop --------------------------------------------------------------------------------- */

static void shut(struct s3 *s3);

static void kick_cb(uv_timer_t *timer)
{
    struct s3 *s3 = timer->data;

    s3_calls_kick(s3);
    if (s3->is_closing) {
        shut(s3);
    } else {
        hops_kick(&s3->hops);
    }
}

static void tick_cb(uv_timer_t *timer)
{
    struct s3 *s3 = timer->data;

    if (list_is_empty(&s3->calls) && list_is_empty(&s3->hops.all)) {
        uv_timer_stop(timer);
    } else {
        hops_tick(&s3->hops);
        kick_cb(timer);
    }
}

static void wake(struct hops *hops)
{
    struct s3 *s3 = container_of(hops, struct s3, hops);

    if (!uv_is_active((uv_handle_t *)&s3->kick_timer)) {
        CHECK(uv_timer_start(&s3->kick_timer, kick_cb, 0, 0) == 0);
    }
    if (!uv_is_active((uv_handle_t *)&s3->tick_timer)) {
        CHECK(uv_timer_start(&s3->tick_timer, tick_cb, TICK_MS, TICK_MS) == 0);
    }
}

static void credentials_cb(void *data)
{
    s3_kick(data);
}

const struct reason *s3_renewal_failure(const struct s3 *s3)
{
    return s3_credentials_failure(s3->credentials);
}

/* --- places and links ------------------------------------------------------------------------- */

void s3_move(struct s3 *s3, const struct s3_place *place)
{
    s3_place_release(&s3->options.place);
    s3->options.place = s3_place_copy(place);
}

enum error s3_presign(struct s3 *s3, const char *endpoint, const char *key, unsigned seconds,
                      struct buffer *out, struct reason *why)
{
    struct s3_place place = s3->options.place;
    struct sign_request request = {
        .place = &place, .wall_ms = clock_wall_ms(), .method = "GET", .key = key};
    enum error error =
        s3_credentials_get(s3->credentials, &place, (uint64_t)seconds * 1000, &request.keys, why);

    if (error != OK) {
        return error;
    }
    if (endpoint != NULL && endpoint[0] != '\0') {
        place.endpoint = endpoint;
    }
    sign_link(&request, seconds, out);
    return buffer_status(out) == OK ? OK : fail(why, ERROR_TOO_LARGE, "the link is too long");
}

/* --- life ------------------------------------------------------------------------------------- */

struct s3 *s3_open(const struct s3_options *options)
{
    struct s3 *s3 = memory_zero(sizeof *s3);
    uint64_t idle_ms = options->idle_ms != 0 ? options->idle_ms : IDLE_MS;

    s3->rules = *options->rules;
    s3->options = *options;
    s3->options.rules = &s3->rules;
    s3->options.place = s3_place_copy(&options->place);
    s3->options.again_ms = options->again_ms != 0 ? options->again_ms : S3_AGAIN_MS;
    s3->credentials = s3_credentials_open(&s3->options, credentials_cb, s3);
    list_init(&s3->calls);
    s3->hops =
        (struct hops){.rules = &s3->rules, .header_ms = idle_ms, .idle_ms = idle_ms, .wake = wake};
    hops_open(&s3->hops, options->loop);
    curl_multi_setopt(s3->hops.curl.multi, CURLMOPT_MAXCONNECTS, CONNECTIONS);
    CHECK(uv_timer_init(options->loop, &s3->kick_timer) == 0);
    CHECK(uv_timer_init(options->loop, &s3->tick_timer) == 0);
    s3->kick_timer.data = s3->tick_timer.data = s3;
    s3->n_handles = 3; /* Including libcurl's. */
    return s3;
}

static void handle_closed(struct s3 *s3)
{
    void (*cb)(void *data) = s3->closed_cb;
    void *data = s3->closed_data;

    if (--s3->n_handles == 0) {
        s3_place_release(&s3->options.place);
        free(s3);
        if (cb != NULL) {
            cb(data);
        }
    }
}

static void curl_closed(struct curl_loop *curl)
{
    handle_closed(container_of(curl, struct s3, hops.curl));
}

static void timer_closed(uv_handle_t *timer)
{
    handle_closed(timer->data);
}

static void shut(struct s3 *s3)
{
    s3_calls_kick(s3);
    CHECK(list_is_empty(&s3->calls));
    s3_credentials_close(s3->credentials);
    hops_close(&s3->hops, curl_closed);
    uv_close((uv_handle_t *)&s3->kick_timer, timer_closed);
    uv_close((uv_handle_t *)&s3->tick_timer, timer_closed);
}

/* An event may call this from inside libcurl, so the rest waits for the loop's next turn. */
void s3_close(struct s3 *s3, void (*closed_cb)(void *data), void *data)
{
    s3->is_closing = true;
    s3->closed_cb = closed_cb;
    s3->closed_data = data;
    s3_calls_cancel(s3);
    s3_kick(s3);
}
