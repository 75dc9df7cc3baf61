#include "node/http/handler/fresh.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "store/catalog/catalog_read.h"

void exchange_read_fresh(struct exchange *exchange, enum freshness freshness,
                         void (*cb)(struct exchange *exchange))
{
    struct bytes minimum = exchange_header(exchange, "X-Min-Raft-Index");
    struct bytes consistency;
    uint64_t index = 0;

    if (minimum.size > 0 && bytes_to_uint(minimum, &index) != OK) {
        exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL,
                         "X-Min-Raft-Index must be a decimal number");
        return;
    }
    if ((exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0 &&
        exchange_query(exchange, "consistency", 0, &consistency)) {
        if (!bytes_equal_string(consistency, "stale")) {
            exchange_fail_as(
                exchange, 400, "UNSUPPORTED", NULL,
                "consistency must be \"stale\" (this node's data) or omitted (the newest data)");
            return;
        }
        exchange_accept_stale(exchange);
    }
    exchange_wait_for_view(exchange, index, freshness, cb);
}

void exchange_set_index(struct exchange *exchange, uint64_t index)
{
    exchange_set_header(exchange, "X-Raft-Index", "%llu", (unsigned long long)index);
}

void catalog_set_index(struct exchange *exchange, struct catalog_txn *txn)
{
    exchange_set_index(exchange, catalog_txn_index(txn));
}
