/* A pass walks one view of the catalog in short steps on libuv's pool, and pauses between them.
 * LMDB reuses no page while that view is open, so the pauses end once the catalog has changed a
 * good deal. The rest of the pass then holds the view no longer than a snapshot would. A snapshot
 * makes the same walk, so a busy node needs no pass at all. */

#include "node/content/upkeep/catalog_check.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/table_walk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

constexpr unsigned IDLE_MS = 1000; /* Between checks whether a pass is due. */
/* The job's interval, from the start of one pass to the next, is 1,000 times the CPU time of its
 * last pass, so it normally takes 0.1 % of a core. The interval is at least ten seconds and at most
 * eight minutes. The upper limit and PACED_MS leave a minute for the rest of a pass before ten
 * minutes are over. */
constexpr unsigned INTERVAL_FACTOR = 1000;
constexpr unsigned INTERVAL_MIN_MS = 10000;
constexpr unsigned INTERVAL_MAX_MS = 8 * 60 * 1000;
constexpr size_t STEP_BYTES = 1 << 20; /* Takes a few milliseconds. */
constexpr unsigned RECORD_BYTES = 128; /* The cost of a record in addition to its bytes. */
constexpr unsigned PAUSE_MS = 40;
/* A pass makes no more pauses after this time, or after so many log entries. */
constexpr unsigned PACED_MS = 60000;
constexpr unsigned PACED_ENTRIES = 128;
constexpr unsigned NS_PER_MS = 1000000;

struct catalog_check {
    struct periodic job;
    struct catalog *catalog;
    bool is_requested, is_requested_pass;
    /* When the last walk began, and the interval until the next. Walks for snapshots count too. */
    uint64_t began_ms, interval_ms;
    uint64_t n_passed;         /* The last value of table_walks_passed(). */
    struct catalog_view *view; /* NULL between passes. */
    uint64_t index;            /* The log index of the view. */
    uv_work_t work;            /* While it runs, the pool owns the view and the rest. */
    struct table_walk walk;
    uint64_t cpu_ns;
    bool is_over, is_deleted;
};

static uint64_t thread_cpu_ns(void)
{
    struct timespec now;

    CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now) == 0);
    return (uint64_t)now.tv_sec * 1000 * NS_PER_MS + (uint64_t)now.tv_nsec;
}

static void step_work(uv_work_t *work)
{
    struct catalog_check *check = container_of(work, struct catalog_check, work);
    struct table_walk *walk = &check->walk;
    uint64_t began_ns = thread_cpu_ns();
    size_t size = 0;

    while (size < STEP_BYTES && table_walk_next(walk)) {
        size += RECORD_BYTES + walk->row.key.size + walk->row.value.size;
    }
    check->is_over = size < STEP_BYTES;
    if (check->is_over) {
        table_walk_require_intact(walk);
        check->is_deleted = catalog_view_is_deleted(check->view);
    }
    check->cpu_ns += thread_cpu_ns() - began_ns;
}

static void pass_begin(struct catalog_check *check)
{
    check->is_requested_pass = check->is_requested;
    check->is_requested = false;
    check->began_ms = clock_monotonic_ms();
    check->view = catalog_view_open(check->catalog, &check->index);
    check->walk = table_walk(catalog_view_txn(check->view));
    check->cpu_ns = 0;
}

static void close_view(struct catalog_check *check)
{
    table_walk_close(&check->walk);
    catalog_view_close(check->view);
    check->view = NULL;
}

static void pass_end(struct catalog_check *check)
{
    uint64_t ms = check->cpu_ns * INTERVAL_FACTOR / NS_PER_MS;

    close_view(check);
    check->is_requested_pass = false;
    check->n_passed = table_walks_passed(check->catalog);
    check->interval_ms = ms < INTERVAL_MIN_MS   ? INTERVAL_MIN_MS
                         : ms < INTERVAL_MAX_MS ? ms
                                                : INTERVAL_MAX_MS;
    LOG_DEBUG("background check: what=metadata ms=%.3f interval_ms=%" PRIu64 " records=%" PRIu64,
              (double)check->cpu_ns / NS_PER_MS, check->interval_ms, check->walk.n);
    /* The node does not stop for this: if its log was deleted too, the open file is all it has. */
    periodic_record(&check->job, "find the file of the metadata database",
                    check->is_deleted ? "it was deleted. This node still uses the open file, and "
                                        "its next start rebuilds it from the snapshot and the log"
                                      : NULL);
}

static bool may_pause(struct catalog_check *check)
{
    return clock_monotonic_ms() - check->began_ms < PACED_MS &&
           catalog_applied_index(check->catalog) - check->index < PACED_ENTRIES;
}

static void step_work_cb(uv_work_t *work, int result)
{
    struct catalog_check *check = container_of(work, struct catalog_check, work);

    CHECK(result == 0);
    (void)periodic_end(&check->job);
    if (check->is_over) {
        pass_end(check);
    }
    periodic_after(&check->job, !check->is_over && may_pause(check) ? PAUSE_MS : 0);
}

static bool is_due(struct catalog_check *check)
{
    uint64_t now = clock_monotonic_ms(), n_passed = table_walks_passed(check->catalog);

    /* Snapshots do not notice a deleted file, so they cannot end or confirm that failure. */
    if (n_passed != check->n_passed && !check->is_deleted) {
        check->n_passed = n_passed;
        check->began_ms = now;
    }
    return check->is_requested || now - check->began_ms >= check->interval_ms;
}

static void tick(struct periodic *job)
{
    struct catalog_check *check = container_of(job, struct catalog_check, job);

    if (check->view == NULL && !is_due(check)) {
        periodic_after(job, IDLE_MS);
        return;
    }
    if (check->view == NULL) {
        pass_begin(check);
    }
    periodic_begin(job);
    CHECK(uv_queue_work(job->timer.loop, &check->work, step_work, step_work_cb) == 0);
}

void catalog_check_request(struct catalog_check *check)
{
    check->is_requested = true;
    if (check->view == NULL) {
        periodic_soon(&check->job, 0);
    }
}

bool catalog_check_is_awaited(const struct catalog_check *check)
{
    return check->is_requested || check->is_requested_pass;
}

static void release(struct periodic *job)
{
    struct catalog_check *check = container_of(job, struct catalog_check, job);

    if (check->view != NULL) {
        close_view(check);
    }
    free(check);
}

struct catalog_check *catalog_check_open(struct worker *worker)
{
    struct catalog_check *check = memory_zero(sizeof *check);

    PRE(worker->number == 0);
    check->catalog = worker->catalog;
    check->began_ms = clock_monotonic_ms();
    check->interval_ms = INTERVAL_MIN_MS;
    periodic_open(&check->job, JOB_CATALOG_CHECK, worker, tick, release);
    periodic_after(&check->job, IDLE_MS);
    return check;
}

void catalog_check_close(struct catalog_check *check, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&check->job, closed_cb, data);
}
