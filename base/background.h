#ifndef BASE_BACKGROUND_H
#define BASE_BACKGROUND_H

#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"

#include <stdbool.h>
#include <stdint.h>

/* A few threads of low priority for work that must not delay pulls and pushes, such as long reads
 * of the catalog, previews, and parsing documents for the web UI. Pulls and pushes use libuv's pool
 * instead (base/pool.h), so they never wait in this queue.
 *
 * Jobs start in the order of their arrival, but a client without a running job goes first. No
 * client can occupy all threads, and all anonymous visitors together count as one client. */

#define BACKGROUND_THREADS 3
/* The limits for one client, and for all visitors together. */
#define BACKGROUND_CLIENT_THREADS  2
#define BACKGROUND_CLIENT_JOBS     256
#define BACKGROUND_VISITOR_THREADS 1
#define BACKGROUND_VISITOR_JOBS    64
#define BACKGROUND_JOBS            1024 /* Of all clients, including the jobs that run. */

/* Any other number identifies a client. */
#define BACKGROUND_VISITORS 0
#define BACKGROUND_NODE     1 /* The node's own jobs, which are never refused. */

/* A job is embedded in its owner, which keeps it until done() is called. */
struct background_job {
    uint64_t client;
    /* Runs on a background thread. It must not wait for a loop or for another job. */
    void (*run)(struct background_job *job);
    /* Runs afterwards on the loop of the mailbox, and may free the job. */
    void (*done)(struct background_job *job);
    /* Private. */
    struct list link;
    struct task task;
    struct mailbox *home;
    struct log_origin request;
};

/* Queues the job. The mailbox must stay open until done() has been called. Returns false, and calls
 * neither function, if the client or the node already has too many jobs. */
bool background_start(struct mailbox *home, struct background_job *job) MUST_USE;
/* Call this on the job's loop if its result is no longer needed. If the job has not started yet, it
 * gives up its place, and done() is called later without run(). */
void background_cancel(struct background_job *job);

#endif
