#ifndef NODE_BUCKET_ORIGIN_H
#define NODE_BUCKET_ORIGIN_H

#include "node/download/origin.h"

/* The bucket as the origin of downloads: one GET of the object, from the first missing byte on. Its
 * data is the struct reads (node/bucket/reads.h). */

extern const struct origin bucket_origin;

#endif
