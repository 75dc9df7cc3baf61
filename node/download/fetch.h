#ifndef NODE_DOWNLOAD_FETCH_H
#define NODE_DOWNLOAD_FETCH_H

/* Follows a download for the node's own work, which needs all of the blob. */

struct cold_fetch;
struct downloads;
struct worker;

/* Call from any worker. repository: as in struct follower_options. The rest is as in
 * node/content/cold.h. */
void download_fetch(struct downloads *downloads, struct worker *worker, const char *repository,
                    struct cold_fetch *request);

#endif
