#ifndef NODE_CONTENT_FETCH_CALL_H
#define NODE_CONTENT_FETCH_CALL_H

#include <stddef.h>
#include <stdint.h>

/* Tells the members that should have new content, and lack it, to fetch it now: POST
 * /internal/v1/blobs/{digest}/fetch?index=N. A member that misses the call finds the content at its
 * next walk (node/content/repair.h). */

struct blob_record;
struct session;
struct worker;

/* The log has the finished upload at this index. Nothing waits for the answers. */
void fetch_call(struct worker *worker, const struct session *session, uint64_t index);

/* Is this a large blob in its first five seconds? Work on it must not slow the client's next layer,
 * so it waits on a node where uploads_are_streaming(), unless the blob's safety depends on it. */
bool blob_is_just_pushed(struct worker *worker, const struct blob_record *blob);
/* True if the blob is just pushed, and two of these holders in this site can give it. It is then
 * not fetched by or from a node with streaming uploads. The GET has the header, and such a holder
 * answers FETCH_LATER. */
bool fetch_can_wait(struct worker *worker, const struct blob_record *blob, const uint64_t *holders,
                    size_t n);
#define FETCH_CAN_WAIT_HEADER "Caisson-Can-Wait"
constexpr int FETCH_LATER = 409;

#endif
