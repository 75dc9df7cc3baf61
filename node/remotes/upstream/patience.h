#ifndef NODE_REMOTES_UPSTREAM_PATIENCE_H
#define NODE_REMOTES_UPSTREAM_PATIENCE_H

/* A command waits out limits and short outages. A node only waits for moments: its clients are
 * waiting, and can be served from the cache or ask again. */

struct upstream_transfer;

/* The transfer of a command is about to report its result. True: it waits instead, and then tries
 * again. */
bool patience_waits(struct upstream_transfer *transfer);

#endif
