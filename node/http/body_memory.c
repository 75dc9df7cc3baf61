#include "node/http/body_memory.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/shares.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/response.h"
#include "node/http/waits.h"

#include <stdatomic.h>

/* A text or tree of this size needs less than a head may, and is not counted either. So logins and
 * ordinary manifests never wait for large bodies. */
constexpr size_t SMALL_MAX = 16 * 1024;

static struct shares bodies; /* Bytes. */
static atomic_bool is_overdrawn;

static bool take_room(struct exchange *exchange, size_t size, size_t)
{
    size_t capacity = exchange->connection->listener->options.bodies_max;

    if (shares_take(&bodies, capacity, exchange->body_account, size)) {
        exchange->body_held += size;
        return true;
    }
    if (exchange->body_state == BODY_FINISHED || size > capacity / 2) {
        exchange->has_overdraft = !atomic_exchange(&is_overdrawn, true);
    }
    return exchange->has_overdraft;
}

static void refuse(struct exchange *exchange)
{
    exchange->body_state = BODY_FINISHED;
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     "too many large requests are in progress; send this one again in a second");
}

static const struct wait_limit limit = {WAIT_BODIES, take_room, refuse};

static void give_back(struct exchange *exchange, size_t kept)
{
    if (exchange->body_held > kept) {
        shares_give_back(&bodies, exchange->body_account, exchange->body_held - kept);
        exchange->body_held = kept;
    }
}

void body_memory_for_text(struct exchange *exchange, void (*go_on)(struct exchange *exchange))
{
    int64_t length = exchange->message.content_length;
    size_t size = exchange->message.is_chunked ? exchange->body.limit
                                               : (size_t)(length > 0 ? length : 0);

    exchange->body_account = exchange->request.account;
    if (size <= SMALL_MAX ||
        (!exchange_is_in_line(exchange, &limit) && take_room(exchange, size, 0))) {
        go_on(exchange);
    } else {
        exchange_wait_for_room(exchange, &limit, size, false, go_on);
    }
}

/* Handlers keep a body's tree while they wait, and it can have 80 times the size of the text. Those
 * that accept more than a manifest claim that memory themselves (node/content/memory_claim.h). */
static size_t tree_size(const struct buffer *body)
{
    size_t size, most = json_tree_size_max(body->size, JSON_TOKENS_MAX);

    if (body->limit > MANIFEST_SIZE_MAX) {
        return 0;
    }
    size = json_tree_size(buffer_view(body));
    return size < most ? size : most;
}

void body_memory_for_tree(struct exchange *exchange, void (*go_on)(struct exchange *exchange))
{
    size_t size = tree_size(&exchange->body);

    give_back(exchange, exchange->body.size); /* A chunked body has taken its limit. */
    if (size <= SMALL_MAX || exchange->has_overdraft || take_room(exchange, size, 0)) {
        go_on(exchange);
    } else {
        exchange_wait_for_room(exchange, &limit, size, true, go_on);
    }
}

void body_memory_release(struct exchange *exchange)
{
    give_back(exchange, 0);
    if (exchange->has_overdraft) {
        atomic_store(&is_overdrawn, false);
    }
}
