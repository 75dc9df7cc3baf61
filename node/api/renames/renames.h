#ifndef NODE_API_RENAMES_RENAMES_H
#define NODE_API_RENAMES_RENAMES_H

#include "node/core/route.h"

/* /api/v1/renames and /api/v1/aliases: new names for repositories, and old names that still work
 * (store/catalog/content/renames.h). */
extern const struct route routes_renames[];

#endif
