#ifndef NODE_DOWNLOAD_OWNER_ORDER_H
#define NODE_DOWNLOAD_OWNER_ORDER_H

#include "store/catalog/members.h"

#include <stddef.h>
#include <stdint.h>

/* The order in which this node asks the members to contact an origin. It starts with the fetch
 * owner (node/download/fetch_owner.h). A member that kept a request waiting in vain comes last for
 * that remote, so that a firewall which drops its packets does not delay every pull. Once a minute,
 * one request tries it again. On the home worker.
 *
 * Unlike an errand (node/core/peers/errand.h), a download must not stay with the member that
 * answered last: nodes share it only if they agree on its owner. */

struct owner_order;
struct worker;

struct owner_request {
    const char *repository; /* Its first path component names the remote. */
    unsigned slot;          /* The slot of the repository or blob (store/catalog/placement.h). */
    bool is_unshared;       /* This node comes first. */
    bool is_no_trial;       /* It must not be the request that tries a slow member again. */
};

struct owner_order *owner_order_open(struct worker *home);
void owner_order_close(struct owner_order *order);

/* Returns the number of members, which always include this node. */
size_t owner_order_of(struct owner_order *order, const struct owner_request *request,
                      uint64_t out[MEMBERS_MAX]);
/* The member has had trouble of its own with the repository, and said so after waited_ms. */
void owner_order_note_trouble(struct owner_order *order, const char *repository, uint64_t member,
                              uint64_t waited_ms);
/* The member has given an answer that counts for the cluster. */
void owner_order_note_answer(struct owner_order *order, const char *repository, uint64_t member);

#endif
