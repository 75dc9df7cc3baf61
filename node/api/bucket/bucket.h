#ifndef NODE_API_BUCKET_BUCKET_H
#define NODE_API_BUCKET_BUCKET_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* The routes of /api/v1/bucket, for administrators. */

struct catalog_txn;
struct worker;

extern const struct route routes_bucket[];      /* GET, PUT and DELETE. */
extern const struct route routes_bucket_test[]; /* POST /test, of one node. */
extern const struct route routes_bucket_runs[]; /* /verify, /prune and /take-over, at the leader. */

extern const struct setting_handler bucket_handler;

/* Are the settings in body valid, and for a new place that must be claimed before it is stored? */
bool bucket_needs_claim(struct catalog_txn *txn, json_t *body);
/* Read the owner.json of such a place, and write it if there is none. body is only read during the
 * call. cb always comes, from the loop. ERROR_CONFLICT: the prefix belongs to another cluster.
 * ERROR_UNAVAILABLE: a request to the bucket failed. */
typedef void (*bucket_claimed_cb)(void *data, enum error error, const struct reason *why);
void bucket_claim(struct worker *worker, json_t *body, bucket_claimed_cb cb, void *data);

#endif
