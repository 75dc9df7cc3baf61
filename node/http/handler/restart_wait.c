#include "node/http/handler/restart_wait.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/probe.h"
#include "node/core/peers/request.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "raft/consensus.h"

#include <stdlib.h>
#include <uv.h>

constexpr int LOOK_MS = 100;
constexpr int SILENT_MS = 3000; /* Members report every second. */

struct away {
    uv_timer_t timer;
    struct peer_request ping;
    struct exchange *exchange;
    uint64_t member;
    uint64_t begun_ms; /* The wait is counted from when the member was last seen stopping. */
    bool is_stopping;  /* At the last look. */
    restart_wait_cb go_on;
};

enum presence {
    PRESENCE_USUAL,
    PRESENCE_STOPPING, /* It announced that it is leaving, and may wait minutes for transfers. */
    PRESENCE_AWAY,     /* It announced that it is leaving, and has not reported since. */
    /* It has just returned. Its reports may arrive while its name, or its service in Kubernetes,
     * still leads to where it was. */
    PRESENCE_BACK,
};

bool member_is_running(const struct member_status *member)
{
    return !member->is_leaving &&
           (member->connected || (member->has_told && member->told_ms_ago < SILENT_MS));
}

static enum presence presence_of(struct worker *worker, uint64_t id)
{
    const struct member_status *member;
    struct consensus_status log;

    control_status(worker->control, &log);
    member = consensus_find_member(&log, id);
    if (member == NULL) {
        return PRESENCE_USUAL;
    }
    if (member->is_leaving && member->told_ms_ago < SILENT_MS) {
        return PRESENCE_STOPPING;
    }
    if (member->is_leaving) {
        return member->told_ms_ago < RESTART_WAIT_MS ? PRESENCE_AWAY : PRESENCE_USUAL;
    }
    return member_is_running(member) && member->left_ms_ago / 2 < RESTART_WAIT_MS ? PRESENCE_BACK
                                                                                  : PRESENCE_USUAL;
}

static void away_close_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct away, timer));
}

static void away_end(struct away *away)
{
    away->go_on(away->exchange, away->member);
    exchange_release(away->exchange);
    uv_close((uv_handle_t *)&away->timer, away_close_cb);
}

static void away_timer_cb(uv_timer_t *timer);

static void ping_done(struct peer_request *ping, enum error error, const struct reason *)
{
    struct away *away = container_of(ping, struct away, ping);
    bool is_open = error == OK && (!away->is_stopping ||
                                   peer_answer_header(ping, FINISHING_UPLOADS_HEADER)[0] != '\0');

    if (is_open || error == ERROR_CANCELED) {
        away_end(away);
    } else {
        CHECK(uv_timer_start(&away->timer, away_timer_cb, LOOK_MS, 0) == 0);
    }
}

static void away_timer_cb(uv_timer_t *timer)
{
    static const struct peer_events events = {.done = ping_done};
    struct away *away = container_of(timer, struct away, timer);
    struct worker *worker = exchange_worker(away->exchange);
    enum presence presence = presence_of(worker, away->member);

    away->is_stopping = presence == PRESENCE_STOPPING;
    if (away->is_stopping) {
        away->begun_ms = clock_monotonic_ms();
    }
    if (presence == PRESENCE_USUAL || exchange_is_gone(away->exchange) ||
        self_is_draining(worker->self) ||
        clock_monotonic_ms() - away->begun_ms >= RESTART_WAIT_MS) {
        away_end(away);
    } else if (presence != PRESENCE_AWAY) {
        peer_ping_init(&away->ping, away->member, false, &events);
        peer_request_start(worker->peers, &away->ping);
    } else {
        CHECK(uv_timer_start(timer, away_timer_cb, LOOK_MS, 0) == 0);
    }
}

void restart_wait(struct exchange *exchange, uint64_t member, restart_wait_cb go_on)
{
    struct worker *worker = exchange_worker(exchange);
    struct away *away;

    if (presence_of(worker, member) == PRESENCE_USUAL) {
        go_on(exchange, member);
        return;
    }
    away = memory_zero(sizeof *away);
    away->exchange = exchange;
    away->member = member;
    away->begun_ms = clock_monotonic_ms();
    away->go_on = go_on;
    exchange_hold(exchange);
    CHECK(uv_timer_init(&worker->loop, &away->timer) == 0);
    CHECK(uv_timer_start(&away->timer, away_timer_cb, 0, 0) == 0);
}
