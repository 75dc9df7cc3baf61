#include "node/api/promotion/promotion.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/promotion/observer.h"
#include "node/api/promotion/visible.h"
#include "node/http/exchange.h"
#include "node/http/handler/event_stream.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "promotion/record/promotion.h"

#include <stdio.h>
#include <stdlib.h>

/* GET /promotions/{id}?watch=1: sends an event "promotion", with the document in one line, whenever
 * the result of a GET would change. Ends when the promotion is closed or the caller may no longer
 * see it. */

constexpr size_t EVENT_MAX = 4 << 20;

/* The exchange's data. */
struct follower {
    struct observer observer;
    struct event_stream *stream; /* NULL before the first poll. */
    bool has_looked; /* The next poll takes the following results, and lets the observer sleep. */
    bool is_visible, is_open;
    struct buffer event; /* Empty if nothing has changed. */
    struct digest shown; /* Hash of the last event, without remaining times. */
};

/* Gates that open at a certain time show the remaining time, and so may the summary: that is not a
 * change. */
static void digest_of_document(const json_t *document, struct digest *out)
{
    json_t *copy = json_deep_copy(document), *gate;
    struct buffer text;
    size_t i;

    json_object_del(copy, "summary");
    json_array_foreach(json_object_get(copy, "gates"), i, gate)
    {
        if (json_object_get(gate, "ready_at") != NULL) {
            json_object_del(gate, "detail");
            json_object_del(gate, "fix");
        }
    }
    buffer_init(&text, EVENT_MAX);
    json_write(&text, copy);
    digest_of(DIGEST_SHA256, buffer_view(&text), out);
    buffer_release(&text);
    json_decref(copy);
}

/* Write the promotion, unless it is the same as in the last event. */
static void write_event(struct follower *follower, const json_t *document)
{
    struct digest digest;

    digest_of_document(document, &digest);
    if (digest_equal(&digest, &follower->shown)) {
        return;
    }
    buffer_append_string(&follower->event, "event: promotion\ndata: ");
    json_write(&follower->event, document);
    buffer_append_string(&follower->event, "\n\n");
    follower->shown = digest;
}

static void look(struct observer *observer, struct catalog_txn *txn)
{
    struct follower *follower = container_of(observer, struct follower, observer);
    const struct observation *seen = observer->seen;
    json_t *document;

    /* Rights may be revoked meanwhile. */
    follower->is_visible = seen != NULL &&
                           promotion_is_visible(observer->exchange, txn, &seen->promotion);
    follower->is_open = follower->is_visible && seen->promotion.state == PROMOTION_OPEN;
    if (!follower->is_visible || (observer->is_over && follower->shown.algorithm != 0)) {
        return;
    }
    document = promotion_visible_view(observer->exchange, txn, &seen->promotion, &seen->evaluation);
    write_event(follower, document);
    json_decref(document);
}

/* The stream does not call this while its client is slow, so no further event is made meanwhile. */
static bool poll_promotion(struct event_stream *stream, void *)
{
    struct follower *follower = exchange_data(event_stream_exchange(stream));

    follower->stream = stream;
    if (!follower->has_looked) {
        return true;
    }
    follower->has_looked = false;
    if (follower->event.size > 0 && buffer_status(&follower->event) == OK) {
        event_stream_send(stream, buffer_view(&follower->event));
    }
    buffer_release(&follower->event);
    buffer_init(&follower->event, EVENT_MAX);
    if (!follower->is_open || follower->observer.is_over) {
        return false;
    }
    observer_sleep(&follower->observer, UINT64_MAX);
    return true;
}

static void looked(struct observer *observer)
{
    struct follower *follower = container_of(observer, struct follower, observer);

    /* The stream has then ended too, and may have been freed. */
    if (exchange_has_ended(observer->exchange)) {
        return;
    }
    follower->has_looked = true;
    if (follower->stream != NULL) {
        event_stream_has_more(follower->stream);
    } else if (follower->is_visible) {
        event_stream_start(observer->exchange, poll_promotion, NULL);
    } else {
        exchange_fail_as(observer->exchange, 404, "NOT_FOUND", NULL, PROMOTION_UNKNOWN);
    }
}

static void follower_free(void *data)
{
    struct follower *follower = data;

    observer_close(&follower->observer);
    buffer_release(&follower->event);
    free(follower);
}

static void answer_follow(struct exchange *exchange)
{
    struct follower *follower = memory_zero(sizeof *follower);
    char id[PROMOTION_ID_SIZE + 1];

    follower->observer = (struct observer){.exchange = exchange, .look = look, .looked = looked};
    buffer_init(&follower->event, EVENT_MAX);
    exchange_set_data(exchange, follower, follower_free);
    snprintf(id, sizeof id, BYTES_FMT, BYTES_ARG(exchange_parameter(exchange, "id")));
    observer_look(&follower->observer, id);
}

void promotion_follow(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer_follow);
}
