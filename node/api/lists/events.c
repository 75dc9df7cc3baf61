#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/event_stream.h"
#include "node/http/handler/fresh.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/changes.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* GET /events: the kinds of objects that changed, at most once per second. Events do not name
 * objects: the client requests its current view again, so that rights are checked there, and a lost
 * event does no harm. */

constexpr int EVENT_MS = 1000;
constexpr unsigned EVENT_SIZE = 1000;

enum about {
    ABOUT_PROMOTIONS,
    ABOUT_TAGS,
    ABOUT_PIPELINES,
    ABOUT_HOLDS,
    ABOUT_STATUSES,
    ABOUT_EVIDENCE,
    ABOUT_LEASES,
    ABOUT_MEMBERS,
    ABOUT_QUOTAS,
    ABOUT_ACCESS,
    ABOUT_SCANS,
    ABOUTS
};

static const char *const kind_names[ABOUTS] = {"promotions", "tags",     "pipelines", "holds",
                                               "statuses",   "evidence", "leases",    "members",
                                               "quotas",     "access",   "scans"};

/* The kind plus one; 0: changes are not reported. */
static const unsigned char kinds[TABLE_N] = {[TABLE_PROMOTIONS] = 1 + ABOUT_PROMOTIONS,
                                             [TABLE_CANDIDATES] = 1 + ABOUT_PROMOTIONS,
                                             [TABLE_TAGS] = 1 + ABOUT_TAGS,
                                             [TABLE_PIPELINES] = 1 + ABOUT_PIPELINES,
                                             [TABLE_HOLDS] = 1 + ABOUT_HOLDS,
                                             [TABLE_READ_ONLY] = 1 + ABOUT_HOLDS,
                                             [TABLE_STATUSES] = 1 + ABOUT_STATUSES,
                                             [TABLE_EVIDENCE] = 1 + ABOUT_EVIDENCE,
                                             [TABLE_EXCERPTS] = 1 + ABOUT_EVIDENCE,
                                             [TABLE_SCANS] = 1 + ABOUT_SCANS,
                                             [TABLE_SCANNERS] = 1 + ABOUT_SCANS,
                                             [TABLE_EXCEPTIONS] = 1 + ABOUT_SCANS,
                                             [TABLE_LEASES] = 1 + ABOUT_LEASES,
                                             [TABLE_MEMBERS] = 1 + ABOUT_MEMBERS,
                                             [TABLE_MEMBER_LEVELS] = 1 + ABOUT_MEMBERS,
                                             [TABLE_SITES] = 1 + ABOUT_MEMBERS,
                                             [TABLE_QUOTAS] = 1 + ABOUT_QUOTAS,
                                             [TABLE_USERS] = 1 + ABOUT_ACCESS,
                                             [TABLE_GROUPS] = 1 + ABOUT_ACCESS,
                                             [TABLE_MEMBERSHIPS] = 1 + ABOUT_ACCESS,
                                             [TABLE_ROBOTS] = 1 + ABOUT_ACCESS,
                                             [TABLE_KEYS] = 1 + ABOUT_ACCESS};

struct listener {
    uint64_t repository; /* Hash of its name; limits only events about tags; 0: all repositories. */
    char name[NAME_MAX_SIZE + 1];
    uint64_t cursor, sent_ms;
    bool has_begun;
    bool changed[ABOUTS];
};

static void note_change(void *data, const struct change *change)
{
    struct listener *listener = data;
    unsigned kind = kinds[change->table];
    bool is_other = change->table == TABLE_TAGS && listener->repository != 0 &&
                    change->head != listener->repository;

    if (kind != 0 && !is_other) {
        listener->changed[kind - 1] = true;
    }
}

static json_t *take_changes(struct listener *listener)
{
    json_t *changed = json_array();

    for (size_t i = 0; i < ABOUTS; i++) {
        if (listener->changed[i]) {
            json_array_append_new(changed, json_string(kind_names[i]));
        }
        listener->changed[i] = false;
    }
    return changed;
}

static void send_event(struct event_stream *stream, struct listener *listener, json_t *changed)
{
    struct worker *worker = exchange_worker(event_stream_exchange(stream));
    json_t *event = json_pack("{s:I, s:O}", "raft_index",
                              (json_int_t)catalog_applied_index(worker->catalog), "changed",
                              changed);
    struct buffer text;

    buffer_init(&text, EVENT_SIZE);
    buffer_append_string(&text, "event: changed\ndata: ");
    json_write(&text, event);
    buffer_append_string(&text, "\n\n");
    event_stream_send(stream, buffer_view(&text));
    buffer_release(&text);
    json_decref(event);
    listener->has_begun = true;
    listener->sent_ms = clock_monotonic_ms();
}

static bool poll_changes(struct event_stream *stream, void *data)
{
    struct worker *worker = exchange_worker(event_stream_exchange(stream));
    struct listener *listener = data;
    json_t *changed;

    if (listener->has_begun && clock_monotonic_ms() < listener->sent_ms + EVENT_MS) {
        return true;
    }
    if (!catalog_changes(worker->catalog, &listener->cursor, note_change, listener)) {
        /* Either older changes were forgotten, or the stream has just begun and the client has seen
         * nothing. */
        for (size_t i = 0; i < ABOUTS; i++) {
            listener->changed[i] = listener->has_begun;
        }
    }
    if (listener->repository != 0 && !exchange_may(event_stream_exchange(stream), ACTION_PULL,
                                                   bytes_of_string(listener->name))) {
        return false;
    }
    changed = take_changes(listener);
    if (!listener->has_begun) {
        json_array_clear(changed);
    }
    if (!listener->has_begun || json_array_size(changed) > 0) {
        send_event(stream, listener, changed);
    }
    json_decref(changed);
    return true;
}

/* Only callers who may see the repository learn that something changes there. False: an error was
 * answered. */
static bool read_repository(struct exchange *exchange, struct listener *listener)
{
    struct bytes name;

    if (!exchange_query(exchange, "repository", 0, &name) || name.size == 0) {
        return true;
    }
    name = exchange_repository(exchange, name);
    listener->repository = change_head(name);
    snprintf(listener->name, sizeof listener->name, BYTES_FMT, BYTES_ARG(name));
    if (exchange_may(exchange, ACTION_PULL, name)) {
        return true;
    }
    exchange_fail(exchange, ERROR_REPOSITORY_UNKNOWN, NULL);
    return false;
}

static void answer(struct exchange *exchange)
{
    struct listener listener = {.cursor = 0};

    if (read_repository(exchange, &listener)) {
        event_stream_start(exchange, poll_changes, memory_copy(&listener, sizeof listener));
    }
}

void events_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
