#ifndef NODE_REMOTES_MIRRORS_RECEIPTS_H
#define NODE_REMOTES_MIRRORS_RECEIPTS_H

#include "base/digest.h"
#include "base/error.h"
#include "node/core/control/control.h"
#include "node/remotes/ask.h"
#include "store/catalog/mirrors/mirrors.h"

#include <jansson.h>
#include <stddef.h>

/* Gets the receipts of an image from the Caisson that it comes from: those of all committed
 * promotions there that the remote's login may see. Receipts that are already here are not
 * requested again. Runs on the home worker (node/remotes/remotes.h). */

struct receipts_fetch;
struct worker;

typedef void (*receipts_fetch_cb)(struct receipts_fetch *fetch);

/* Kept by its owner until the callback. */
struct receipts_fetch {
    void *data; /* The owner's. */
    /* OK even if the other cluster refuses a receipt, which is logged. */
    enum error error;
    struct reason why;
    /* Private. */
    struct worker *worker;
    receipts_fetch_cb cb;
    char remote[MIRROR_NAME_MAX + 1];
    json_t *promotions; /* The image's, as listed by the other cluster. */
    size_t next;
    struct remote_ask ask;
    struct control_propose propose;
    bool is_canceled;
};

/* The callback never runs inside the call. */
void receipts_fetch_start(struct worker *worker, struct receipts_fetch *fetch, const char *remote,
                          const struct digest *image, receipts_fetch_cb cb);
/* The node is stopping: end it as soon as the current request has ended. */
void receipts_fetch_cancel(struct receipts_fetch *fetch);

#endif
