#include "node/http/handler/long_poll.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/at_leader.h"
#include "node/http/handler/forward.h"
#include "node/http/private.h"

#include <stdlib.h>
#include <uv.h>

constexpr unsigned PROXY_LOOK_MS = 50;

struct poll {
    uv_timer_t timer;
    struct exchange *exchange;
    long_poll_look look;
};

/* Other requests are still answered after their client has closed its half of the connection. But
 * that is also all that a killed client leaves behind. */
bool long_poll_is_over(struct exchange *exchange)
{
    return exchange_is_gone(exchange) || exchange->connection->has_ended ||
           self_is_draining(exchange_worker(exchange)->self);
}

static void closed_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct poll, timer));
}

static void timer_cb(uv_timer_t *timer)
{
    struct poll *poll = container_of(timer, struct poll, timer);
    unsigned next_ms = poll->look(poll->exchange, long_poll_is_over(poll->exchange));

    if (next_ms > 0) {
        CHECK(uv_timer_start(timer, timer_cb, next_ms, 0) == 0);
    } else {
        exchange_release(poll->exchange);
        uv_close((uv_handle_t *)timer, closed_cb);
    }
}

void long_poll(struct exchange *exchange, long_poll_look look)
{
    struct poll *poll = memory_zero(sizeof *poll);

    poll->exchange = exchange;
    poll->look = look;
    exchange_hold(exchange);
    CHECK(uv_timer_init(&exchange_worker(exchange)->loop, &poll->timer) == 0);
    timer_cb(&poll->timer);
}

static unsigned look_at_proxy(struct exchange *exchange, bool is_ending)
{
    if (is_ending) {
        proxy_cancel(exchange);
    }
    return !is_ending && proxy_is_running(exchange) ? PROXY_LOOK_MS : 0;
}

bool long_poll_goes_to_leader(struct exchange *exchange)
{
    bool has_gone;

    exchange_hold(exchange);
    has_gone = goes_to_leader(exchange);
    if (has_gone && proxy_is_running(exchange)) {
        long_poll(exchange, look_at_proxy);
    }
    exchange_release(exchange);
    return has_gone;
}
