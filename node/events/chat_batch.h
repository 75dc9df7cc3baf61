#ifndef NODE_EVENTS_CHAT_BATCH_H
#define NODE_EVENTS_CHAT_BATCH_H

/* One message for the events that wait for a chat, which takes only a few messages a minute. */

struct catalog_txn;
struct event;
struct webhook_record;

/* The type of such a message, which is in no log. It has the number and id of its last event. Its
 * data has "lines": [{"type", "data"}], one for each event, but one for all vulnerabilities; and
 * "has_vulnerabilities". */
#define EVENT_BATCH "events.batch"

constexpr unsigned CHAT_BATCH_LINES_MAX = 10;

/* Gather first, which is borrowed, and the events that follow it. The caller releases *out.
 * False: they are so few that first is sent alone. */
bool chat_batch_gather(struct catalog_txn *txn, const struct webhook_record *webhook,
                       const struct event *first, struct event *out);

#endif
