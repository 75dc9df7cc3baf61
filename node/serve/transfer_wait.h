#ifndef NODE_SERVE_TRANSFER_WAIT_H
#define NODE_SERVE_TRANSFER_WAIT_H

#include "base/mailbox.h"
#include "node/http/transfers.h"

#include <stdint.h>
#include <uv.h>

/* The step of a stop in which the uploads and downloads that have begun are completed. The node
 * still serves the other nodes, because an upload consists of several requests, which any node may
 * forward. A single node also serves its clients, who have nowhere else to go.
 *
 * Transfers that begin later do not prolong this step, or a busy node would never finish it. They
 * get the rest of drain_seconds when all ports are closed.
 *
 * The control thread owns this. Only its task visits the workers, one after the other. */

struct node;

struct transfer_wait {
    /* Private. */
    struct node *node;
    uv_timer_t timer;
    struct task task;
    unsigned n_visited;     /* The workers that the task has been on in this round... */
    struct transfers found; /* ...and their transfers. */
    bool keeps_clients, is_first_round, is_visiting;
    uint64_t until_ms, report_ms;
    void (*done_cb)(struct node *node); /* NULL once it was called. */
    void (*closed_cb)(struct node *node);
};

/* done_cb is called when the step is over, never before this returns. Until transfer_wait_close(),
 * the log says now and then which transfers delay the stop. */
void transfer_wait_start(struct transfer_wait *wait, struct node *node, bool keeps_clients,
                         void (*done_cb)(struct node *node));
/* Call this after done_cb. Once closed_cb is called, the workers may end. */
void transfer_wait_close(struct transfer_wait *wait, void (*closed_cb)(struct node *node));

#endif
