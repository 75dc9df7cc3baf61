#ifndef NODE_CONTENT_HOLDER_READ_H
#define NODE_CONTENT_HOLDER_READ_H

#include "base/digest.h"
#include "node/content/blob_range.h"
#include "node/content/pace.h"
#include "node/core/peers/peers.h"
#include "store/catalog/content/holders.h"

/* Reads a blob, or a range of it, from the other nodes that hold it. They are asked in turn. If an
 * answer breaks off or crawls, they are asked for the rest. The owner embeds this, keeps it until
 * done(), and checks the digest. */

struct holder_read {
    /* Set by the owner, who zeroes the rest. */
    struct peers *peers;
    struct digest digest;
    struct blob_record record;
    struct blob_range range;
    /* A borrowed Range header with several ranges, or empty. range then has the answer's length. */
    struct bytes ranges;
    /* The next bytes. received includes them, and request has the holder's headers. */
    void (*piece)(struct holder_read *read, struct bytes piece);
    /* ERROR_UNAVAILABLE, or ERROR_CORRUPT if the blob has no holder. why is for a client. */
    void (*done)(struct holder_read *read, enum error error, const struct reason *why);
    uint64_t received;
    struct peer_request request;
    /* Private. */
    uint64_t order[HOLDERS_MAX];
    size_t n, next;
    uint64_t asked_at; /* The value of received when the request began. */
    bool is_refused, is_paused, is_canceled;
    struct pace pace;
    enum pace_verdict verdict; /* About the running request. */
    struct reason why;
};

/* done() may be called before this returns. From done(), it starts over with the next holder. */
void holder_read_start(struct holder_read *read);
/* A few pieces may still arrive after a pause. */
void holder_read_pause(struct holder_read *read, bool is_paused);
/* done() follows with an error, unless all bytes have arrived. */
void holder_read_cancel(struct holder_read *read);

#endif
