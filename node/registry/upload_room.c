#include "node/registry/upload_room.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/write_rule.h"
#include "node/http/response.h"
#include "node/registry/uploads.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

/* Check quotas with this node's catalog, which may be behind. */
static enum error check_room(struct exchange *exchange, struct reason *why)
{
    int64_t length = exchange_has_body(exchange) ? exchange_content_length(exchange) : 0;
    struct bytes text = BYTES_NONE;
    struct catalog_txn txn;
    struct digest digest;
    bool is_named;
    enum error error;

    /* The node that forwarded the request has already checked. */
    if (length <= 0 || exchange_is_internal(exchange)) {
        return OK;
    }
    is_named = exchange_query(exchange, "digest", 0, &text) && digest_parse(text, &digest) == OK;
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = catalog_quota_room(&txn, exchange_parameter(exchange, "name"),
                               is_named ? &digest : NULL, (uint64_t)length,
                               agreed_time_ms(exchange_worker(exchange)), why);
    catalog_read_end(&txn);
    return error;
}

static void pass_on(struct exchange *exchange)
{
    switch (exchange_method(exchange)) {
    case HTTP_POST_:
        upload_post_handler(exchange);
        return;
    case HTTP_PATCH_:
        upload_patch_handler(exchange);
        return;
    default:
        upload_put_handler(exchange);
    }
}

static void second_look_cb(struct exchange *exchange)
{
    struct reason why;
    enum error error = check_room(exchange, &why);

    if (error == OK) {
        pass_on(exchange);
    } else {
        exchange_fail(exchange, error, &why);
    }
}

void upload_body_handler(struct exchange *exchange)
{
    struct reason why;

    if (!write_rule_allows(exchange, upload_body_handler)) {
        return;
    }
    if (check_room(exchange, &why) == OK) {
        pass_on(exchange);
    } else {
        exchange_read_fresh(exchange, FRESH_LATEST, second_look_cb);
    }
}
