#ifndef NODE_API_CONTENT_GC_RELEASE_H
#define NODE_API_CONTENT_GC_RELEASE_H

#include "node/core/route.h"

/* POST /api/v1/gc/release ends the waits of deleted content, except for what running pushes rely on
 * (store/catalog/content/awaited.h):
 *
 *   an empty entry --> ask all members --> lease.renew, as often as needed --> gc.release
 *
 * The release covers only deletions before the empty entry, and each member applies that entry
 * before it answers. So a HEAD request is either in the member's answer, or it has seen the
 * deletion and renewed the grace period itself.
 *
 * The answer is {"unknown_nodes"}: the number of members that could not name all such content. They
 * do not stop the release, because a full disk must also be freed while a member is down. */

extern const struct route routes_gc_release[];
/* GET /internal/v1/awaited: is the list complete (a packed bool), followed by packed names. */
extern const struct route routes_gc_release_of_peers[];

#endif
