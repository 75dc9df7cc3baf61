#ifndef NODE_API_BUCKET_ADOPT_H
#define NODE_API_BUCKET_ADOPT_H

#include "node/core/route.h"

/* POST /api/v1/bucket/adopt {"repository", "digest", "size"}: link a layer that another registry
 * keeps in the cluster's bucket, without reading it. 404: it is not there, so push it. Only for
 * administrators, because nobody checks the bytes before their first pull. */

extern const struct route routes_bucket_adopt[];

#endif
