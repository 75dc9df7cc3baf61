#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/events/backlog.h"
#include "node/events/post.h"
#include "node/events/sender.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <inttypes.h>

/* Names of webhooks need no escapes. */

static void delivery_metrics(struct worker *worker, struct catalog_txn *txn, struct buffer *out)
{
    static const char *const results[POST_RESULT_N] = {
        [POST_DELIVERED] = "delivered", [POST_FAILED] = "failed", [POST_REFUSED] = "skipped"};
    struct webhook_record webhook;

    metric_heading(out, "caisson_webhook_deliveries_total", "counter",
                   "Attempts by this node to send an event to a webhook, by result.");
    WEBHOOK_FOR_EACH (webhook, txn) {
        uint64_t counts[POST_RESULT_N];

        event_sender_counts(worker->upkeep->sender, webhook.name, counts);
        for (size_t i = 0; i < POST_RESULT_N; i++) {
            buffer_print(out,
                         "caisson_webhook_deliveries_total{webhook=\"" BYTES_FMT
                         "\",result=\"%s\"} %" PRIu64 "\n",
                         BYTES_ARG(webhook.name), results[i], counts[i]);
        }
    }
}

static uint64_t lag_s(struct catalog_txn *txn, const struct webhook_record *webhook,
                      uint64_t now_ms)
{
    struct webhook_state state;
    uint64_t since_ms;

    catalog_webhook_state(txn, webhook->name, &state);
    since_ms = backlog_oldest_ms(txn, webhook, state.position);
    /* The event that fails may have left the log. */
    if (state.failing_since_ms != 0 && (since_ms == 0 || state.failing_since_ms < since_ms)) {
        since_ms = state.failing_since_ms;
    }
    return since_ms != 0 && since_ms < now_ms ? (now_ms - since_ms) / 1000 : 0;
}

void webhook_metrics(struct worker *worker, struct buffer *out)
{
    uint64_t now_ms = agreed_time_ms(worker);
    struct webhook_record webhook;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    delivery_metrics(worker, &txn, out);
    metric_heading(out, "caisson_webhook_lag_seconds", "gauge",
                   "Age of the oldest event not yet delivered to the webhook.");
    WEBHOOK_FOR_EACH (webhook, &txn) {
        buffer_print(out, "caisson_webhook_lag_seconds{webhook=\"" BYTES_FMT "\"} %" PRIu64 "\n",
                     BYTES_ARG(webhook.name), lag_s(&txn, &webhook, now_ms));
    }
    metric_heading(out, "caisson_webhook_dropped_events_total", "counter",
                   "Events that expired from the log before they could be delivered.");
    WEBHOOK_FOR_EACH (webhook, &txn) {
        struct webhook_state state;

        catalog_webhook_state(&txn, webhook.name, &state);
        buffer_print(
            out, "caisson_webhook_dropped_events_total{webhook=\"" BYTES_FMT "\"} %" PRIu64 "\n",
            BYTES_ARG(webhook.name), state.dropped);
    }
    catalog_read_end(&txn);
}
