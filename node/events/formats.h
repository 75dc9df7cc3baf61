#ifndef NODE_EVENTS_FORMATS_H
#define NODE_EVENTS_FORMATS_H

#include "base/bytes.h"
#include "node/events/sentence.h"
#include "store/catalog/events/webhooks.h"

#include <jansson.h>

/* Formats an event for other systems, as a CloudEvent or as the body of a webhook request. */

struct event;

/* The addresses of the cluster, which are borrowed. For a webhook without `registry`, the sender
 * uses the client address of its own node, as the callback of a gate does. */
struct event_origin {
    struct bytes registry; /* The name that clients pull from: "registry.example:5000". */
    /* The URL of the web UI without a trailing slash, such as "https://registry.example". */
    struct bytes url;
};

/* The type of the event that `webhook test` sends. Every format has a body for it. Its data
 * contains actor, and the webhook as object. It names no image, because receivers would deploy
 * that image. */
#define EVENT_TEST "webhook.test"

/* In bytes. This is enough for the three documents of the largest audit record and the images of
 * a promotion. */
constexpr size_t WEBHOOK_BODY_MAX = 4 * 1024 * 1024;

/* Returns the event as a CloudEvent 1.0 in structured mode. Its data is that of the event, plus
 * "registry" and "link". The caller must release the result with json_decref(). */
json_t *event_cloudevent(const struct event *event, const struct event_origin *origin);

/* Returns true if the format has a body for this event type. Only the docker-registry format
 * omits some types. */
bool webhook_format_takes(enum webhook_format format, const char *type);
/* Appends the request body for the event in this format, at most WEBHOOK_BODY_MAX bytes, and
 * returns its content type. Returns NULL if the format has no body for this event. */
const char *webhook_body(enum webhook_format format, const struct event *event,
                         const struct event_origin *origin, struct buffer *out);

#endif
