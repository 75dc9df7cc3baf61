#ifndef NODE_REMOTES_UPSTREAM_LISTS_H
#define NODE_REMOTES_UPSTREAM_LISTS_H

#include "base/bytes.h"

/* Joins the pages of tags and referrers. */

struct upstream_transfer;

/* A page came with status 200: add it, and request the next one, or end. False: not a page of such
 * a list. */
bool list_take_page(struct upstream_transfer *transfer);
/* The same for a piece of a page of tags, while it arrives. False: skip the rest. */
bool list_take_tags(struct upstream_transfer *transfer, struct bytes piece);
/* The request for a page failed with this status. True: the list goes on, or has ended well. */
bool list_recover(struct upstream_transfer *transfer, unsigned status);

#endif
