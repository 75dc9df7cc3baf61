#ifndef NODE_EVENTS_OWNED_H
#define NODE_EVENTS_OWNED_H

#include "base/bytes.h"

/* A webhook that has an owner (store/catalog/config/owners.h) sends to a receiver that a team's
 * lead has chosen. So it only tells about the repositories of the owner's pattern. */

struct event;

/* Remove everything about other repositories from an event of the audit trail. Returns false if the
 * event must not be sent at all. That includes every event that names no repository. */
bool event_keep_owned(struct event *event, struct bytes owner);

#endif
