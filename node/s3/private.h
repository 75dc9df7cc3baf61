#ifndef NODE_S3_PRIVATE_H
#define NODE_S3_PRIVATE_H

#include "base/list.h"
#include "node/core/peers/hop.h"
#include "node/core/peers/outbound.h"
#include "node/s3/s3.h"

/* Shared by the files of the client:
 *
 *   s3.c           its life and its loop: work that must not run inside libcurl's callbacks
 *   call.c         one request of a caller, with all its tries; payload.c has its body
 *   credentials.c  the keys; roles.c fetches those of pods and machines
 *   sign.c, question.c, answer.c, keys.c, result.c, role_url.c, xml.c: pure */

struct s3 {
    struct s3_options options; /* With the defaults, these rules and a place of its own. */
    struct outbound_rules rules;
    struct s3_credentials *credentials;
    struct hops hops;
    struct list calls;
    uv_timer_t kick_timer, tick_timer;
    unsigned n_handles;
    bool is_closing;
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* Let the calls and their hops take their next steps soon, from the loop. */
static inline void s3_kick(struct s3 *s3)
{
    s3->hops.wake(&s3->hops);
}

/* What done() gets for this result. */
enum error s3_result_error(enum s3_result result);

/* For s3.c: let each call take its next step, and free those that are over; cancel all. */
void s3_calls_kick(struct s3 *s3);
void s3_calls_cancel(struct s3 *s3);

#endif
