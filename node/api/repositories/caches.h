#ifndef NODE_API_REPOSITORIES_CACHES_H
#define NODE_API_REPOSITORIES_CACHES_H

#include "node/core/route.h"

/* /api/v1/caches: repositories for content that can be recreated
 * (store/catalog/content/caches.h). */
extern const struct route routes_caches[];
extern const struct setting_handler cache_handler;

#endif
