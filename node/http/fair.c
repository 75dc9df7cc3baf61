#include "node/http/fair.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/list.h"
#include "node/access/access.h"
#include "node/core/route.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/network.h"
#include "node/http/private.h"
#include "node/http/response.h"

/* Bytes per turn if several clients are active. Sending them takes some 50 us, which is long
 * compared with a turn of the loop without them. */
constexpr unsigned TURN_SHARED = 128 * 1024;
constexpr int SHARED_MS = 2000;
constexpr unsigned FILES_FEW = 16;

/* A hash, at least 1. If clients share one by chance, they only have fewer turns. */
static unsigned class_of(const struct exchange *exchange)
{
    uint64_t user = hash_bytes(0, exchange_actor(exchange));
    uint64_t client = hash_bytes(user, bytes_of_string(exchange->request.address));

    return 1 + (unsigned)(client % (SENDING_CLASSES - 1));
}

/* Record whether several clients are active; a single one may use all of the time. A client that
 * downloads large files counts without recent requests. */
static void note_client(struct exchange *exchange)
{
    struct worker *worker = exchange->worker;
    unsigned client = class_of(exchange);

    if ((worker->last_client != 0 && worker->last_client != client) ||
        worker->n_sending > worker->sending[client].n) {
        worker->shared_ms = uv_now(&worker->loop);
    }
    worker->last_client = client;
}

bool fair_refuses(struct exchange *exchange)
{
    struct bytes user = exchange->identity.kind == IDENTITY_USER ? exchange_actor(exchange)
                                                                 : BYTES_NONE;
    uint8_t network[16];
    unsigned wait;
    bool is_user;

    if (exchange->is_internal || exchange->is_paced ||
        exchange->match.route->access == ACCESS_STATUS) {
        return false;
    }
    exchange->is_paced = true;
    note_client(exchange);
    network_of_client(exchange, network);
    wait = traffic_limit(exchange->worker->traffic, user, network, &is_user);
    if (wait == 0) {
        return false;
    }
    exchange_set_header(exchange, "Retry-After", "%u", wait);
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     "%s exceeds this node's rate limit; try again in %u s",
                     is_user ? "your user" : "your network address", wait);
    return true;
}

static struct sending *client_of(const struct exchange *exchange)
{
    return &exchange->worker->sending[exchange->sending_class];
}

void fair_sending_begin(struct exchange *exchange)
{
    exchange->sending_class = class_of(exchange);
    list_init(&exchange->waiting);
    client_of(exchange)->n++;
    exchange->worker->n_sending += !exchange->is_internal;
}

static void leave_line(struct exchange *exchange)
{
    struct sending *client = client_of(exchange);

    list_remove(&exchange->waiting);
    if (list_is_empty(&client->waiting)) {
        list_remove(&client->line);
    }
}

void fair_sending_end(struct exchange *exchange)
{
    CHECK(client_of(exchange)->n > 0);
    leave_line(exchange);
    client_of(exchange)->n--;
    exchange->worker->n_sending -= !exchange->is_internal;
}

void fair_wait(struct exchange *exchange)
{
    struct sending *client = client_of(exchange);

    if (list_is_empty(&exchange->waiting)) {
        list_append(&client->waiting, &exchange->waiting);
    }
    if (list_is_empty(&client->line)) {
        list_append(&exchange->worker->line, &client->line);
    }
}

struct exchange *fair_next(struct worker *worker)
{
    struct exchange *exchange;
    struct sending *client;

    if (list_is_empty(&worker->line)) {
        return NULL;
    }
    client = container_of(worker->line.next, struct sending, line);
    exchange = container_of(client->waiting.next, struct exchange, waiting);
    list_remove(&client->line);
    list_append(&worker->line, &client->line);
    leave_line(exchange);
    return exchange;
}

static bool fair_is_shared(const struct worker *worker)
{
    return worker->shared_ms != 0 && uv_now(&worker->loop) - worker->shared_ms < SHARED_MS;
}

bool fair_takes_turns(const struct worker *worker)
{
    return worker->n_sending > FILES_FEW || fair_is_shared(worker);
}

size_t fair_part(const struct exchange *exchange, size_t size)
{
    bool is_shared = fair_is_shared(exchange->worker);

    /* Copies between members have their own rate limit. */
    return exchange->is_internal || !is_shared || size < TURN_SHARED ? size : TURN_SHARED;
}
