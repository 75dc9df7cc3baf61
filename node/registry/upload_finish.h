#ifndef NODE_REGISTRY_UPLOAD_FINISH_H
#define NODE_REGISTRY_UPLOAD_FINISH_H

#include <stdint.h>

/* The last request of an upload, which makes a blob of it. */

struct digest;
struct exchange;
struct session;

/* Receive the body, store the blob, and answer. The request owns the session, which is checked out
 * and open or stored, until then. announced: the body's size by Content-Range; 0: unknown. */
void upload_finish_start(struct exchange *exchange, struct session *session,
                         const struct digest *digest, uint64_t announced);
/* Set the headers of a 201 for this blob. */
void blob_location_set(struct exchange *exchange, const struct digest *digest);

#endif
