#ifndef NODE_API_SCANS_QUEUE_H
#define NODE_API_SCANS_QUEUE_H

#include "node/core/route.h"

/* The queue of scans (node/scans/queue.h). The leader answers.
 *
 *   POST /api/v1/scans/next     for a scanner's own account: {"worker", "tool_version",
 *                               "database_time", "database_error", "wait"} -> {"jobs"}, or 204;
 *                               {"worker", "leaving": true} gives up that worker's claims */
extern const struct route routes_scan_next[];

/*   GET  /api/v1/scans          {"scanners", "workers", "waiting", "failures"}
 *   POST /api/v1/scans/request  {"repository", "digest", "since"} -> {"since", "scans"} */
extern const struct route routes_scan_queue[];

#endif
