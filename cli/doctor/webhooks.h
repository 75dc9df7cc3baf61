#ifndef CLI_DOCTOR_WEBHOOKS_H
#define CLI_DOCTOR_WEBHOOKS_H

#include <jansson.h>

struct findings;

/* Judge the answer of /api/v1/webhooks: receivers that fail, lag or refuse events, and webhooks
 * that a recovery has paused. Nothing is sent to them. */
void webhooks_find(const json_t *answer, struct findings *out);

#endif
