#ifndef NODE_DOWNLOAD_FETCH_OWNER_H
#define NODE_DOWNLOAD_FETCH_OWNER_H

#include "base/bytes.h"
#include "store/catalog/members.h"

/* Determines which member contacts the upstream. For tags, manifests and lists it is the fetch
 * owner of their repository, so that its knowledge about a tag is available when the manifest is
 * requested. For a blob it is the first member that should have it. Members that are away are
 * skipped; if two members disagree about this, it costs one additional request. */

struct consensus_status;
struct digest;
struct worker;

/* True if a connection to the member failed during the last seconds, and it has not returned since.
 * When it starts again, the log's link to it is soon up. For a member of the other site, it is
 * enough that this link is down. */
bool member_is_away(struct worker *worker, uint64_t member);
/* All members that may be asked, in order, up to this one, which asks the upstream itself. Returns
 * their number, at least 1. slot: of the repository or the blob. */
size_t fetch_owners(struct worker *worker, unsigned slot, uint64_t out[MEMBERS_MAX]);
/* Is this node the repository's fetch owner among the members that the log has a link to? For work
 * that a timer starts: in a quiet cluster no request fails, so member_is_away() never finds out. */
bool keeps_repository(struct worker *worker, const struct consensus_status *log,
                      struct bytes repository);
/* Is this node one of the first copies members that should have the blob? */
bool keeps_blob(struct worker *worker, const struct digest *digest, unsigned copies);

#endif
