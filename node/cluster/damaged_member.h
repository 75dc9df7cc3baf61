#ifndef NODE_CLUSTER_DAMAGED_MEMBER_H
#define NODE_CLUSTER_DAMAGED_MEMBER_H

#include "base/error.h"

/* A member that must not vote again (node/cluster/data_state.h) is given up, and its node returns
 * as a new member (docs/decisions/0025). Its old files are put aside
 * (node/cluster/member_parts.h). Its blobs stay in place, since each is checked before it counts.
 * Blocking. The caller has locked the directory, and calls in this order:
 *
 *   damaged_member_mark()    once the cluster has accepted the new member: node.json becomes
 *                            given-up.json. From now on the directory counts as empty, even after
 *                            a crash
 *   damaged_member_clear()   moves everything but blobs and uploads aside
 *   damaged_member_finish()  after the new node.json: moves the mark aside, too
 *
 * The last two do nothing in a directory without the mark. */

#define GIVEN_UP_FILE "given-up.json"

bool damaged_member_is_marked(const char *directory);
enum error damaged_member_mark(const char *directory, struct reason *why);
enum error damaged_member_clear(const char *directory, struct reason *why);
enum error damaged_member_finish(const char *directory, struct reason *why);

#endif
