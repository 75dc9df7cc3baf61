#ifndef NODE_CONTENT_FREE_SPACE_H
#define NODE_CONTENT_FREE_SPACE_H

#include "base/bytes.h"
#include "base/error.h"

/* Chooses the node for a new upload if this node is a witness, in the standby site, sick or about
 * to stop or depart, or if disks are full, by free_space_mark or by their number of files. This
 * node's disk is checked now; for the others, their last report counts, which is some seconds old.
 */

struct worker;

/* Choose a member for an upload into the repository. *member 0: this node; otherwise another
 * member, since this disk is full or hangs, or this node stops or is a witness. ERROR_FULL: no
 * member has space, or fewer than a push needs copies. */
enum error upload_pick_member(struct worker *worker, struct bytes repository, uint64_t *member,
                              struct reason *why);

#endif
