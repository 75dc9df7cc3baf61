#ifndef NODE_CONTENT_UPLOAD_TAKEOVER_H
#define NODE_CONTENT_UPLOAD_TAKEOVER_H

#include "base/bytes.h"
#include "node/content/uploads.h"

/* A large upload outlasts the node that receives it: another member already has a copy of its bytes
 * (node/content/relay.h), which then becomes the client's session.
 *
 * The copy may end before or after the last request that the client saw confirmed, and the first
 * node may only be cut off. Neither can make a wrong blob, because a chunk must begin at the
 * session's size, and the digest is checked at the end. */

/* Call it when no member that answers has the upload. uuid may be any of its ids. Returns
 * UPLOAD_HERE if this node has the upload now, and UPLOAD_COPIED while the failed node's last
 * request still has the copy; that request then ends within a second. Returns UPLOAD_USED if there
 * is no large copy for this repository and actor. */
enum upload_presence upload_take_over(struct worker *worker, struct bytes uuid,
                                      struct bytes repository, struct bytes actor);

#endif
