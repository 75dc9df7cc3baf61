#ifndef RAFT_PEER_MESSAGE_H
#define RAFT_PEER_MESSAGE_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Bodies of the application frames that members exchange in addition to Raft's messages
 * (FRAME_PROPOSE to FRAME_CONFIRM_RESULT of raft/links/frame.h). One msgpack array each; a field
 * that a kind does not use is 0. Pure functions. */

struct peer_message {
    uint64_t number;     /* The asker's number for its question; the answer repeats it. */
    uint64_t timeout_ms; /* FRAME_PROPOSE: how long the asker will still wait. */
    uint64_t term;       /* FRAME_CONFIRM, _RESULT, FRAME_READ_INDEX: the sender's current term. */
    /* Results: the index that was applied, or to wait for. FRAME_PROPOSE: 1 to announce it. */
    uint64_t index;
    enum error status;  /* Results: OK, ERROR_UNAVAILABLE, ERROR_TOO_LARGE, ERROR_FULL. */
    struct bytes bytes; /* FRAME_PROPOSE: the command; its result. Borrowed. */
};

void peer_message_encode(struct buffer *out, const struct peer_message *message);
/* ERROR_INVALID: malformed; do not use out. */
enum error peer_message_decode(struct bytes body, struct peer_message *out);

#endif
