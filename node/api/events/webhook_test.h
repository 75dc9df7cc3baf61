#ifndef NODE_API_EVENTS_WEBHOOK_TEST_H
#define NODE_API_EVENTS_WEBHOOK_TEST_H

#include "node/core/route.h"

/*   POST /api/v1/webhooks/{webhook}/test   {"delivered", "status", "error", "milliseconds"}
 *
 * The node that is asked sends one event of the type webhook.test, also to a paused webhook. That
 * event is not in the log, is not repeated, and leaves the webhook's state alone. */
extern const struct route routes_webhook_test[];

#endif
