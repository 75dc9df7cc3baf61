#ifndef NODE_CORE_CONTROL_CALLS_H
#define NODE_CORE_CONTROL_CALLS_H

#include "base/list.h"
#include "base/mailbox.h"

#include <stdatomic.h>

/* Calls from a worker to the control thread, with a bounded wait. The log's own timeouts run on the
 * control thread, which a hung disk can block. So each worker watches its calls with one timer, and
 * abandons them if that thread is stuck. The control thread may still use an abandoned call, which
 * therefore must not point into the memory of its caller. */

struct call;
struct calls;
struct consensus;
struct worker;

struct call_kind {
    /* On the control thread; call_return() must follow. It is skipped if the call was abandoned. */
    void (*run)(struct call *call);
    /* On the worker, exactly once. Without has_returned, the call was abandoned: it may have run or
     * still be running, so do not read what run() writes. */
    void (*answer)(struct call *call, bool has_returned);
    /* On the worker, after answer(), once the control thread no longer uses the call. */
    void (*release)(struct call *call);
};

struct call {
    struct worker *worker;
    /* Private. */
    const struct call_kind *kind;
    struct task task;
    struct list link;
    unsigned waited_ms, stuck_ms;
    bool is_sent;
    atomic_bool is_abandoned;
};

/* mailbox: that of the control thread. limit_ms: the longest wait for a call, also if the control
 * thread is not known to be stuck. */
struct calls *calls_open(struct mailbox *mailbox, const struct consensus *consensus,
                         unsigned n_workers, unsigned limit_ms);
/* After all workers have ended. */
void calls_release(struct calls *calls);

/* On the worker's thread. answer() is never called before this returns. */
void call_start(struct calls *calls, struct worker *worker, struct call *call,
                const struct call_kind *kind);
/* On the control thread, which must not use the call afterwards. */
void call_return(struct call *call);

#endif
