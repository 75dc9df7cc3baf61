/* Stores small content on as many nodes as an acknowledgement needs:
 *
 *   enough holders in the log? --yes--> check the copy here --good--> OK
 *             +--no--> copies job <-----------+-- bad
 *
 * The copies job (node/content/copies.h) sends the content from memory, and can fail. */

#include "node/content/replicate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/content.h"
#include "node/content/copies.h"
#include "node/content/copy_time.h"
#include "node/content/repair.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "store/blobs/scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

static void replicate_copies_cb(void *data, enum error error, const uint64_t *holders,
                                size_t n_holders, const struct reason *why)
{
    struct replicate *request = data;

    PRE(n_holders <= REPLICATE_HOLDERS);
    memcpy(request->holders, holders, n_holders * sizeof holders[0]);
    request->n_holders = n_holders;
    /* With is_known, the owner's proposal relies on the other members' copies. */
    request->cb(request, request->is_known ? OK : error, why);
}

static void copies_of(struct worker *worker, struct replicate *request, struct bytes repository,
                      const struct digest *digest, struct bytes content)
{
    /* With is_known, the owner's proposal lists no holders, and a command that removes this node as
     * a holder may precede it. The log would then not know of the new copy, so report it. */
    struct copies_options options = {.digest = *digest,
                                     .repository = repository,
                                     .content = content,
                                     .is_unnamed = request->is_known};

    if (options.content.data == NULL) {
        options.content = BYTES_LITERAL("");
    }
    request->n_holders = 0;
    copies_start(worker, &options, replicate_copies_cb, request);
}

/* --- existing content ------------------------------------------------------------------------- */

/* A check takes microseconds, and so does waking a thread for it, but a busy worker has hundreds.
 * So run a few jobs at a time, each with many of the waiting checks: more than one job, in case the
 * disk is slow. Pushes of the same content that follow each other in a job share one check. It
 * begins after all of them have arrived, so it finds whatever a check of their own would find. */
constexpr unsigned HELD_JOBS = 4;
constexpr unsigned HELD_CHECKS_MAX = 64; /* Per job. */

struct held_job {
    struct pool_work work;
    struct worker *worker;
    struct list checks;
};

struct held_check {
    struct list link;
    struct log_origin origin;
    struct worker *worker;
    struct replicate *request;
    struct digest digest;
    struct buffer content, repository;
    enum error status;
};

/* Verify the copies that should be here. blob_claim() is not needed: the catalog lists this node as
 * a holder, so no earlier drop can remove the file, and the directory is synced.
 * If the content was dropped since as_of_ms, apply refuses the proposal. A claim would cost a sync
 * of the directory for each push. */
static void held_work(struct pool_work *work)
{
    struct held_job *job = container_of(work, struct held_job, work);
    const struct held_check *verified = NULL;

    LIST_FOR_EACH (link, &job->checks) {
        struct held_check *check = container_of(link, struct held_check, link);

        if (check->request->n_holders == 0) {
            check->status = OK;
        } else if (verified != NULL && digest_equal(&verified->digest, &check->digest)) {
            check->status = verified->status;
        } else {
            log_origin_set(&check->origin);
            check->status = blob_verify(check->worker->content->blobs, &check->digest, NULL);
            verified = check;
        }
    }
}

static void held_over(struct held_check *check)
{
    struct replicate *request = check->request;

    log_origin_set(&check->origin);
    if (check->status == OK) {
        request->cb(request, OK, &(struct reason){""});
    } else {
        /* The copies job may not replace the bad copy. */
        if (check->worker->content->repair != NULL) {
            repair_request(check->worker->content->repair, &check->digest);
        }
        copies_of(check->worker, request, buffer_view(&check->repository), &check->digest,
                  buffer_view(&check->content));
    }
    buffer_release(&check->content);
    buffer_release(&check->repository);
    free(check);
}

static void held_start(struct worker *worker);

static void held_work_cb(struct pool_work *work)
{
    struct held_job *job = container_of(work, struct held_job, work);
    struct worker *worker = job->worker;

    worker->content->held.jobs--;
    worker->content->held.newest = (struct digest){};
    held_start(worker);
    LIST_FOR_EACH (link, &job->checks) {
        list_remove(link);
        held_over(container_of(link, struct held_check, link));
    }
    free(job);
}

static void held_start(struct worker *worker)
{
    struct held_queue *held = &worker->content->held;
    struct held_job *job;

    if (list_is_empty(&held->waiting) || held->jobs == HELD_JOBS) {
        return;
    }
    job = memory_zero(sizeof *job);
    job->worker = worker;
    list_init(&job->checks);
    for (unsigned n = 0; n < HELD_CHECKS_MAX && !list_is_empty(&held->waiting); n++) {
        struct list *link = held->waiting.next;

        list_remove(link);
        list_append(&job->checks, link);
        held->newest = container_of(link, struct held_check, link)->digest;
    }
    held->jobs++;
    pool_start(&worker->loop, &job->work, held_work, held_work_cb);
}

/* Does the catalog list enough live holders? Only this node is reported to the log again, after its
 * copy was checked: the others may remove theirs at any time, as long as enough are left. */
static bool is_held(struct worker *worker, struct replicate *request, struct bytes repository,
                    const struct digest *digest, size_t size)
{
    uint64_t live[HOLDERS_MAX], others[HOLDERS_MAX], self = peers_self(worker->peers);
    struct blob_record record;
    struct catalog_txn txn;
    size_t n = 0, n_others = 0;

    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &record) == OK && record.size == size) {
        n = catalog_live_holders(&txn, &record, live);
    }
    catalog_read_end(&txn);
    request->n_holders = 0;
    for (size_t i = 0; i < n; i++) {
        if (live[i] == self) {
            request->holders[request->n_holders++] = self;
        } else {
            others[n_others++] = live[i];
        }
    }
    request->is_known = holders_are_enough(worker, repository, others, n_others);
    return request->is_known || holders_are_enough(worker, repository, live, n);
}

void replicate_start(struct worker *worker, struct replicate *request, struct bytes repository,
                     const struct digest *digest, struct bytes content, replicate_cb cb)
{
    struct held_check *check;

    PRE(content.size <= REPLICATE_LARGE_MAX);
    request->cb = cb;
    request->as_of_ms = copy_time_begin(worker);
    if (!is_held(worker, request, repository, digest, content.size)) {
        copies_of(worker, request, repository, digest, content);
        return;
    }
    check = memory_zero(sizeof *check);
    check->worker = worker;
    check->request = request;
    check->digest = *digest;
    buffer_init(&check->content, REPLICATE_LARGE_MAX);
    buffer_append(&check->content, content);
    buffer_init(&check->repository, NAME_MAX_SIZE);
    buffer_append(&check->repository, repository);
    CHECK(buffer_status(&check->content) == OK && buffer_status(&check->repository) == OK);
    check->origin = log_origin();
    list_append(&worker->content->held.waiting, &check->link);
    /* While this content is being checked, further pushes of it collect for the next job. */
    if (!digest_equal(&worker->content->held.newest, digest)) {
        held_start(worker);
    }
}
