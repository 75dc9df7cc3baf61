/*   catch up with the log --> search a page --> give its findings to the repair --> pause
 *                                  ^                                                  |
 *                                  +---- the next page, or the first of a new pass ---+
 *
 * A file counts as missing until a whole pass has not found it missing: it was fetched again, or
 * the log no longer lists this node for it. */

#include "node/content/upkeep/file_watch.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/missing_files.h"
#include "node/content/repair.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/control/site_link.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/findings.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned PAGE_PAUSE_MS = MISSING_FILES_PAGE; /* That makes 1,000 files a second. */
constexpr unsigned PASS_PAUSE_MS = 60000;
constexpr unsigned RETRY_MS = 50; /* While there is no quorum, or the repair is behind. */
/* The pause between passes while files are missing. It doubles while their number stays. */
constexpr unsigned AGAIN_MIN_MS = 500;
constexpr unsigned AGAIN_MAX_MS = 8000;

struct file_watch {
    struct worker *worker;
    struct repair *repair;
    struct periodic job;
    struct control_read read;
    bool has_caught_up;
    bool is_hurried;               /* No pause between the pages of this pass. */
    uint64_t n_found, n_last;      /* Missing files in this pass so far, and in the last one. */
    uint64_t again_ms;             /* The last pause between passes that found missing files. */
    struct file_findings findings; /* As published. */
    bool has_page;                 /* The page's findings are being given to the repair. */
    size_t n_given;
    uv_work_t work; /* While it runs, the pool owns the fields below. */
    bool restores;
    enum error error;
    struct reason why;
    struct missing_files search;
};

/* Returns the pause before the next pass. */
static uint64_t end_pass(struct file_watch *watch)
{
    uint64_t n = watch->n_found;

    if (n > 0 && watch->n_last == 0) {
        LOG_ERROR("%" PRIu64 " blob files are missing on this node or have the wrong size, and are "
                  "fetched from the other nodes. If a disk is not mounted, mount it and restart "
                  "the node",
                  n);
    } else if (n == 0 && watch->n_last > 0) {
        LOG_INFO("this node has all blob files that the log lists for it");
    }
    watch->is_hurried = n > 0 && n != watch->n_last;
    watch->again_ms = watch->is_hurried                ? AGAIN_MIN_MS
                      : watch->again_ms < AGAIN_MAX_MS ? 2 * watch->again_ms
                                                       : AGAIN_MAX_MS;
    watch->n_last = n;
    watch->n_found = 0;
    watch->findings = (struct file_findings){.n_missing = n};
    repair_note_findings(watch->repair, watch->findings);
    if (n > 0) {
        return watch->again_ms;
    }
    /* The store keeps its directories open, so files that vanish from now on were deleted. */
    repair_expect_disk(watch->repair, false);
    return PASS_PAUSE_MS;
}

/* Returns the pause before the next step. */
static uint64_t give_findings(struct file_watch *watch)
{
    const struct missing_files *search = &watch->search;

    for (; watch->n_given < search->n; watch->n_given++) {
        if (repair_is_behind(watch->repair)) {
            return RETRY_MS;
        }
        if (watch->n_last == 0) { /* Later passes would repeat the audit records. */
            blob_store_note_missing(search->blobs, &search->digests[watch->n_given]);
        }
        repair_request(watch->repair, &search->digests[watch->n_given]);
    }
    watch->has_page = false;
    if (search->cursor.algorithm == 0) {
        return end_pass(watch);
    }
    return watch->is_hurried ? 0 : PAGE_PAUSE_MS;
}

static void page_work(uv_work_t *work)
{
    struct file_watch *watch = container_of(work, struct file_watch, work);

    /* Nothing can be fetched into a directory that was deleted together with its files. */
    if (watch->restores) {
        watch->error = blob_store_restore(watch->search.blobs, &watch->why);
    }
    missing_files_find(&watch->search);
}

static void page_work_cb(uv_work_t *work, int status)
{
    struct file_watch *watch = container_of(work, struct file_watch, work);

    CHECK(status == 0);
    if (!periodic_end(&watch->job)) {
        return;
    }
    periodic_record(&watch->job, "restore the directories of blobs",
                    watch->error != OK ? watch->why.text : NULL);
    watch->n_found += watch->search.n;
    if (watch->n_found > watch->findings.n_missing) {
        watch->is_hurried = true; /* The whole disk may be empty. */
        watch->findings.n_missing = watch->n_found;
        repair_note_findings(watch->repair, watch->findings);
    }
    watch->has_page = true;
    watch->n_given = 0;
    periodic_after(&watch->job, give_findings(watch));
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct file_watch *watch = container_of(read, struct file_watch, read);

    if (periodic_end(&watch->job)) {
        watch->has_caught_up = error == OK;
        periodic_after(&watch->job, error == OK ? 0 : RETRY_MS);
    }
}

static void tick(struct periodic *job)
{
    struct file_watch *watch = container_of(job, struct file_watch, job);
    uint64_t age_ms;

    if (watch->has_page) {
        periodic_after(job, give_findings(watch));
        return;
    }
    periodic_begin(job);
    /* A catalog that is being rebuilt lacks new blobs, and lists files that were removed later. A
     * standby node that serves without a quorum has nothing newer to wait for. */
    if (!watch->has_caught_up && !site_link_allows_stale(watch->worker->site_link, &age_ms)) {
        control_read(watch->worker, &watch->read, caught_up_cb);
        return;
    }
    watch->restores = !watch->findings.is_unchecked && watch->search.cursor.algorithm == 0;
    CHECK(uv_queue_work(&watch->worker->loop, &watch->work, page_work, page_work_cb) == 0);
}

static void release(struct periodic *job)
{
    free(container_of(job, struct file_watch, job));
}

struct file_watch *file_watch_open(struct worker *first, struct repair *repair)
{
    struct file_watch *watch = memory_zero(sizeof *watch);

    PRE(first->number == 0);
    watch->worker = first;
    watch->repair = repair;
    watch->is_hurried = true;
    watch->search.catalog = first->catalog;
    watch->search.member = peers_self(first->peers);
    watch->search.blobs = first->content->blobs;
    watch->findings.is_unchecked = true;
    repair_note_findings(repair, watch->findings);
    repair_expect_disk(repair, true);
    periodic_open(&watch->job, JOB_FILE_WATCH, first, tick, release);
    periodic_after(&watch->job, 0);
    return watch;
}

void file_watch_close(struct file_watch *watch, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&watch->job, closed_cb, data);
}
