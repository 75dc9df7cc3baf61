#ifndef NODE_API_REPOSITORIES_CACHES_H
#define NODE_API_REPOSITORIES_CACHES_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

struct api_call;
struct catalog_txn;

/* /api/v1/caches: repositories for content that can be recreated
 * (store/catalog/content/caches.h). */
extern const struct route routes_caches[];

/* For files of settings (node/api/config/kinds.h). */
json_t *caches_export(struct catalog_txn *txn);
enum error cache_put(struct api_call *call);
enum error cache_delete(struct api_call *call);

#endif
