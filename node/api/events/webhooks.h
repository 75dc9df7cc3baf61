#ifndef NODE_API_EVENTS_WEBHOOKS_H
#define NODE_API_EVENTS_WEBHOOKS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Webhooks, for administrators. The table ends with a row of zeros.
 *
 *   GET    /api/v1/webhooks                   {"webhooks": [WEBHOOK]}
 *   GET    /api/v1/webhooks/{webhook}         WEBHOOK: "name", the settings, and "state"
 *   PUT    /api/v1/webhooks/{webhook}         the settings; 200 with the WEBHOOK
 *   DELETE /api/v1/webhooks/{webhook}         204
 *   POST   /api/v1/webhooks/{webhook}/resend  {"after": CURSOR}; 200 with the WEBHOOK
 *
 * No answer has more of a URL than its scheme and host: "https://hooks.example/ (hidden)". In a PUT
 * that text stands for the stored URL, so what was read can be written back. */
extern const struct route routes_webhooks[];
extern const struct setting_handler webhook_handler;
/* What can be said of such an object without a cluster. ERROR_INVALID. */
enum error webhook_lint(const json_t *object, struct reason *why);

#endif
