#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/promotion/visible.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/event_stream.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

/* GET /promotions/{id}?watch=1: sends an event "promotion", with the document in one line, whenever
 * the result of a GET would change. Ends when the promotion is closed or the caller may no longer
 * see it. */

#define EVENT_MAX ((size_t)4 << 20)

struct follower {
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
    json_object_del(copy, "explanation");
    json_array_foreach(json_object_get(copy, "gates"), i, gate)
    {
        if (json_object_get(gate, "ready_at") != NULL) {
            json_object_del(gate, "detail");
            json_object_del(gate, "fix");
            json_object_del(gate, "explanation");
            json_object_del(gate, "remedy");
        }
    }
    buffer_init(&text, EVENT_MAX);
    json_write(&text, copy);
    digest_of(DIGEST_SHA256, buffer_view(&text), out);
    buffer_release(&text);
    json_decref(copy);
}

/* Send the promotion, unless it is the same as in the last event. */
static void send_event(struct event_stream *stream, struct follower *follower,
                       const json_t *document)
{
    struct digest digest;
    struct buffer text;

    digest_of_document(document, &digest);
    if (digest_equal(&digest, &follower->shown)) {
        return;
    }
    buffer_init(&text, EVENT_MAX);
    buffer_append_string(&text, "event: promotion\ndata: ");
    json_write(&text, document);
    buffer_append_string(&text, "\n\n");
    if (buffer_status(&text) == OK) {
        follower->shown = digest;
        event_stream_send(stream, buffer_view(&text));
    }
    buffer_release(&text);
}

static bool poll_promotion(struct event_stream *stream, void *data)
{
    struct exchange *exchange = event_stream_exchange(stream);
    struct worker *worker = exchange_worker(exchange);
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;
    bool is_open = false;

    catalog_read(worker->catalog, &txn);
    if (promotion_load(&txn, exchange_parameter(exchange, "id"), &promotion) == OK) {
        /* Rights may be revoked meanwhile. */
        if (promotion_is_visible(exchange, &txn, &promotion)) {
            json_t *document;

            evaluate_stored(&txn, &promotion, agreed_time_ms(worker), &evaluation);
            is_open = promotion.state == PROMOTION_OPEN;
            document = promotion_visible_view(exchange, &txn, &promotion, &evaluation);
            send_event(stream, data, document);
            json_decref(document);
        }
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
    return is_open;
}

static void answer_follow(struct exchange *exchange)
{
    struct promotion promotion;
    struct catalog_txn txn;
    bool is_visible = false;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (promotion_load(&txn, exchange_parameter(exchange, "id"), &promotion) == OK) {
        is_visible = promotion_is_visible(exchange, &txn, &promotion);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
    if (is_visible) {
        event_stream_start(exchange, poll_promotion, memory_zero(sizeof(struct follower)));
    } else {
        exchange_fail_as(exchange, 404, "NOT_FOUND", NULL, PROMOTION_UNKNOWN);
    }
}

void promotion_follow(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer_follow);
}
