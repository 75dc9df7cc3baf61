#ifndef NODE_REGISTRY_UPLOAD_OWNER_H
#define NODE_REGISTRY_UPLOAD_OWNER_H

/* Decides which node serves a request for an upload. The upload belongs to the node that receives
 * its first byte (docs/decisions/0020-placement.md). */

struct exchange;

/* What a request needs from its upload. */
enum upload_need {
    UPLOAD_NEEDS_BYTES,   /* It only makes sense after earlier bytes. */
    UPLOAD_NEEDS_NOTHING, /* It has no bytes, and makes sense for an empty upload. */
    UPLOAD_NEEDS_PLACE,   /* It has bytes, which may be the first. */
};

/* For a route with {name} and {uuid}. Calls serve if this node is to look up the upload in its own
 * table, possibly before this function returns. Otherwise it forwards the request or answers with
 * an error. The body is not read meanwhile. */
void upload_owner_find(struct exchange *exchange, enum upload_need need,
                       void (*serve)(struct exchange *exchange));

#endif
