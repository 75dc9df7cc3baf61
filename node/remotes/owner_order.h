#ifndef NODE_REMOTES_OWNER_ORDER_H
#define NODE_REMOTES_OWNER_ORDER_H

#include "store/catalog/members.h"

#include <stddef.h>
#include <stdint.h>

/* The order in which this node asks the members for a lookup. It starts with the repository's fetch
 * owner (node/download/fetch_owner.h). A member that kept a lookup waiting in vain comes last for
 * that remote, so that a firewall which drops its packets does not delay every pull. Once a minute,
 * one lookup tries it again. On the home worker. */

struct lookup;
struct owner_order;

struct owner_order *owner_order_open(void);
void owner_order_close(struct owner_order *order);

/* Returns the number of members, which always include this node. */
size_t owner_order_of(struct owner_order *order, const struct lookup *lookup,
                      uint64_t out[MEMBERS_MAX]);
/* The member has had trouble of its own with the lookup, and said so after waited_ms. */
void owner_order_note_trouble(struct owner_order *order, const struct lookup *lookup,
                              uint64_t member, uint64_t waited_ms);
/* The member has given an answer that counts for the cluster. */
void owner_order_note_answer(struct owner_order *order, const struct lookup *lookup,
                             uint64_t member);

#endif
