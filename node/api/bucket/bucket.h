#ifndef NODE_API_BUCKET_BUCKET_H
#define NODE_API_BUCKET_BUCKET_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* The routes of /api/v1/bucket, for administrators. */

struct api_call;
struct catalog_txn;

extern const struct route routes_bucket[];      /* GET, PUT and DELETE. */
extern const struct route routes_bucket_test[]; /* POST /test, of one node. */
extern const struct route routes_bucket_runs[]; /* /verify, /prune and /take-over, at the leader. */

/* For files of settings (node/api/config/kinds.h). */
json_t *buckets_export(struct catalog_txn *txn);
enum error bucket_put(struct api_call *call) MUST_USE;

#endif
