#ifndef NODE_CONTENT_COPY_SEND_H
#define NODE_CONTENT_COPY_SEND_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/peers.h"

#include <uv.h>

/* Sends one content to one member: PUT /internal/v1/blobs/{digest}, from memory or from this node's
 * own copy, which the pool reads piece by piece as the member receives it. Embedded in its
 * owner. */

struct copy_send;
struct digest;
struct worker;

/* OK: the member has stored it durably. Otherwise why has the member's answer, or the connection's
 * error. */
typedef void (*copy_send_cb)(struct copy_send *send, enum error error, const struct reason *why);

struct copy_send {
    void *data; /* The owner's. */
    /* Private. */
    struct worker *worker;
    struct peer_request request;
    copy_send_cb cb;
    int fd;
    uint64_t offset, size;
    uint8_t *piece;
    uv_fs_t read;
    bool is_reading, is_over;
    enum error status;
    struct reason why;
};

/* content.data NULL: send this node's copy. content is borrowed until the callback. */
void copy_send_start(struct copy_send *send, struct worker *worker, uint64_t member,
                     const struct digest *digest, struct bytes content, copy_send_cb cb);
/* The callback is still called. */
void copy_send_cancel(struct copy_send *send);

/* The error for a member's answer other than 201 to a copy: ERROR_FULL or ERROR_PEER. */
enum error copy_send_refused(struct peer_request *request, struct reason *why);

#endif
