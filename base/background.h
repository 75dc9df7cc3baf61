#ifndef BASE_BACKGROUND_H
#define BASE_BACKGROUND_H

#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* A few threads of low priority for work that must not delay pulls and pushes, such as long reads
 * of the catalog, previews, and parsing documents for the web UI. Pulls and pushes use libuv's pool
 * instead (base/pool.h), so they never wait in this queue.
 *
 * The jobs of one client start in the order of their arrival. Clients take turns, and a client
 * without a running job goes first. No client can occupy all threads, and all anonymous visitors
 * together count as one client.
 *
 * Writes have a second queue with the same order and with threads of its own, so that they never
 * wait for a long read. */

constexpr int BACKGROUND_THREADS = 3; /* For reads, and as many for writes. */
/* The limits for one client, and for all visitors together. */
constexpr int BACKGROUND_CLIENT_THREADS = 2;
constexpr int BACKGROUND_CLIENT_JOBS = 256;
constexpr int BACKGROUND_VISITOR_THREADS = 1;
constexpr int BACKGROUND_VISITOR_JOBS = 64;
/* The limit for all clients together, including running jobs. */
constexpr int BACKGROUND_JOBS = 1024;

/* Any other number identifies a client. */
constexpr int BACKGROUND_VISITORS = 0;
constexpr int BACKGROUND_NODE = 1; /* The node's own jobs, which are never refused. */

/* A job is embedded in its owner, which keeps it until done() is called. */
struct background_job {
    uint64_t client;
    /* The job is never refused, because something else limits such jobs. It does not count against
     * the limits on the number of jobs either, so it cannot cause the refusal of another. */
    bool is_required;
    bool is_for_write; /* The job uses the queue of writes, which refuses nothing. */
    /* Runs on a background thread. It must not wait for a loop or for another job. */
    void (*run)(struct background_job *job);
    /* Runs afterwards on the loop of the mailbox, and may free the job. */
    void (*done)(struct background_job *job);
    atomic_bool is_canceled; /* Set by background_cancel(). A long run() may then stop early. */
    /* Private. */
    struct list link;
    struct task task;
    struct mailbox *home;
    struct log_origin request;
    size_t size;
    uint64_t key;
};

/* Queues the job. The mailbox must stay open until done() has been called. Returns false, and calls
 * neither function, if the client or the node already has too many jobs. */
[[nodiscard]] bool background_start(struct mailbox *home, struct background_job *job);
/* Would n more jobs of the client be accepted now, and as many claims? */
bool background_has_room(uint64_t client, size_t n);
/* Counts a request of the client that has given up waiting for such room. */
void background_count_refusal(uint64_t client);
/* Call this on the job's loop if its result is no longer needed. If the job has not started yet, it
 * gives up its place, and done() is called later without run(). */
void background_cancel(struct background_job *job);
/* For the run() of a job whose client has probably left. Returns true, and counts the job as
 * dropped, if it may skip its work: that is so for the jobs that a full queue would refuse. */
[[nodiscard]] bool background_drop(const struct background_job *job);
/* Returns true if this thread runs a job that was canceled. It is cheap enough for every round of a
 * long loop. Nobody uses the result of such a job, but a partial one must not be cached. */
bool background_is_canceled(void);
/* Returns true on a background thread. Functions that belong to a loop assert that it is false. */
bool background_is_this_thread(void);

/* --- memory ----------------------------------------------------------------------------------- */

/* Work that loads a document first claims the memory for it, so that it holds little while it
 * waits. Claims have a queue of their own with the same rules and limits, in which a granted claim
 * counts like a running job. A claim that exceeds the budget is granted when no other uses it. */

constexpr size_t BACKGROUND_MEMORY = 160 * 1024 * 1024;
constexpr size_t BACKGROUND_SMALL_CLAIM = 2 * 1024 * 1024; /* Such claims are not in the budget. */

/* Queues a claim of size bytes. claim->done() is called when it is granted, and claim->run is not
 * used. Claims with the same key are granted one after the other, so that each can use what the
 * one before has cached; the key 0 is exempt. Returns false like background_start(). */
[[nodiscard]] bool background_claim(struct mailbox *home, struct background_job *claim, size_t size,
                                    uint64_t key);
/* Ends a claim that was granted. */
void background_release(struct background_job *claim);

/* --- metrics ---------------------------------------------------------------------------------- */

struct background_counts {
    size_t waiting_reads, waiting_writes, waiting_claims; /* Those that have not started yet. */
    /* The calls of background_count_refusal() since the start, by the limit that was reached. */
    uint64_t refused_client, refused_visitors, refused_total;
    uint64_t dropped; /* Since the start; see background_drop(). */
};

/* Any thread may call this. */
struct background_counts background_count(void);

#endif
