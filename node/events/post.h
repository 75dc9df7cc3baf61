#ifndef NODE_EVENTS_POST_H
#define NODE_EVENTS_POST_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/operator_file.h"
#include "node/core/peers/outbound.h"

/* One attempt to tell a webhook's receiver about one event, and what its answer means. */

struct catalog_txn;
struct event;
struct post;
struct webhook_record;
struct worker;

enum post_result {
    POST_DELIVERED,
    POST_FAILED, /* It may work later. */
    /* The receiver dislikes this very event, or else is switched off: the lane finds out. */
    POST_REFUSED,
    POST_RESULT_N
};

struct post_outcome {
    enum post_result result;
    unsigned status;   /* 0: there was no answer. */
    uint64_t pause_ms; /* What Retry-After asks for; 0: nothing. */
    /* Unless it was delivered. Without the URL, and so without the answer, which may quote it. */
    struct reason why;
};

typedef void (*post_cb)(struct post *post, const struct post_outcome *outcome);

/* Kept by its owner until the callback. */
struct post {
    struct worker *worker;
    struct outbound *outbound; /* On that worker's loop, with outbound_rules_webhooks(). */
    post_cb cb;
    /* Private. */
    struct outbound_request request;
    struct buffer url, body;
    struct file_read read;
    const char *content_type;
    char *id, *url_name, *secret_name, *secret_header; /* "": none. */
};

/* Send the event; only the post is borrowed. After an error there is no callback.
 * ERROR_UNSUPPORTED: the webhook's format has nothing for this event. ERROR_UNAVAILABLE: it needs
 * webhook_secrets, which is not set. A file that is of no use results in POST_FAILED. */
enum error post_start(struct post *post, struct catalog_txn *txn,
                      const struct webhook_record *webhook, const struct event *event,
                      struct reason *why) MUST_USE;
/* Give up a post that is under way: its callback will not run. */
void post_cancel(struct post *post);

#endif
