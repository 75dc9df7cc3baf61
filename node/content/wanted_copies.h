#ifndef NODE_CONTENT_WANTED_COPIES_H
#define NODE_CONTENT_WANTED_COPIES_H

#include "base/bytes.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"

/* Where copies of content belong, according to the current catalog. */

struct digest;
struct placement;
struct worker;

/* The placement of the active site, where pushes go. */
void placement_now(struct worker *worker, struct placement *out);
/* The placement of this node's site. */
void placement_here(struct worker *worker, struct placement *out);
/* The replication setting of a repository (empty: of the cluster), limited to the current number of
 * members. Witnesses count only for the write quorum, and newcomers (store/catalog/newcomers.h)
 * only for the copies. Both numbers are at least one. */
struct replication_setting replication_setting_of(struct worker *worker, struct bytes repository);
/* Would copies on these current members be enough for a push to the repository, in number and in
 * zones? write_quorum_check() decides the same for the log. */
bool holders_are_enough(struct worker *worker, struct bytes repository, const uint64_t *holders,
                        size_t n);
/* All members of the active site, first those that should have the slot. Returns their number. */
size_t members_for(struct worker *worker, unsigned slot, uint64_t out[MEMBERS_MAX]);
/* The members of a placement without this node, in the order for passing content on. The members
 * that should have the slot form a ring: direction +1 starts with the member after this node, to
 * send to; -1 with the one before it, to fetch from. This way, a third copy is not fetched from the
 * node that the client pushes through. */
size_t members_beside(struct worker *worker, const struct placement *placement, unsigned slot,
                      unsigned copies, int direction, uint64_t out[MEMBERS_MAX]);
/* The cluster's number of copies, as the functions of store/catalog/content/replication.h take it.
 */
unsigned cluster_copies(struct worker *worker);
/* The member that is about to be removed (store/catalog/departure.h); 0: none. */
uint64_t member_departing(struct worker *worker);
/* Does the log list this node as a holder of the content? */
bool is_held_here(struct worker *worker, const struct digest *digest);

#endif
