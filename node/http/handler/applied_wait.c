#include "node/http/handler/applied_wait.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct applied_wait {
    struct task task;
    size_t n_pending; /* Members that have not answered, plus one until all requests are sent. */
    void (*cb)(void *data);
    void *data;
    struct peer_request requests[PEERS_MAX];
};

static void wait_release(struct applied_wait *wait)
{
    PRE(wait->n_pending > 0);
    if (--wait->n_pending == 0) {
        wait->cb(wait->data);
        free(wait);
    }
}

static void asked_cb(struct peer_request *request, enum error, const struct reason *)
{
    wait_release(request->data);
}

static void started_run(struct task *task)
{
    wait_release(container_of(task, struct applied_wait, task));
}

void applied_wait_start(struct worker *worker, uint64_t index, void (*cb)(void *data), void *data)
{
    static const struct peer_events events = {.done = asked_cb};
    struct applied_wait *wait = memory_zero(sizeof *wait);
    uint64_t members[PEERS_MAX];
    size_t n = peers_to_wait_for(worker->peers, members);
    char target[64];

    wait->cb = cb;
    wait->data = data;
    wait->n_pending = 1;
    snprintf(target, sizeof target, "/internal/v1/applied/%" PRIu64, index);
    for (size_t i = 0; i < n; i++) {
        struct peer_request *request = &wait->requests[wait->n_pending - 1];

        if (members[i] == peers_self(worker->peers) || peers_is_down(worker->peers, members[i])) {
            continue;
        }
        peer_request_init(request, members[i], "GET", target, &events);
        request->data = wait;
        request->is_quick = true;
        request->idle_ms = APPLIED_WAIT_MS;
        wait->n_pending++;
        peer_request_start(worker->peers, request);
    }
    wait->task.run = started_run;
    mailbox_post(&worker->mailbox, &wait->task);
}
