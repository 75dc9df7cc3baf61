#ifndef NODE_API_REPOSITORIES_REPOSITORIES_H
#define NODE_API_REPOSITORIES_REPOSITORIES_H

#include "node/core/route.h"

/* The routes that change repositories. */

/* /api/v1/repositories/{name}: set and delete tags; delete images, or all content. */
extern const struct route routes_repository_content[];

/* /api/v1/overlaps: what an earlier version let into the names of promotion-only stages
 * (store/catalog/config/overlaps.h). */
extern const struct route routes_overlaps[];

#endif
