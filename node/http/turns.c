#include "node/http/turns.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "node/core/route.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/http/private.h"
#include "node/http/response.h"

/* An account's time in one turn. An extra turn of the loop costs less than a hundredth of it. */
constexpr unsigned SLICE_NS = 1000000;

void turns_init(struct turns *turns)
{
    list_init(&turns->line);
    for (size_t i = 0; i < TURN_SHARES_N; i++) {
        list_init(&turns->accounts[i].waiting);
        list_init(&turns->accounts[i].line);
    }
}

static bool never_waits(const struct exchange *exchange)
{
    struct bytes path = exchange->message.path;

    if (exchange->is_internal) { /* Members forward requests of the API in their callers' names. */
        return !bytes_starts_with(path, BYTES_LITERAL("/api/"));
    }
    if (exchange_is_v2(exchange)) {
        return (exchange->message.method & (HTTP_GET_ | HTTP_HEAD_)) != 0;
    }
    return bytes_equal_string(path, "/healthz") || bytes_equal_string(path, "/readyz") ||
           exchange->message.method == HTTP_OPTIONS_;
}

static struct turn_account *account_of(struct turns *turns, const struct exchange *exchange)
{
    bool is_of_registry = exchange_is_v2(exchange) ||
                          bytes_equal_string(exchange->message.path, "/token");

    return &turns->accounts[exchange_background_client(exchange) % (TURN_SHARES_N / 2) * 2 +
                            is_of_registry];
}

/* The exchange may be freed afterwards. */
static void run_step(struct turns *turns, struct turn_account *account, struct exchange *exchange,
                     void (*step)(struct exchange *exchange))
{
    uint64_t began_ns = clock_monotonic_ns();

    turns->is_running = true;
    step(exchange);
    turns->is_running = false;
    account->used_ns += clock_monotonic_ns() - began_ns;
}

static bool has_time(struct turn_account *account, uint64_t turn_ms)
{
    if (!list_is_empty(&account->line)) {
        return false;
    }
    if (account->turn_ms != turn_ms) {
        account->turn_ms = turn_ms;
        account->used_ns = 0;
    }
    return account->used_ns < SLICE_NS;
}

void exchange_take_turn(struct exchange *exchange, void (*step)(struct exchange *exchange))
{
    struct http_listener *listener;
    struct turn_account *account;

    if (exchange_is_gone(exchange) || never_waits(exchange) ||
        exchange->connection->listener->turns.is_running) {
        step(exchange);
        return;
    }
    listener = exchange->connection->listener;
    account = account_of(&listener->turns, exchange);
    if (has_time(account, uv_now(listener->loop))) {
        run_step(&listener->turns, account, exchange, step);
        return;
    }
    PRE(list_is_empty(&exchange->turn));
    exchange->turn_step = step;
    list_append(&account->waiting, &exchange->turn);
    if (list_is_empty(&account->line)) {
        list_append(&listener->turns.line, &account->line);
    }
    listener_wake(listener);
}

static void give_turn(struct turns *turns, struct turn_account *account)
{
    account->used_ns = account->used_ns > SLICE_NS ? account->used_ns - SLICE_NS : 0;
    while (account->used_ns < SLICE_NS && !list_is_empty(&account->waiting)) {
        struct exchange *exchange = container_of(account->waiting.next, struct exchange, turn);

        list_remove(&exchange->turn);
        log_origin_set(&exchange->request);
        exchange_hold(exchange);
        run_step(turns, account, exchange, exchange->turn_step);
        exchange_release(exchange);
        log_origin_set(&log_origin_none);
    }
}

bool turns_give(struct turns *turns)
{
    LIST_FOR_EACH (link, &turns->line) {
        struct turn_account *account = container_of(link, struct turn_account, line);

        give_turn(turns, account);
        if (list_is_empty(&account->waiting)) {
            list_remove(link);
        }
    }
    return !list_is_empty(&turns->line);
}
