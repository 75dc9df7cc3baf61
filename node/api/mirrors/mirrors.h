#ifndef NODE_API_MIRRORS_MIRRORS_H
#define NODE_API_MIRRORS_MIRRORS_H

#include "node/core/route.h"

#include <jansson.h>

/* Mirrors by schedule. The table ends with a row of zeros.
 *
 *   GET    /api/v1/mirrors                  {"mirrors": [MIRROR]}
 *   GET    /api/v1/mirrors/{mirror}         MIRROR: its settings (node/api/mirrors/settings.h) and
 *                                           "state": {"repositories", "tags", "failed", "complete",
 *                                           "lag_seconds", "pulls", "waits"}
 *   PUT    /api/v1/mirrors/{mirror}         settings; 200 with the MIRROR
 *   DELETE /api/v1/mirrors/{mirror}         the images stay; 204
 *   POST   /api/v1/mirrors/{mirror}/run     check everything now; 204
 *   GET    /api/v1/mirrors/{mirror}/status  {"mirror", "state", "looks": [{"repository", "tags",
 *                                           "images", "time", "complete", "trouble"}]}
 *
 * "complete" is a time: the mirror has everything it selects that the registry had then. "waits" is
 * present while the mirror does not look for news, because its remote is "frozen" or "offline". */
extern const struct route routes_mirrors[];
extern const struct setting_handler mirror_handler;

struct catalog_txn;

/* A copy of the settings, which the caller owns, with the remotes that they omit although a mirror
 * follows another cluster by them. */
json_t *mirrors_with_remotes(struct catalog_txn *txn, const json_t *settings);

#endif
