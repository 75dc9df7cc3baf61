#include "node/http/record.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "node/core/traffic/request.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/private.h"

#include <stdio.h>

constexpr unsigned CLIENT_IS_GONE =
    499; /* Not an HTTP status: nginx logs it, and people know it. */

/* The answer's Docker-Content-Digest header. */
static struct bytes digest_of(const struct exchange *exchange)
{
    static const char name[] = "Docker-Content-Digest: ";
    const char *headers = buffer_string(&exchange->headers), *found = strstr(headers, name);

    if (found == NULL) {
        return BYTES_NONE;
    }
    found += sizeof name - 1;
    return bytes_of(found, strcspn(found, "\r"));
}

/* Members constantly send each other requests: only those for a client have its id. */
static bool is_of_interest(const struct exchange *exchange)
{
    return exchange->message.head != NULL &&
           (!exchange->is_internal ||
            (exchange->peer_node != 0 && exchange_header(exchange, "X-Request-Id").size > 0));
}

static void note(const struct exchange *exchange, bool is_whole)
{
    struct bytes target = exchange->message.target;
    ptrdiff_t query = bytes_find(target, '?');
    struct request_facts facts = {
        .origin = &exchange->request,
        .kind = request_kind_of(exchange->match.route, exchange->message.method),
        .user = exchange_actor(exchange),
        .method = exchange->message.method_text,
        .path = query < 0 ? target : bytes_slice(target, 0, (size_t)query),
        .digest = digest_of(exchange),
        .why = exchange->why,
        .peer = exchange->is_internal ? exchange->peer_node : 0,
        .status = exchange->is_started ? exchange->status : CLIENT_IS_GONE,
        .is_cut = exchange->is_started && !is_whole,
        .received = exchange->received,
        .sent = exchange->message.method == HTTP_HEAD_ ? 0 : exchange->sent,
        .ms = clock_monotonic_ms() - exchange->started_ms,
        .ended_ms = clock_wall_ms(),
        .agent = exchange_header(exchange, "User-Agent"),
    };

    traffic_note(exchange->worker->traffic, &facts);
}

void exchange_record(struct exchange *exchange, bool is_whole)
{
    if (!exchange->is_recorded && is_of_interest(exchange)) {
        exchange->is_recorded = true;
        note(exchange, is_whole);
    }
}

void exchange_record_why(struct exchange *exchange, const char *message)
{
    if (!exchange->is_started) { /* Otherwise nobody receives the answer. */
        snprintf(exchange->why, sizeof exchange->why, "%s", message);
    }
}
