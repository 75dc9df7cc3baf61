#ifndef NODE_REMOTES_ORIGIN_H
#define NODE_REMOTES_ORIGIN_H

#include "node/download/origin.h"

/* The registries of remotes as the origin of downloads. Its data is the node's struct remotes. */

extern const struct origin remotes_origin;

#endif
