#ifndef NODE_API_EVENTS_EVENT_LOG_H
#define NODE_API_EVENTS_EVENT_LOG_H

#include "node/core/route.h"

/* GET /api/v1/event-log: the events after a cursor that the caller may see, as a page or, with
 * watch=1, as server-sent events. The table ends with a row of zeros. */
extern const struct route routes_event_log[];

#endif
