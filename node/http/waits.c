#include "node/http/waits.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/shares.h"
#include "node/core/route.h"
#include "node/http/background.h"
#include "node/http/before_handler.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/http/private.h"
#include "node/http/response.h"
#include "node/http/view.h"

#include <stdatomic.h>
#include <stdlib.h>

constexpr unsigned LOOK_MS = 5;
/* A request that was called has usually taken its room by then. A long poll must not keep more. */
constexpr unsigned PROMISE_MS = 1000;
/* For each listener. A waiting request holds its head, and at most one read of its body. */
#define WAITING_MAX SHARES_CAPACITY(2000)

/* The requests of one account for one pool. */
struct wait_line {
    struct list link;
    enum wait_pool pool;
    uint64_t account;
    struct list waiting, called; /* Exchanges. */
    size_t n_waiting;
};

static atomic_size_t counts[WAIT_POOLS];

static struct waits *waits_of(const struct exchange *exchange)
{
    return &exchange->connection->listener->waits;
}

static uint64_t now_ms(const struct exchange *exchange)
{
    return uv_now(exchange->connection->listener->loop);
}

static struct exchange *exchange_at(struct list *link)
{
    return container_of(link, struct exchange, wait.link);
}

/* --- lines ------------------------------------------------------------------------------------ */

static struct wait_line *line_find(const struct exchange *exchange, enum wait_pool pool)
{
    LIST_FOR_EACH (link, &waits_of(exchange)->lines) {
        struct wait_line *line = container_of(link, struct wait_line, link);

        if (line->pool == pool && line->account == exchange->request.account) {
            return line;
        }
    }
    return NULL;
}

static bool has_place(const struct exchange *exchange)
{
    size_t held = 0;

    for (enum wait_pool pool = 0; pool < WAIT_POOLS; pool++) {
        const struct wait_line *line = line_find(exchange, pool);

        held += line != NULL ? line->n_waiting : 0;
    }
    return share_fits(WAITING_MAX, waits_of(exchange)->n_waiting, held, 1);
}

/* The timer frees a line that has become empty. */
static void leave_line(struct exchange *exchange, enum wait_state next)
{
    struct room_wait *wait = &exchange->wait;

    if (wait->state == WAIT_IN_LINE) {
        wait->line->n_waiting--;
        waits_of(exchange)->n_waiting--;
        counts[wait->line->pool]--;
        wait->waited_ms += now_ms(exchange) - wait->since_ms;
    }
    if (wait->line != NULL) {
        list_remove(&wait->link);
        wait->line = NULL;
    }
    wait->state = next;
}

static void look_cb(uv_timer_t *timer);

static void join_line(struct exchange *exchange)
{
    struct room_wait *wait = &exchange->wait;
    struct waits *waits = waits_of(exchange);
    struct wait_line *line = line_find(exchange, wait->limit->pool);
    struct list *behind;

    if (list_is_empty(&waits->lines)) {
        CHECK(uv_timer_start(&waits->timer, look_cb, LOOK_MS, LOOK_MS) == 0);
    }
    if (line == NULL) {
        line = memory_alloc(sizeof *line);
        *line = (struct wait_line){.pool = wait->limit->pool, .account = exchange->request.account};
        list_init(&line->waiting);
        list_init(&line->called);
        list_append(&waits->lines, &line->link);
    }
    behind = &line->waiting;
    while (behind->previous != &line->waiting &&
           exchange_at(behind->previous)->wait.rank > wait->rank) {
        behind = behind->previous;
    }
    list_append(behind, &wait->link);
    wait->line = line;
    wait->state = WAIT_IN_LINE;
    wait->since_ms = now_ms(exchange);
    line->n_waiting++;
    waits->n_waiting++;
    counts[line->pool]++;
}

/* --- waiting ---------------------------------------------------------------------------------- */

bool exchange_is_in_line(const struct exchange *exchange, const struct wait_limit *limit)
{
    const struct wait_line *line;

    if (exchange_is_gone(exchange) || exchange->is_started || exchange->wait.limit == limit) {
        return false;
    }
    line = line_find(exchange, limit->pool);
    return line != NULL && line->n_waiting > 0;
}

static void refuse(struct exchange *exchange, const struct wait_limit *limit)
{
    buffer_clear(&exchange->headers);
    if (exchange->connection->listener->is_closing) {
        exchange_fail_later(exchange, 0, &(struct reason){"this node is stopping"});
        return;
    }
    exchange_set_header(exchange, "Retry-After", "1");
    limit->refuse(exchange);
}

static void begin_wait(struct exchange *exchange, const struct wait_limit *limit, size_t amount,
                       uint64_t rank, void (*go_on)(struct exchange *exchange))
{
    struct room_wait *wait = &exchange->wait;

    PRE(wait->state == WAIT_NONE);
    leave_line(exchange, WAIT_OVER); /* It may have been called before. */
    wait->limit = limit;
    wait->amount = amount;
    wait->rank = rank;
    wait->go_on = go_on;
    if (has_place(exchange)) {
        join_line(exchange);
    }
    connection_kick(exchange->connection);
}

void exchange_wait_for_room(struct exchange *exchange, const struct wait_limit *limit,
                            size_t amount, bool is_first, void (*go_on)(struct exchange *exchange))
{
    begin_wait(exchange, limit, amount, is_first ? 0 : exchange->started_ms, go_on);
}

bool exchange_is_repeatable(const struct exchange *exchange)
{
    return (exchange->message.method & (HTTP_GET_ | HTTP_HEAD_)) != 0 && !exchange->has_proposed &&
           exchange->body_state == BODY_UNREAD && exchange->match.route != NULL;
}

static void start_over(struct exchange *exchange)
{
    buffer_clear(&exchange->headers);
    exchange->why[0] = '\0';
    if (exchange->accepts_stale) { /* That is decided again, and stated in a header. */
        exchange->accepts_stale = exchange->is_cut_off = false;
        exchange->freshness = FRESH_LOCAL;
    }
    exchange_repeat(exchange);
}

void exchange_put_off(struct exchange *exchange, const struct wait_limit *limit, size_t amount)
{
    if (exchange_is_gone(exchange) || exchange->is_started) {
        return;
    }
    /* A member that is refused asks another holder, but would take a silent one for dead. */
    if (!exchange_is_repeatable(exchange) || (exchange->is_internal && limit->pool == WAIT_BLOBS)) {
        refuse(exchange, limit);
        return;
    }
    exchange->wait.is_put_off = exchange->is_started = exchange->is_ended = true;
    exchange->length = -1; /* It is no transfer (node/http/transfers.h). */
    begin_wait(exchange, limit, amount, exchange->started_ms, start_over);
}

bool exchange_is_put_off(const struct exchange *exchange)
{
    return exchange->wait.is_put_off;
}

/* Frees what the handler has left, which may be a whole answer. False: it is still at work. */
static bool drop_handler(struct exchange *exchange)
{
    if (!exchange->wait.is_put_off) {
        return true;
    }
    if (exchange->references > 1 || !list_is_empty(&exchange->turn)) {
        return false;
    }
    exchange_drop_data(exchange);
    return true;
}

static void end_put_off(struct exchange *exchange)
{
    if (exchange->wait.is_put_off) {
        exchange->wait.is_put_off = exchange->is_started = exchange->is_ended = false;
    }
}

bool wait_step(struct exchange *exchange)
{
    struct room_wait *wait = &exchange->wait;
    enum wait_state state = wait->state;

    if (exchange->is_started && !wait->is_put_off) { /* The time for its body is over. */
        leave_line(exchange, WAIT_NONE);
        return true;
    }
    if (state == WAIT_IN_LINE) {
        (void)drop_handler(exchange);
        return false;
    }
    if (state == WAIT_CALLED) {
        CHECK(drop_handler(exchange));
    }
    wait->state = WAIT_NONE;
    end_put_off(exchange);
    if (state == WAIT_CALLED) {
        wait->go_on(exchange);
    } else {
        refuse(exchange, wait->limit);
    }
    return true;
}

void wait_end(struct exchange *exchange)
{
    leave_line(exchange, WAIT_NONE);
    end_put_off(exchange);
}

size_t waits_count(enum wait_pool pool)
{
    return counts[pool];
}

/* --- calling ---------------------------------------------------------------------------------- */

/* Forgets the called requests that have had their chance, and returns the need of the others. */
static size_t count_promises(struct wait_line *line)
{
    size_t promised = 0;

    LIST_FOR_EACH (link, &line->called) {
        struct exchange *exchange = exchange_at(link);

        if (exchange->wait.state == WAIT_NONE &&
            (exchange->is_started || now_ms(exchange) >= exchange->wait.since_ms + PROMISE_MS)) {
            leave_line(exchange, WAIT_NONE);
        } else {
            promised += exchange->wait.amount;
        }
    }
    return promised;
}

/* A client that has sent its whole body may have closed its half of the connection. */
static bool has_waited_enough(const struct exchange *exchange)
{
    const struct room_wait *wait = &exchange->wait;

    return wait->waited_ms + now_ms(exchange) - wait->since_ms >= WAIT_MS ||
           exchange->connection->listener->is_closing ||
           (wait->is_put_off && exchange_is_abandoned(exchange));
}

/* Handlers run in the connections' steps, so nothing changes the line meanwhile. */
static void look_at(struct wait_line *line)
{
    size_t promised = count_promises(line);
    bool is_full = false;

    LIST_FOR_EACH (link, &line->waiting) {
        struct exchange *exchange = exchange_at(link);
        struct room_wait *wait = &exchange->wait;
        bool is_next = drop_handler(exchange) && !is_full;

        if (is_next && wait->limit->has_room(exchange, wait->amount, promised)) {
            leave_line(exchange, WAIT_CALLED);
            wait->line = line;
            wait->since_ms = now_ms(exchange);
            list_append(&line->called, link);
            promised += wait->amount;
            connection_kick(exchange->connection);
            continue;
        }
        is_full |= is_next;
        if (has_waited_enough(exchange)) {
            leave_line(exchange, WAIT_OVER);
            connection_kick(exchange->connection);
        }
    }
}

static void look_cb(uv_timer_t *timer)
{
    struct waits *waits = container_of(timer, struct waits, timer);
    struct list *first = waits->lines.next;

    list_remove(first); /* Another line has the first choice each time. */
    list_append(&waits->lines, first);
    LIST_FOR_EACH (link, &waits->lines) {
        struct wait_line *line = container_of(link, struct wait_line, link);

        look_at(line);
        if (line->n_waiting == 0 && list_is_empty(&line->called)) {
            list_remove(link);
            free(line);
        }
    }
    if (list_is_empty(&waits->lines)) {
        CHECK(uv_timer_stop(timer) == 0);
    }
}

void waits_init(struct waits *waits, uv_loop_t *loop)
{
    CHECK(uv_timer_init(loop, &waits->timer) == 0);
    list_init(&waits->lines);
}

void waits_close(struct waits *waits, uv_close_cb cb)
{
    PRE(waits->n_waiting == 0);
    LIST_FOR_EACH (link, &waits->lines) {
        free(container_of(link, struct wait_line, link));
    }
    uv_close((uv_handle_t *)&waits->timer, cb);
}
