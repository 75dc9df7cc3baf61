#include "node/api/promotion/fetch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/byte_size.h"
#include "node/api/promotion/call.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/remotes/images/image_fetch.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned WAIT_LEAST_MS = 15000; /* Enough for most images; proxies wait longer. */

/* Gets the images of a call's items, one after the other. It owns itself, since it outlives a call
 * whose client was answered with 503 FETCHING, and holds the exchange, so that a stopping node
 * waits for it. */
struct fetching {
    struct promotion_call *call; /* NULL: the client was answered. */
    struct exchange *exchange;
    size_t item; /* The next item to examine. */
    struct image_fetch fetch;
};

static void fetching_end(struct fetching *fetching)
{
    exchange_release(fetching->exchange);
    free(fetching);
}

/* The call goes on without the fetch. */
static void fetching_detach(struct fetching *fetching)
{
    struct promotion_call *call = fetching->call;

    PRE(call->fetching == fetching);
    uv_timer_stop(&call->timer);
    call->fetching = NULL;
    fetching->call = NULL;
    promotion_call_resume(call, CALL_FETCHING);
}

/* The client's time to wait is over. */
static void late_cb(uv_timer_t *timer)
{
    struct promotion_call *call = timer->data;
    struct fetching *fetching = call->fetching;
    const struct image_fetch *fetch = &fetching->fetch;
    char done[BYTE_SIZE_TEXT_MAX], all[BYTE_SIZE_TEXT_MAX];

    byte_size_format(fetch->done_bytes, done);
    byte_size_format(fetch->bytes, all);
    exchange_fail_as(call->exchange, 503, "FETCHING", NULL,
                     "%s is being fetched from its registry: %s of %s have arrived. Repeat the "
                     "request to continue",
                     fetch->repository, done, all);
    fetching_detach(fetching);
    promotion_call_end(call);
    image_fetch_give_up(&fetching->fetch);
}

static void item_next(struct fetching *fetching);

static void fetched_cb(struct image_fetch *fetch)
{
    struct fetching *fetching = fetch->data;
    struct promotion_call *call = fetching->call;

    if (call == NULL) {
        fetching_end(fetching);
    } else if (fetch->error == OK) {
        item_next(fetching);
    } else {
        fetching_detach(fetching);
        if (fetch->error == ERROR_UNAVAILABLE) {
            exchange_fail_later(call->exchange, fetch->retry_s, &fetch->why);
            promotion_call_end(call);
        } else {
            promotion_call_fail(call, fetch->error, &fetch->why);
        }
        fetching_end(fetching);
    }
}

/* Malformed items are refused later, by the plan. */
static bool is_of_remote(struct exchange *exchange, const struct promotion_request_item *item)
{
    struct catalog_txn txn;
    bool is_of_remote;

    if (!repository_name_is_valid(item->source) ||
        (item->root.algorithm == 0 && !tag_is_valid(item->tag))) {
        return false;
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_of_remote = remote_of_repository(&txn, item->source, NULL);
    catalog_read_end(&txn);
    return is_of_remote;
}

static void item_next(struct fetching *fetching)
{
    struct promotion_call *call = fetching->call;
    const struct promotion_request *request = &call->body.request;

    while (fetching->item < request->n_items) {
        const struct promotion_request_item *item = &request->items[fetching->item++];
        char digest[DIGEST_TEXT_MAX];

        if (is_of_remote(fetching->exchange, item)) {
            if (item->root.algorithm != 0) {
                digest_format(&item->root, digest);
            }
            image_fetch_start(exchange_worker(fetching->exchange), &fetching->fetch, item->source,
                              item->root.algorithm != 0 ? bytes_of_string(digest) : item->tag,
                              fetched_cb);
            return;
        }
    }
    fetching_detach(fetching);
    call->next(call);
    fetching_end(fetching);
}

void promotion_call_fetch(struct promotion_call *call, promotion_call_step next)
{
    struct fetching *fetching = memory_zero(sizeof *fetching);
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t wait_ms = call->deadline_ms > now_ms ? call->deadline_ms - now_ms : 0;

    fetching->call = call;
    fetching->exchange = call->exchange;
    fetching->fetch.data = fetching;
    promotion_call_suspend(call, CALL_FETCHING);
    call->next = next;
    call->fetching = fetching;
    exchange_hold(call->exchange);
    uv_timer_start(&call->timer, late_cb, wait_ms < WAIT_LEAST_MS ? WAIT_LEAST_MS : wait_ms, 0);
    item_next(fetching);
}
