#include "node/http/view.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/site_link.h"
#include "node/core/worker.h"
#include "node/http/before_handler.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/turns.h"
#include "store/catalog/shared_view.h"

#include <stdlib.h>

/* --- views ------------------------------------------------------------------------------------ */

void exchange_open_view(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    struct catalog *catalog = exchange->worker->catalog; /* NULL in unit tests. */

    exchange_hold(exchange);
    exchange->n_views++;
    if (catalog != NULL) {
        shared_view_begin(catalog);
    }
    cb(exchange);
    if (catalog != NULL) {
        shared_view_end();
    }
    exchange->n_views--;
    exchange_release(exchange);
}

bool exchange_view_is(const struct exchange *exchange, enum freshness freshness)
{
    return (exchange->has_background_view || exchange->n_views > 0) &&
           exchange->freshness >= freshness;
}

bool exchange_may_be_behind(const struct exchange *exchange, enum freshness freshness)
{
    /* Unit tests of the server have no log. */
    return exchange->worker->control != NULL && !exchange_view_is(exchange, freshness);
}

void exchange_accept_stale(struct exchange *exchange)
{
    if (!exchange->accepts_stale) {
        exchange_set_header(exchange, "X-Caisson-Consistency", "stale");
    }
    exchange->accepts_stale = true;
}

/* The view may be newer than the one in which the name was resolved and the caller admitted. */
static void check_name(struct exchange *exchange)
{
    if (!remote_name_is_current(exchange)) {
        exchange_start_over(exchange);
    } else if (exchange_is_confirmed(exchange)) {
        exchange->view_cb(exchange);
    }
}

static void open_view(struct exchange *exchange)
{
    exchange_open_view(exchange, check_name);
}

static void go_on(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    if (exchange->accepts_stale) {
        exchange->freshness = FRESH_LATEST;
    }
    if (exchange->n_views > 0) { /* The name was resolved in this one. */
        cb(exchange);
        return;
    }
    exchange->view_cb = cb;
    exchange_take_turn(exchange, open_view);
}

/* --- a standby site that has lost the active one ---------------------------------------------- */

/* Returns true if the request can go on with this node's state, because its site has a stale_for.
 * That applies to pulls, and to what takes any state without a quorum, such as tokens. */
static bool settle_for_old_state(struct exchange *exchange, enum freshness freshness)
{
    bool is_pull = exchange_is_v2(exchange) &&
                   (exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0;
    uint64_t age_ms;

    if (!site_link_allows_stale(exchange->worker->site_link, &age_ms)) {
        return false;
    }
    if (freshness == FRESH_IF_POSSIBLE) {
        exchange->freshness = FRESH_IF_POSSIBLE;
        return true;
    }
    if (is_pull) {
        exchange_accept_stale(exchange);
        exchange_set_header(exchange, "Age", "%llu", (unsigned long long)(age_ms + 999) / 1000);
        exchange->is_cut_off = true;
    }
    return is_pull;
}

/* --- waiting ---------------------------------------------------------------------------------- */

struct wait {
    struct control_read read;
    struct exchange *exchange;
    uint64_t index; /* 0: waiting for the quorum. */
    enum freshness freshness;
    void (*cb)(struct exchange *exchange);
};

static void fail_wait(const struct wait *wait)
{
    struct reason why;

    if (wait->index > 0) {
        reason_set(&why,
                   "X-Min-Raft-Index: this node has not reached index %llu within %d s; try again, "
                   "or use another node",
                   (unsigned long long)wait->index, CONTROL_APPLIED_MS / 1000);
    } else {
        bool is_read = (exchange_method(wait->exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0;

        reason_set(
            &why, "this node cannot confirm with a quorum that its data is the newest; try again%s",
            is_read ? ", and check `caisson status` (API clients can read with ?consistency=stale)"
                    : "");
    }
    exchange_fail(wait->exchange, ERROR_UNAVAILABLE, &why);
}

static void waited_cb(struct control_read *read, enum error error)
{
    struct wait *wait = read->data;
    struct exchange *exchange = wait->exchange;

    if (exchange_is_gone(exchange)) {
        /* Nobody waits for an answer. */
    } else if (error == OK && wait->index > 0) {
        exchange->reached_index = wait->index;
        exchange_wait_for_view(exchange, 0, wait->freshness, wait->cb);
    } else if (error == OK || (wait->index == 0 && wait->freshness == FRESH_IF_POSSIBLE)) {
        exchange->freshness = error == OK ? FRESH_LATEST : FRESH_IF_POSSIBLE;
        go_on(exchange, wait->cb);
    } else if (wait->index == 0 && settle_for_old_state(exchange, wait->freshness)) {
        go_on(exchange, wait->cb);
    } else {
        fail_wait(wait);
    }
    free(wait);
    exchange_release(exchange);
}

void exchange_wait_for_view(struct exchange *exchange, uint64_t index, enum freshness freshness,
                            void (*cb)(struct exchange *exchange))
{
    bool is_fresh = freshness == FRESH_LOCAL || exchange->accepts_stale ||
                    exchange_view_is(exchange, freshness);
    struct wait *wait;

    if (index <= exchange->reached_index &&
        (is_fresh || (site_link_serves_stale(exchange->worker->site_link) &&
                      settle_for_old_state(exchange, freshness)))) {
        go_on(exchange, cb);
        return;
    }
    wait = memory_zero(sizeof *wait);
    wait->read.data = wait;
    wait->exchange = exchange;
    wait->index = index > exchange->reached_index ? index : 0;
    wait->freshness = freshness;
    wait->cb = cb;
    exchange_hold(exchange);
    if (wait->index > 0) {
        control_wait_applied(exchange->worker, &wait->read, index, waited_cb);
    } else {
        control_read(exchange->worker, &wait->read, waited_cb);
    }
}

/* --- bodies ----------------------------------------------------------------------------------- */

static void pass_body(struct exchange *exchange)
{
    exchange->fresh_body_cb(exchange, buffer_view(&exchange->body));
}

static void body_cb(struct exchange *exchange, struct bytes body)
{
    (void)body; /* The exchange keeps it. */
    exchange_wait_for_view(exchange, 0, FRESH_LATEST, pass_body);
}

void exchange_read_body_fresh(struct exchange *exchange, size_t limit, exchange_body_cb cb)
{
    exchange->fresh_body_cb = cb;
    exchange_read_body(exchange, limit, body_cb);
}
