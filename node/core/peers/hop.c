/* libcurl's multi interface must not be used inside its callbacks, so these only record starts,
 * resumes and ends in the hop; hops_kick() performs them. */

#include "node/core/peers/hop.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/retry_after.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

constexpr long BUFFER_SIZE = 128 * 1024;

struct hop {
    struct list link;
    struct hops *hops;
    const struct hop_events *events; /* NULL: dropped. */
    void *data;
    struct log_origin origin;
    struct outbound_way way;
    bool is_relayed; /* A proxy reads the request, instead of opening a tunnel for it. */
    CURL *easy;
    struct curl_slist *headers;
    uint64_t progress_ms, header_ms;
    uint64_t body_offset, body_size;
    bool is_started, has_header, is_paused, is_held /* by libcurl, after the pause */;
    bool is_enough, is_late, is_untrusted;
};

/* --- libcurl's callbacks ---------------------------------------------------------------------- */

static size_t header_cb(char *line, size_t one, size_t n, void *data)
{
    struct hop *hop = data;

    (void)one;
    if (n <= 2 && (line[0] == '\r' || line[0] == '\n') && hop_status(hop) >= 200 &&
        !hop->has_header) {
        hop->has_header = true;
        hop->progress_ms = clock_monotonic_ms();
        if (hop->events != NULL && hop->events->header != NULL) {
            log_origin_set(&hop->origin);
            hop->events->header(hop, hop->data);
            log_origin_set(&log_origin_none);
        }
    }
    return n;
}

static size_t piece_cb(char *piece, size_t one, size_t n, void *data)
{
    struct hop *hop = data;

    (void)one;
    if (hop->events == NULL || hop->is_enough) {
        return 0;
    }
    if (hop->is_paused) {
        hop->is_held = true;
        return CURL_WRITEFUNC_PAUSE;
    }
    hop->progress_ms = clock_monotonic_ms();
    log_origin_set(&hop->origin);
    hop->events->piece(hop, hop->data, bytes_of(piece, n));
    log_origin_set(&log_origin_none);
    return n;
}

static size_t body_cb(char *out, size_t one, size_t size, void *data)
{
    struct hop *hop = data;
    uint64_t left = hop->body_size - hop->body_offset;
    size_t n;

    (void)one;
    if (hop->events == NULL) {
        return CURL_READFUNC_ABORT;
    }
    if (left == 0) {
        return 0;
    }
    n = hop->events->body(hop, hop->data, hop->body_offset, (uint8_t *)out,
                          left < size ? (size_t)left : size);
    if (n == 0) {
        hop->is_paused = hop->is_held = true;
        return CURL_READFUNC_PAUSE;
    }
    hop->body_offset += n;
    hop->progress_ms = clock_monotonic_ms();
    return n;
}

/* libcurl begins again if a kept connection turns out to be dead. */
static int rewind_cb(void *data, curl_off_t offset, int origin)
{
    struct hop *hop = data;

    if (origin != SEEK_SET || offset != 0) {
        return CURL_SEEKFUNC_CANTSEEK;
    }
    hop->body_offset = 0;
    return CURL_SEEKFUNC_OK;
}

/* --- the end ---------------------------------------------------------------------------------- */

static void hop_free(struct hop *hop)
{
    list_remove(&hop->link);
    curl_easy_cleanup(hop->easy);
    curl_slist_free_all(hop->headers);
    free(hop);
}

static enum error judge_end(const struct hop *hop, CURLcode code, struct reason *why)
{
    if (hop->is_late && hop->has_header) {
        return fail(why, ERROR_TIMEOUT, "no data arrived for %" PRIu64 " s",
                    hop->hops->idle_ms / 1000);
    }
    if (hop->is_late) {
        return fail(why, ERROR_TIMEOUT, "no response for %" PRIu64 " s", hop->header_ms / 1000);
    }
    return code == CURLE_OK || hop->is_enough
               ? outbound_way_judge(&hop->way, hop->easy, why)
               : outbound_way_explain(&hop->way, hop->easy, code, why);
}

static void hop_finish(struct hop *hop, CURLcode code)
{
    struct reason why = {""};
    enum error error = hop->events != NULL ? judge_end(hop, code, &why) : OK;

    hop->is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION;
    outbound_way_end(&hop->way);
    if (hop->events != NULL) {
        log_origin_set(&hop->origin);
        hop->events->done(hop, hop->data, error, &why);
        log_origin_set(&log_origin_none);
    }
    hop_free(hop);
}

static void collect(struct curl_loop *curl)
{
    struct dial *dial;

    while ((dial = dial_next_ended(curl->multi)) != NULL) {
        hop_finish(container_of(dial, struct hop, way.dial), dial->code);
    }
}

/* --- one request ------------------------------------------------------------------------------ */

static void set_up_body(struct hop *hop, uint64_t size)
{
    hop->body_size = size;
    hop->headers = curl_slist_append(hop->headers, "Expect:");
    CHECK(hop->headers != NULL);
    curl_easy_setopt(hop->easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(hop->easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)size);
    curl_easy_setopt(hop->easy, CURLOPT_UPLOAD_BUFFERSIZE, BUFFER_SIZE);
    curl_easy_setopt(hop->easy, CURLOPT_READFUNCTION, body_cb);
    curl_easy_setopt(hop->easy, CURLOPT_READDATA, hop);
    curl_easy_setopt(hop->easy, CURLOPT_SEEKFUNCTION, rewind_cb);
    curl_easy_setopt(hop->easy, CURLOPT_SEEKDATA, hop);
}

static void set_up(struct hop *hop, const struct hop_ask *ask)
{
    CURL *easy = hop->easy;

    outbound_way_choose(&hop->way, hop->hops->rules, easy, ask->url, ask->admin, 0);
    hop->is_relayed = hop->way.has_proxy && strncasecmp(ask->url, "http:", 5) == 0;
    if (hop->way.has_proxy && hop->way.refused == OK && ask->no_proxy != NULL) {
        outbound_way_refuse(&hop->way, ask->no_proxy);
    }
    for (const char *const *header = ask->headers; *header != NULL; header++) {
        hop->headers = curl_slist_append(hop->headers, *header);
        CHECK(hop->headers != NULL);
    }
    curl_easy_setopt(easy, CURLOPT_NOBODY, ask->is_head ? 1L : 0L);
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, ask->method);
    if (ask->has_body) {
        set_up_body(hop, ask->body_size);
    }
    dial_set_headers(&hop->way.dial, hop->headers);
    curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, BUFFER_SIZE);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, header_cb);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, hop);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, piece_cb);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, hop);
}

struct hop *hop_start(struct hops *hops, const struct hop_ask *ask, const struct hop_events *events,
                      void *data)
{
    struct hop *hop = memory_zero(sizeof *hop);

    hop->hops = hops;
    hop->header_ms = ask->header_ms != 0 ? ask->header_ms : hops->header_ms;
    hop->events = events;
    hop->data = data;
    hop->origin = log_origin();
    hop->easy = dial_new_handle();
    hop->progress_ms = clock_monotonic_ms();
    set_up(hop, ask);
    list_append(&hops->all, &hop->link);
    hops->wake(hops);
    return hop;
}

void hop_pause(struct hop *hop)
{
    hop->is_paused = true;
}

void hop_resume(struct hop *hop)
{
    hop->is_paused = false;
    hop->hops->wake(hop->hops);
}

void hop_enough(struct hop *hop)
{
    hop->is_enough = true;
    hop->hops->wake(hop->hops);
}

void hop_drop(struct hop *hop)
{
    hop->events = NULL;
    hop->hops->wake(hop->hops);
}

unsigned hop_status(const struct hop *hop)
{
    long status = 0;

    curl_easy_getinfo(hop->easy, CURLINFO_RESPONSE_CODE, &status);
    return (unsigned)status;
}

bool hop_may_be_proxy_error(const struct hop *hop)
{
    unsigned status = hop_status(hop);

    return hop->is_relayed && (status == 403 || status >= 500);
}

bool hop_is_untrusted(const struct hop *hop)
{
    return hop->is_untrusted;
}

const char *hop_header(const struct hop *hop, const char *name, size_t n)
{
    struct curl_header *header;

    return curl_easy_header(hop->easy, name, n, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? header->value
               : "";
}

uint64_t hop_retry_after_ms(const struct hop *hop)
{
    uint64_t wait_ms = 0;

    (void)retry_after_read(bytes_of_string(hop_header(hop, "Retry-After", 0)), clock_wall_ms(),
                           &wait_ms);
    return wait_ms;
}

int64_t hop_length(const struct hop *hop)
{
    uint64_t length;

    /* From the header: libcurl's number refers to the body it expects. */
    return hop_header(hop, "Transfer-Encoding", 0)[0] == '\0' &&
                   bytes_to_uint(bytes_of_string(hop_header(hop, "Content-Length", 0)), &length) ==
                       OK &&
                   length <= INT64_MAX
               ? (int64_t)length
               : -1;
}

/* --- all hops --------------------------------------------------------------------------------- */

static void hop_kick(struct hop *hop)
{
    if (hop->events == NULL || hop->is_enough || hop->is_late) {
        hop_finish(hop, CURLE_ABORTED_BY_CALLBACK);
    } else if (!hop->is_started) {
        hop->is_started = true;
        hop->progress_ms = clock_monotonic_ms();
        outbound_way_start(&hop->way, &hop->hops->curl);
    } else if (hop->is_held && !hop->is_paused) {
        hop->is_held = false;
        hop->progress_ms = clock_monotonic_ms();
        curl_easy_pause(hop->easy, CURLPAUSE_CONT);
    }
}

void hops_open(struct hops *hops, uv_loop_t *loop)
{
    list_init(&hops->all);
    hops->curl.moved = collect;
    curl_loop_open(&hops->curl, loop);
}

void hops_kick(struct hops *hops)
{
    struct list waiting;

    /* Events may drop any hop, which only marks it, and start new ones, which wait for the next
     * kick. */
    list_move(&hops->all, &waiting);
    while (!list_is_empty(&waiting)) {
        struct hop *hop = container_of(waiting.next, struct hop, link);

        list_remove(&hop->link);
        list_append(&hops->all, &hop->link);
        hop_kick(hop);
    }
    collect(&hops->curl);
}

void hops_tick(struct hops *hops)
{
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, &hops->all) {
        struct hop *hop = container_of(item, struct hop, link);
        uint64_t most = hop->has_header ? hops->idle_ms : hop->header_ms;

        if ((hop->is_held && hop->is_paused) || dial_is_looking(&hop->way.dial)) {
            hop->progress_ms = now;
        } else if (hop->is_started && now - hop->progress_ms > most) {
            hop->is_late = true;
            dial_note_timeout(&hop->way.dial);
            hops->wake(hops);
        }
    }
}

void hops_close(struct hops *hops, void (*closed)(struct curl_loop *curl))
{
    LIST_FOR_EACH (item, &hops->all) {
        struct hop *hop = container_of(item, struct hop, link);

        hop->events = NULL;
        hop_finish(hop, CURLE_ABORTED_BY_CALLBACK);
    }
    curl_loop_close(&hops->curl, closed);
}
