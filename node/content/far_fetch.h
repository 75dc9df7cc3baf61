#ifndef NODE_CONTENT_FAR_FETCH_H
#define NODE_CONTENT_FAR_FETCH_H

#include <stdbool.h>

/* Content crosses the link between two sites once: the first member in the site's order of the slot
 * fetches it from the other site, and the other members of the site then fetch it from that one. A
 * member is passed over unless its own recent report shows that it can do so. */

struct blob_record;
struct worker;

/* Returns true if this node should not fetch the blob yet, because its site has no copy that can be
 * read, and either the link is down or another member of the site is about to get one. Always false
 * without a second site. */
bool far_fetch_must_wait(struct worker *worker, const struct blob_record *blob);

#endif
