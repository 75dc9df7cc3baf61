#ifndef NODE_API_SCANS_INTAKE_H
#define NODE_API_SCANS_INTAKE_H

#include "node/core/route.h"

/* What scan workers hand in, with their scanner's own account. Statements are signed
 * (promotion/evidence/scan_result.h).
 *
 *   PUT  /api/v1/scans/{digest}/{scanner}/packages  the package list of a claimed image, as gzip
 *   GET  /api/v1/scans/{digest}/{scanner}/packages  the list that the image's result names
 *   PUT  /api/v1/scans/{digest}/{scanner}           a result -> {"findings": its fingerprint}
 *   POST /api/v1/scans/same                         unchanged findings -> {"renewed": rows}
 *   POST /api/v1/scans/{digest}/{scanner}/failure   {"cause", "tool_version", "database_time"}
 *                                                   -> {"tries", "recorded"} */
extern const struct route routes_scan_intake[];

#endif
