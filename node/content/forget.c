/* One request to one member:
 *
 *   ASKED --an answer--> done; requests waiting for the same member are sent, too
 *     ^ +-- none --> WAITING --a tick--+
 *     +--------------------------------+
 *
 * A tick sends one request to each member that does not seem down, to see whether it is back. */

#include "node/content/forget.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"

#include <stdio.h>
#include <stdlib.h>

constexpr int FORGET_TICK_MS = 1000;
/* Waiting at most; the oldest ones are then left to the member's file deleter. */
constexpr int FORGET_MAX = 1000;

struct forgets {
    struct list waiting; /* Oldest first. */
    size_t n_waiting;
    uv_timer_t timer; /* Runs while requests wait. */
};

struct forget {
    struct list link;
    struct worker *worker;
    struct peer_request request;
    uint64_t member, begun_ms;
    char uuid[UPLOAD_UUID_SIZE + 1];
};

static void forget_ask(struct forget *forget);

static void forget_take(struct forgets *forgets, struct forget *forget)
{
    list_remove(&forget->link);
    forgets->n_waiting--;
}

/* The member is back. */
static void forget_ask_waiting(struct forgets *forgets, uint64_t member)
{
    LIST_FOR_EACH (item, &forgets->waiting) {
        struct forget *forget = container_of(item, struct forget, link);

        if (forget->member == member) {
            forget_take(forgets, forget);
            forget_ask(forget);
        }
    }
}

static void forget_tick_cb(uv_timer_t *timer)
{
    struct forgets *forgets = container_of(timer, struct forgets, timer);
    uint64_t asked[PEERS_MAX];
    size_t n = 0;

    LIST_FOR_EACH (item, &forgets->waiting) {
        struct forget *forget = container_of(item, struct forget, link);
        bool is_asked = n == PEERS_MAX || peers_is_down(forget->worker->peers, forget->member);

        for (size_t i = 0; i < n; i++) {
            is_asked |= asked[i] == forget->member;
        }
        if (!is_asked && !peers_is_closing(forget->worker->peers)) {
            asked[n++] = forget->member;
            forget_take(forgets, forget);
            forget_ask(forget);
        }
    }
    if (forgets->n_waiting == 0) {
        uv_timer_stop(timer);
    }
}

static void forget_wait(struct forgets *forgets, struct forget *forget)
{
    list_append(&forgets->waiting, &forget->link);
    if (++forgets->n_waiting > FORGET_MAX) {
        struct forget *oldest = container_of(forgets->waiting.next, struct forget, link);

        forget_take(forgets, oldest);
        free(oldest);
    }
    if (!uv_is_active((uv_handle_t *)&forgets->timer)) {
        CHECK(uv_timer_start(&forgets->timer, forget_tick_cb, FORGET_TICK_MS, FORGET_TICK_MS) == 0);
    }
}

static void forget_done(struct peer_request *request, enum error error, const struct reason *)
{
    struct forget *forget = container_of(request, struct forget, request);
    struct forgets *forgets = forget->worker->content->forgets;
    bool is_told = error == OK && peer_status(request) < 500;

    if (is_told) {
        forget_ask_waiting(forgets, forget->member);
    }
    if (is_told || error == ERROR_CANCELED || /* This node is stopping. */
        clock_monotonic_ms() - forget->begun_ms > UPLOADS_IDLE_MS) {
        free(forget);
    } else {
        forget_wait(forgets, forget);
    }
}

static void forget_ask(struct forget *forget)
{
    static const struct peer_events events = {.done = forget_done};
    char path[40 + UPLOAD_UUID_SIZE];

    snprintf(path, sizeof path, "/internal/v1/uploads/%s", forget->uuid);
    peer_request_init(&forget->request, forget->member, "DELETE", path, &events);
    peer_request_start(forget->worker->peers, &forget->request);
}

void forget_upload_at(struct worker *worker, uint64_t member, const char *uuid)
{
    struct forget *forget = memory_zero(sizeof *forget);

    forget->worker = worker;
    forget->member = member;
    forget->begun_ms = clock_monotonic_ms();
    snprintf(forget->uuid, sizeof forget->uuid, "%s", uuid);
    list_init(&forget->link);
    forget_ask(forget);
}

/* --- life ------------------------------------------------------------------------------------- */

struct forgets *forgets_open(uv_loop_t *loop)
{
    struct forgets *forgets = memory_zero(sizeof *forgets);

    list_init(&forgets->waiting);
    CHECK(uv_timer_init(loop, &forgets->timer) == 0);
    return forgets;
}

static void forgets_close_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct forgets, timer));
}

void forgets_close(struct forgets *forgets)
{
    LIST_FOR_EACH (item, &forgets->waiting) {
        list_remove(item);
        free(container_of(item, struct forget, link));
    }
    uv_close((uv_handle_t *)&forgets->timer, forgets_close_cb);
}
