#ifndef NODE_EVENTS_FORMATS_H
#define NODE_EVENTS_FORMATS_H

#include "base/bytes.h"
#include "node/events/sentence.h"
#include "store/catalog/events/webhooks.h"

#include <jansson.h>

/* What others get of an event: a CloudEvent, or the body of a webhook's request. */

struct event;

/* Where the cluster is reached. Borrowed. For a webhook without `registry`, the sender gives the
 * client address of its own node, as in the callback of a gate. */
struct event_origin {
    struct bytes registry; /* The name that clients pull from: "registry.example:5000". */
    struct bytes url;      /* Of the web page, without a last slash: "https://registry.example". */
};

/* The type of what `webhook test` sends, for which every format has a body. Its data has actor, and
 * the webhook as object. It names no image, since receivers would deploy it. */
#define EVENT_TEST "webhook.test"

/* Room for the three documents of the largest audit record, and the images of a promotion. */
#define WEBHOOK_BODY_MAX ((size_t)4 * 1024 * 1024)

/* The event as a CloudEvent 1.0 in the structured form. Its data is the event's, with "registry"
 * and "link". The caller's (json_decref). */
json_t *event_cloudevent(const struct event *event, const struct event_origin *origin);

/* Has the format a body for this type? Only docker-registry's lacks some. */
bool webhook_format_takes(enum webhook_format format, const char *type);
/* Append the body that tells a receiver of this format about the event, at most WEBHOOK_BODY_MAX
 * bytes, and return its content type. NULL: the format has nothing for this event. */
const char *webhook_body(enum webhook_format format, const struct event *event,
                         const struct event_origin *origin, struct buffer *out);

#endif
