#ifndef NODE_BUCKET_COLD_H
#define NODE_BUCKET_COLD_H

#include "node/core/route.h"

/* Reads content from the bucket: for pulls, repair and loads, which get here through the table of
 * node/content/cold.h. One per node; its state belongs to the home worker. */

struct cold;
struct worker;

/* Call before the workers' threads start. The table is for the struct content of each worker. */
struct cold *cold_open(struct worker *home);
/* On the home worker, when no client waits any more, and before bucket_close(). Later fetches
 * fail. closed_cb is called from the loop. */
void cold_close(struct cold *cold, void (*closed_cb)(void *data), void *data);
/* After all workers have ended. */
void cold_release(struct cold *cold);

/* Where members get blobs from the one that downloads them for the cluster. */
extern const struct route routes_cold_of_peers[];

#endif
