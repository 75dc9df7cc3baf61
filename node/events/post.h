#ifndef NODE_EVENTS_POST_H
#define NODE_EVENTS_POST_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/operator_file.h"
#include "node/core/peers/errand.h"
#include "node/core/peers/outbound.h"

/* One signed request to a webhook's receiver or to the service of a gate, and what its answer
 * means. It is an errand (node/core/peers/errand.h): each member that tries reads its own secret
 * files. */

#define POST_ERRAND_PATH "/internal/v1/errands/webhook"

struct catalog_txn;
struct event;
struct post;
struct webhook_record;
struct webhook_settings;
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
    bool is_complete;  /* The whole body of the answer has come. */
    struct bytes body; /* If so, during the callback. */
};

typedef void (*post_cb)(struct post *post, const struct post_outcome *outcome);

/* Kept by its owner until the callback. */
struct post {
    struct worker *worker;
    struct outbound *outbound; /* On that worker's loop, with outbound_rules_webhooks(). */
    post_cb cb;
    struct errand_turn turn; /* Updated before the callback. */
    /* Private. */
    struct errand errand;
    json_t *question;
    struct post_outcome outcome; /* The result of this node's attempt. */
    struct outbound_request request;
    struct buffer url, body;
    struct file_read read;
};

/* Send the event; only the post is borrowed. After an error there is no callback.
 * ERROR_UNSUPPORTED: the webhook's format has nothing for this event. ERROR_UNAVAILABLE: it needs
 * webhook_secrets, which is not set, and there is no other member to try. A file that is of no use
 * results in POST_FAILED. */
enum error post_start(struct post *post, struct catalog_txn *txn,
                      const struct webhook_record *webhook, const struct event *event,
                      struct reason *why);
/* Ask the service of a gate, with the same errors. document is shared. Unless callback is NULL, the
 * document gets a URL with this path at the member that sends it, which can check its token. */
enum error post_start_gate(struct post *post, const struct webhook_settings *settings,
                           const char *id, json_t *document, const char *callback,
                           struct reason *why);
/* Make the attempt for another member, whose question is shared, or check one of the two below. */
enum error post_serve(struct post *post, json_t *question, struct reason *why);
/* In the callback of post_serve(): returns the new answer for the member. */
json_t *post_answer(const struct post *post, const struct post_outcome *outcome);

/* Return a new question that only reads the files and connects. POST_DELIVERED: that worked. */
json_t *post_check_of_webhook(const struct webhook_record *webhook);
json_t *post_check_of_gate(const struct webhook_settings *settings);

/* Give up a post that is under way: its callback will not run. */
void post_cancel(struct post *post);

#endif
