#ifndef NODE_API_CLUSTER_ROLL_CALL_H
#define NODE_API_CLUSTER_ROLL_CALL_H

#include "base/error.h"
#include "node/core/peers/peers.h"

/* One GET to all other members, for a periodic job, which looks at the replies in a later tick.
 * Handlers use node/http/handler/ask_members.h. */

struct periodic;
struct worker;

struct roll_reply {
    uint64_t member;
    unsigned status;    /* 0: no answer. */
    struct reason text; /* The start of the body, or why there is no answer. */
    bool is_foreign;    /* A node of another cluster runs at its address. */
    bool is_pending;
    /* Private. */
    struct peer_request request;
};

struct roll_call {
    struct worker *worker;
    struct roll_reply replies[PEERS_MAX];
    size_t n;
    size_t n_senior; /* Members that joined before this one. */
    /* Private. */
    struct periodic *job;
    bool is_started;
};

/* The requests count as work of the job, which runs on this worker. Replies are taken only
 * when the job has no work at all. */
void roll_call_init(struct roll_call *call, struct worker *worker, struct periodic *job);
/* Does nothing until the last call's replies were taken. */
void roll_call_start(struct roll_call *call, const char *target);
/* True, once, when all replies are there. They stay until the next start. */
bool roll_call_take(struct roll_call *call);
/* Pending replies end as no answer. */
void roll_call_cancel(struct roll_call *call);

#endif
