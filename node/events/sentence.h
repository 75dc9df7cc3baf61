#ifndef NODE_EVENTS_SENTENCE_H
#define NODE_EVENTS_SENTENCE_H

#include "base/bytes.h"

#include <jansson.h>

/* An event in words, for chats and terminals: "shop/web 1.4.2 waits for managers to enter prod". */

#define EVENT_TYPE_PREFIX "caisson." /* The type of each CloudEvent begins with this. */
constexpr unsigned EVENT_SENTENCE_MAX = 1024;

/* Append what a CloudEvent of event_cloudevent() says, as one line of plain text without control
 * characters, of at most EVENT_SENTENCE_MAX bytes. Any other JSON is safe, too. */
void event_sentence(struct buffer *out, const json_t *cloudevent);
/* If the text is a time as records and events have it, append it as "2026-11-23 18:00 UTC". Returns
 * false, and appends nothing, for any other text. */
bool event_sentence_time(struct buffer *out, struct bytes text);
/* Append any text as such a line. */
void event_sentence_fit(struct buffer *out, struct bytes text);

#endif
