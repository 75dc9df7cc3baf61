#include "node/api/events/event_log.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/decision.h"
#include "node/api/pattern.h"
#include "node/api/promotion/sight.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "node/http/background.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/handler/event_stream.h"
#include "node/http/handler/fresh.h"
#include "node/http/proxied.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/event_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned LIMIT_DEFAULT = 100;
constexpr unsigned LIMIT_MAX = 1000;
constexpr unsigned PAGE_WORK = 2000; /* See struct event_walk. Pages are read in the background. */
constexpr unsigned BATCH_WORK = 300; /* A stream reads its batches on the loop. */
constexpr size_t BATCH_MAX = 64 * 1024 * 1024; /* Far more than that work can yield. */
constexpr unsigned PATTERNS_MAX = 64;
constexpr unsigned PATTERNS_SIZE = 4096;
/* A stream tells its position after this many events that were not for its reader. */
constexpr unsigned UNTOLD_MAX = 1000;
/* A stream ends after this time without a quorum, so that its reader can go to another node. */
constexpr unsigned ALONE_MS = 5000;

struct patterns {
    uint8_t packed[PATTERNS_SIZE];
    size_t size;
};

/* It owns no other memory, so that a stream can free() it. */
struct reader {
    struct patterns types, repositories;
    uint64_t after; /* The last event that was examined. */
    /* The remaining fields are for streams. */
    bool is_stream, has_begun;
    uint64_t told;      /* The last number that it has sent. */
    uint64_t quorum_ms; /* When this node was last seen with a quorum. */
};

/* --- rights ----------------------------------------------------------------------------------- */

static bool may_pull(const void *access, struct bytes repository)
{
    return access_view_may(access, ACTION_PULL, repository);
}

/* Reduce the event to what the caller may see. False: that is nothing which the filter wants. */
static bool reduce(const struct access_view *access, const struct event_filter *filter,
                   struct event *event)
{
    if (strcmp(event->type, EVENT_DROPPED) == 0) {
        return true;
    }
    if (strcmp(event->type, EVENT_TAGGED) == 0 || strcmp(event->type, EVENT_UNTAGGED) == 0) {
        return access_view_may(access, ACTION_PULL, json_member_bytes(event->data, "repository"));
    }
    if (strcmp(event->type, EVENT_VULNERABILITY) == 0) {
        return access_view_may(access, ACTION_AUDIT, BYTES_NONE) ||
               event_keep_places(event, may_pull, access);
    }
    /* A match by a hidden image would tell its name. */
    return access_view_may(access, ACTION_AUDIT, BYTES_NONE) ||
           (promotion_hide_in_event(access, event->data) && event_matches(event, filter));
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The next events as CloudEvents, at most limit; the caller's. Rights are those in txn. */
static json_t *read_batch(struct exchange *exchange, struct catalog_txn *txn, struct reader *reader,
                          uint64_t limit)
{
    struct event_walk walk = {
        .after = reader->after,
        .filter = {.types = bytes_of(reader->types.packed, reader->types.size),
                   .repositories =
                       bytes_of(reader->repositories.packed, reader->repositories.size)},
        .left = reader->is_stream ? BATCH_WORK : PAGE_WORK};
    struct event_origin origin = {.registry = exchange_host(exchange)};
    json_t *events = json_array();
    struct access_view access;
    struct event event;
    char url[1024];

    snprintf(url, sizeof url, "%s://" BYTES_FMT "%s", proxied_is_tls(exchange) ? "https" : "http",
             BYTES_ARG(origin.registry), proxied_prefix(exchange));
    origin.url = bytes_of_string(url);
    exchange_view_access(exchange, txn, &access);
    while (json_array_size(events) < limit && event_walk_next(txn, &walk, &event)) {
        if (reduce(&access, &walk.filter, &event)) {
            json_array_append_new(events, event_cloudevent(&event, &origin));
        }
        event_release(&event);
    }
    reader->after = walk.after;
    return events;
}

static json_t *read_page(struct exchange *exchange, struct catalog_txn *txn, struct reader *reader,
                         uint64_t limit)
{
    json_t *events = read_batch(exchange, txn, reader, limit);
    char last[EVENT_CURSOR_SIZE];

    event_cursor_format(txn, reader->after, last);
    return json_pack("{s:o, s:s, s:b}", "events", events, "last", last, "more",
                     reader->after < event_log_last(txn));
}

/* --- the stream ------------------------------------------------------------------------------- */

/* An id without data moves a client's Last-Event-ID. Without that, a reader who wants few events
 * would come back with a cursor that has left the log. */
static void write_batch(struct buffer *out, struct reader *reader, const json_t *page)
{
    const json_t *events = json_object_get(page, "events");
    const char *last = json_member_string(page, "last"), *id = "";

    for (size_t i = 0; i < json_array_size(events); i++) {
        id = json_member_string(json_array_get(events, i), "id");
        buffer_print(out, "id: %s\ndata: ", id);
        json_write(out, json_array_get(events, i));
        buffer_append_string(out, "\n\n");
    }
    if (strcmp(id, last) == 0) {
        reader->told = reader->after;
    } else if (!reader->has_begun || reader->after - reader->told >= UNTOLD_MAX) {
        buffer_print(out, "id: %s\n\n", last);
        reader->told = reader->after;
    }
    reader->has_begun = true;
}

static bool is_cut_off(struct worker *worker, struct reader *reader)
{
    struct consensus_status status;

    control_status(worker->control, &status);
    if (status.has_quorum || !reader->has_begun) {
        reader->quorum_ms = clock_monotonic_ms();
    }
    return clock_monotonic_ms() - reader->quorum_ms > ALONE_MS;
}

static bool poll_events(struct event_stream *stream, void *data)
{
    struct exchange *exchange = event_stream_exchange(stream);
    struct reader *reader = data;
    struct catalog_txn txn;
    struct buffer text;
    bool goes_on;
    json_t *page;

    if (is_cut_off(exchange_worker(exchange), reader)) {
        return false;
    }
    if (!reader->has_begun) {
        event_stream_watch(stream, TABLE_EVENTS);
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    page = read_page(exchange, &txn, reader, LIMIT_MAX);
    catalog_read_end(&txn);
    buffer_init(&text, BATCH_MAX);
    write_batch(&text, reader, page);
    /* After a batch that was not sent, the next would leave a gap. */
    goes_on = buffer_status(&text) == OK &&
              (text.size == 0 || event_stream_send(stream, buffer_view(&text)));
    if (json_is_true(json_object_get(page, "more"))) {
        event_stream_has_more(stream);
    }
    buffer_release(&text);
    json_decref(page);
    return goes_on;
}

/* --- the request ------------------------------------------------------------------------------ */

/* A parameter may be repeated, and each may have several patterns between commas. */
static enum error read_patterns(const struct exchange *exchange, const char *key,
                                enum error (*check)(struct bytes, struct reason *),
                                struct patterns *out, struct reason *why)
{
    struct bytes items[PATTERNS_MAX], rest;
    struct buffer packed;
    enum error error = OK;
    size_t n = 0;

    for (size_t i = 0; exchange_query(exchange, key, i, &rest); i++) {
        while (rest.size > 0) {
            ptrdiff_t comma = bytes_find(rest, ',');
            size_t size = comma < 0 ? rest.size : (size_t)comma;

            if (n == PATTERNS_MAX || size == 0) {
                return fail(why, ERROR_INVALID,
                            "%s accepts at most %u patterns, and none may be empty", key,
                            PATTERNS_MAX);
            }
            items[n++] = bytes_slice(rest, 0, size);
            rest = bytes_slice(rest, size + 1, rest.size);
        }
    }
    buffer_init(&packed, sizeof out->packed);
    pack_array(&packed, n);
    for (size_t i = 0; i < n && error == OK; i++) {
        error = check(items[i], why);
        pack_string(&packed, items[i]);
    }
    if (error == OK && buffer_status(&packed) != OK) {
        error = fail(why, ERROR_INVALID, "the patterns of %s are limited to 4 KiB in total", key);
    } else if (error == OK) {
        out->size = packed.size;
        memcpy(out->packed, packed.data, packed.size);
    }
    buffer_release(&packed);
    return error;
}

/* A client that connects again repeats its query, so its Last-Event-ID comes first. */
static enum error read_cursor(const struct exchange *exchange, struct catalog_txn *txn,
                              uint64_t *after, struct reason *why)
{
    struct bytes text = exchange_header(exchange, "Last-Event-ID");

    if (text.size == 0 && (!exchange_query(exchange, "after", 0, &text) || text.size == 0)) {
        *after = event_log_dropped(txn);
        return OK;
    }
    if (bytes_equal_string(text, "now")) {
        *after = event_log_last(txn);
        return OK;
    }
    return event_cursor_parse(txn, text, after, why);
}

/* n is its name in all other lists. */
static enum error read_limit(const struct exchange *exchange, uint64_t *limit, struct reason *why)
{
    struct bytes text;

    *limit = LIMIT_DEFAULT;
    if (!exchange_query(exchange, "limit", 0, &text) && !exchange_query(exchange, "n", 0, &text)) {
        return OK;
    }
    return bytes_to_uint(text, limit) == OK && *limit >= 1 && *limit <= LIMIT_MAX
               ? OK
               : fail(why, ERROR_INVALID, "limit must be a number from 1 to %u", LIMIT_MAX);
}

static enum error read_request(const struct exchange *exchange, struct catalog_txn *txn,
                               struct reader *reader, uint64_t *limit, struct reason *why)
{
    enum error error = read_limit(exchange, limit, why);

    if (error == OK) {
        error = read_patterns(exchange, "events", event_pattern_check, &reader->types, why);
    }
    if (error == OK) {
        error =
            read_patterns(exchange, "repositories", repositories_check, &reader->repositories, why);
    }
    return error != OK ? error : read_cursor(exchange, txn, &reader->after, why);
}

struct long_page {
    struct reader reader;
    uint64_t limit;
    struct buffer text;
};

static void long_page_run(struct exchange *exchange)
{
    struct long_page *page = exchange_data(exchange);
    struct catalog_txn txn;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    response_write_json(exchange, read_page(exchange, &txn, &page->reader, page->limit),
                        &page->text);
    catalog_set_index(exchange, &txn);
    catalog_read_end(&txn);
}

static void long_page_done(struct exchange *exchange)
{
    exchange_answer_json_text(exchange, 200, &((struct long_page *)exchange_data(exchange))->text);
}

static void long_page_free(void *data)
{
    buffer_release(&((struct long_page *)data)->text);
    free(data);
}

static void answer(struct exchange *exchange)
{
    struct reader *reader = memory_zero(sizeof *reader);
    struct bytes watch;
    bool watches = exchange_query(exchange, "watch", 0, &watch) && bytes_equal_string(watch, "1");
    struct catalog_txn txn;
    struct reason why;
    uint64_t limit;
    enum error error;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = read_request(exchange, &txn, reader, &limit, &why);
    catalog_read_end(&txn);
    if (error == OK && watches) {
        reader->is_stream = true;
        event_stream_start(exchange, poll_events, reader);
        return;
    }
    if (error == OK) {
        struct long_page later = {.reader = *reader, .limit = limit};

        exchange_set_data(exchange, memory_copy(&later, sizeof later), long_page_free);
        exchange_view_in_background(exchange, long_page_run, long_page_done);
    } else if (error == ERROR_CONFLICT) {
        exchange_fail_as(exchange, 410, "CURSOR_UNKNOWN", NULL, "%s", why.text);
    } else {
        exchange_fail(exchange, error, &why);
    }
    free(reader);
}

static void event_log_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}

const struct route routes_event_log[] = {
    ROUTE(HTTP_GET_, "/api/v1/event-log", ACCESS_LOGIN, event_log_get),
    {},
};
