/* Waits are counted in ticks, so that a call reads no clock, and a pause of the whole process does
 * not count as waiting. */

#include "node/core/control/calls.h"

#include "base/assert.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "raft/consensus.h"

#include <stdlib.h>

constexpr int CALLS_TICK_MS = 100;
/* How long a call waits for a control thread that is stuck, as long as for a missing quorum.
 * Requests fail one second after that thread has exceeded its limit (raft/status.c), or after 13
 * seconds in any case (CALL_LIMIT_MS in node/core/control/control.c). */
constexpr int CALLS_STUCK_MS = 1000;

/* The calls of one worker; only its thread uses this. */
struct watch {
    struct calls *calls;
    struct list waiting;
    uv_timer_t *timer; /* NULL if no call was waiting at the last tick. */
    /* At the last tick. New calls are held back meanwhile, because abandoned ones would otherwise
     * pile up in the mailbox for as long as the disk hangs. */
    bool is_stuck;
    char padding[64]; /* Workers do not share a cache line. */
};

struct calls {
    struct mailbox *mailbox;
    const struct consensus *consensus;
    unsigned n_workers, limit_ms;
    struct watch watches[];
};

struct calls *calls_open(struct mailbox *mailbox, const struct consensus *consensus,
                         unsigned n_workers, unsigned limit_ms)
{
    struct calls *calls = memory_zero(sizeof *calls + n_workers * sizeof *calls->watches);

    calls->mailbox = mailbox;
    calls->consensus = consensus;
    calls->n_workers = n_workers;
    calls->limit_ms = limit_ms;
    for (unsigned i = 0; i < n_workers; i++) {
        calls->watches[i].calls = calls;
        list_init(&calls->watches[i].waiting);
    }
    return calls;
}

void calls_release(struct calls *calls)
{
    free(calls);
}

/* --- there and back --------------------------------------------------------------------------- */

static void returned_run(struct task *task)
{
    struct call *call = container_of(task, struct call, task);

    CHECK(call->worker->control_pending > 0);
    call->worker->control_pending--;
    if (!atomic_load(&call->is_abandoned)) {
        list_remove(&call->link);
        call->kind->answer(call, true);
    }
    call->kind->release(call);
}

void call_return(struct call *call)
{
    call->task.run = returned_run;
    mailbox_post(&call->worker->mailbox, &call->task);
}

/* The client of an abandoned change has gone to another node. Making the change now could undo
 * what was written there since. */
static void sent_run(struct task *task)
{
    struct call *call = container_of(task, struct call, task);

    if (atomic_load(&call->is_abandoned)) {
        call_return(call);
    } else {
        call->kind->run(call);
    }
}

static void call_send(struct calls *calls, struct call *call)
{
    call->is_sent = true;
    call->worker->has_woken = true;
    call->task.run = sent_run;
    mailbox_post(calls->mailbox, &call->task);
}

/* --- watching --------------------------------------------------------------------------------- */

static void call_abandon(struct call *call)
{
    list_remove(&call->link);
    atomic_store(&call->is_abandoned, true);
    call->kind->answer(call, false);
    if (!call->is_sent) {
        returned_run(&call->task);
    }
}

static void timer_close_cb(uv_handle_t *handle)
{
    free(handle);
}

static void watch_tick_cb(uv_timer_t *timer)
{
    struct watch *watch = timer->data;
    struct consensus_status status;

    if (list_is_empty(&watch->waiting)) {
        watch->timer = NULL;
        uv_close((uv_handle_t *)timer, timer_close_cb);
        return;
    }
    consensus_status(watch->calls->consensus, &status);
    watch->is_stuck = status.health == HEALTH_STUCK;
    LIST_FOR_EACH (link, &watch->waiting) {
        struct call *call = container_of(link, struct call, link);

        call->waited_ms += CALLS_TICK_MS;
        call->stuck_ms = watch->is_stuck ? call->stuck_ms + CALLS_TICK_MS : 0;
        if (call->stuck_ms > CALLS_STUCK_MS || call->waited_ms > watch->calls->limit_ms) {
            call_abandon(call);
        } else if (!call->is_sent && !watch->is_stuck) {
            call_send(watch->calls, call);
        }
    }
}

void call_start(struct calls *calls, struct worker *worker, struct call *call,
                const struct call_kind *kind)
{
    struct watch *watch = &calls->watches[worker->number];

    PRE(worker->number < calls->n_workers);
    *call = (struct call){.worker = worker, .kind = kind};
    worker->control_pending++;
    list_append(&watch->waiting, &call->link);
    if (!watch->is_stuck) {
        call_send(calls, call);
    }
    if (watch->timer == NULL) {
        watch->timer = memory_zero(sizeof *watch->timer);
        CHECK(uv_timer_init(&worker->loop, watch->timer) == 0);
        watch->timer->data = watch;
        CHECK(uv_timer_start(watch->timer, watch_tick_cb, CALLS_TICK_MS, CALLS_TICK_MS) == 0);
    }
}
