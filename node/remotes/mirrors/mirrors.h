#ifndef NODE_REMOTES_MIRRORS_MIRRORS_H
#define NODE_REMOTES_MIRRORS_MIRRORS_H

/* Mirrors by schedule: checks their repositories when they are due (node/remotes/mirrors/sync.h).
 * One member is responsible for each repository, the one that also sends its other requests to the
 * registry (node/download/fetch_owner.h). The progress is in the log, so that another member can
 * continue if one dies.
 *
 * One per node, on the loop of the first worker. */

struct mirrors;
struct worker;

struct mirrors *mirrors_open(struct worker *worker);
/* Start no new checks, and end those under way soon. Call it before remotes_close(). */
void mirrors_stop(struct mirrors *mirrors);
/* Call it after mirrors_stop(): waits for the end, then calls closed_cb from the loop. */
void mirrors_close(struct mirrors *mirrors, void (*closed_cb)(void *data), void *data);

#endif
