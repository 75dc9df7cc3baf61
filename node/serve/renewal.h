#ifndef NODE_SERVE_RENEWAL_H
#define NODE_SERVE_RENEWAL_H

#include "raft/consensus.h"

#include <stdint.h>
#include <uv.h>

/* Keeps the certificates between members valid while the node runs, on the control thread:
 *
 *   - this member's own are renewed after half of their lifetime, and when the CA was replaced
 *     (node/cluster/tls_identity.h); open links continue, new ones use the new TLS identity
 *   - the leader replaces the CA after half of its lifetime
 *   - the others learn when this member's certificates expire, for `caisson cluster status`
 *
 * It also tells base/tls/tls_clock.h the cluster's time, installs the certificate for clients that
 * the cluster ordered (node/serve/ordered.h), and logs a warning once a day if the certificate for
 * clients is not valid. */

struct node;
struct renewal_work;

struct renewal {
    struct renewal_work *work; /* Running in libuv's pool; NULL: none. */
    /* Private. */
    struct node *node;
    uv_timer_t timer;
    struct proposal proposal;
    bool is_proposing;
    uint64_t tick_after_ms, work_after_ms, propose_after_ms, warn_after_ms; /* Monotonic. */
};

/* Call before the log is opened: an expired TLS identity would keep this member from the others.
 * If it cannot be renewed, it stays unchanged, which is logged. Blocking. */
void renewal_at_start(struct node *node);
/* Call once the log and the workers run. */
void renewal_start(struct renewal *renewal, struct node *node);
/* A stop has begun: propose nothing more. Work in the pool ends by itself. */
void renewal_stop(struct renewal *renewal);
void renewal_close(struct renewal *renewal);

#endif
