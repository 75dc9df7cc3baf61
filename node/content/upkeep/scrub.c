/* The scrub: a periodic job of each node's first worker that reads all of its blobs, to find damage
 * before a client does. Other threads only request a pass or read the status, under the lock.
 *
 * The pool has one task at a time: a step of the open blob, or the opening of the next
 * one. Between two of them, a timer waits as long as the rate requires.
 *
 *   IDLE --due or requested--> NEXT --a blob--> STEP --more--> STEP
 *     ^                          | ^               |
 *     +------ no blob left ------+ +-- the end ----+
 *
 * A missing file is a finding only if the newest state of the log names this node as a holder. The
 * local catalog may be behind, for example while it is rebuilt after a start, and a later entry may
 * have removed the file. Without a quorum, the pass waits. */

#include "node/content/upkeep/scrub.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/upkeep/catalog_check.h"
#include "node/content/upkeep/scrub_state.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "store/blobs/findings.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr int SCRUB_IDLE_MS = 500; /* Between checks whether a pass is due. */
constexpr int SCRUB_REST_MS = 50;  /* Pause while it waits for another job. */
constexpr unsigned SCRUB_STEP = 4 * 1024 * 1024;
constexpr unsigned SCRUB_STEP_MIN = 256 * 1024;
constexpr int SCRUB_BLOB = 4096;     /* Cost of a blob in addition to its bytes. */
constexpr int SCRUB_SCAN_MAX = 4096; /* Records examined in one turn of the loop. */
constexpr int SCRUB_OPEN_MAX = 256;  /* Findings that are tracked until they are healed. */

/* A finding that is not known to be healed yet. */
struct open_finding {
    struct digest digest;
    bool is_of_last; /* From the pass before this one. */
};

struct scrub {
    struct worker *worker;
    struct repair *repair;
    struct catalog_check *catalog_check;
    const char *directory;
    uint64_t interval_ms, default_rate, due_ms, save_ms;
    uint64_t unpaid; /* Thousandths of bytes read, not yet counted in due_ms. */
    struct scrub_state state;
    struct blob_scan *scan;
    struct digest digest; /* The blob being read. */
    struct open_finding open[SCRUB_OPEN_MAX];
    size_t n_open;
    uint64_t open_poll_ms;
    struct periodic job;
    uv_work_t work; /* While it runs, the pool owns the next four lines. */
    size_t step, n;
    bool is_done, saves;
    enum error error;
    struct reason why;
    bool is_missing; /* The blob's file is missing: ask the log whether it should exist. */
    struct control_read read;
    uv_mutex_t lock; /* Guards the fields below. */
    bool is_asked;
    uint64_t asked_rate;
    struct scrub_status status;
};

static void scrub_next(struct scrub *scrub);

/* --- requests and status ---------------------------------------------------------------------- */

void scrub_start(struct scrub *scrub, uint64_t bytes_per_second)
{
    uv_mutex_lock(&scrub->lock);
    scrub->is_asked = true;
    scrub->asked_rate = bytes_per_second;
    uv_mutex_unlock(&scrub->lock);
}

void scrub_status(struct scrub *scrub, struct scrub_status *out)
{
    uv_mutex_lock(&scrub->lock);
    *out = scrub->status;
    uv_mutex_unlock(&scrub->lock);
}

static void scrub_publish(struct scrub *scrub)
{
    uv_mutex_lock(&scrub->lock);
    scrub->status.is_running = scrub->state.is_running;
    scrub->status.bytes_per_second = scrub->state.rate;
    scrub->status.pass = scrub->state.pass;
    scrub->status.last = scrub->state.last;
    uv_mutex_unlock(&scrub->lock);
}

static void scrub_found(struct scrub *scrub, bool is_missing)
{
    struct scrub_status *status = &scrub->status;
    char text[DIGEST_TEXT_MAX];

    digest_format(&scrub->digest, text);
    LOG_ERROR("scrub: the copy of %s on this node is %s: it is fetched again from another node",
              text, is_missing ? "not there" : "damaged");
    scrub->state.pass.bad += !is_missing;
    scrub->state.pass.missing += is_missing;
    uv_mutex_lock(&scrub->lock);
    memmove(status->findings + 1, status->findings,
            (SCRUB_FINDINGS_MAX - 1) * sizeof status->findings[0]);
    status->findings[0] = (struct scrub_finding){scrub->digest, is_missing, clock_wall_ms()};
    status->n_findings += status->n_findings < SCRUB_FINDINGS_MAX;
    uv_mutex_unlock(&scrub->lock);
    if (is_missing) {
        blob_store_note_missing(scrub->worker->content->blobs, &scrub->digest);
    }
    if (scrub->n_open < SCRUB_OPEN_MAX) {
        scrub->open[scrub->n_open++] = (struct open_finding){scrub->digest, false};
    }
    if (scrub->repair != NULL) {
        repair_request(scrub->repair, &scrub->digest);
    }
}

/* True if the copy is back on this disk, and in the log. */
static bool is_healed(struct scrub *scrub, struct catalog_txn *txn, const struct digest *digest)
{
    struct blob_record record;

    if (catalog_blob(txn, digest, &record) != OK || blob_is_cold(&record)) {
        return true; /* The catalog no longer has the content, or wants no copy of it. */
    }
    return members_contain(record.holders, record.n_holders, peers_self(scrub->worker->peers)) &&
           blob_exists(scrub->worker->content->blobs, digest);
}

/* Count healed findings, once a second, while any are open. */
static void count_healed(struct scrub *scrub, uint64_t now)
{
    struct catalog_txn txn;
    size_t n = 0;

    if (scrub->n_open == 0 || now < scrub->open_poll_ms) {
        return;
    }
    scrub->open_poll_ms = now + 1000;
    catalog_read(scrub->worker->catalog, &txn);
    for (size_t i = 0; i < scrub->n_open; i++) {
        const struct open_finding *finding = &scrub->open[i];

        if (!is_healed(scrub, &txn, &finding->digest)) {
            scrub->open[n++] = *finding;
        } else if (finding->is_of_last) {
            scrub->state.last.healed++;
        } else {
            scrub->state.pass.healed++;
        }
    }
    scrub->n_open = n;
    catalog_read_end(&txn);
}

/* --- passes ---------------------------------------------------------------------------------- */

static void pass_begin(struct scrub *scrub)
{
    size_t n = 0;

    for (size_t i = 0; i < scrub->n_open; i++) {
        if (!scrub->open[i].is_of_last) {
            scrub->open[n++] = (struct open_finding){scrub->open[i].digest, true};
        }
    }
    scrub->n_open = n;
    scrub->state.last = scrub->state.pass;
    scrub->state.pass = (struct scrub_pass){.started_ms = clock_wall_ms()};
    scrub->state.cursor = (struct digest){};
    scrub->state.is_running = true;
    LOG_INFO("scrub: starting a pass");
    if (scrub->catalog_check != NULL) {
        catalog_check_request(scrub->catalog_check);
    }
}

static void pass_end(struct scrub *scrub)
{
    const struct scrub_pass *pass = &scrub->state.pass;

    scrub->state.pass.finished_ms = clock_wall_ms();
    scrub->state.is_running = false;
    scrub->state.rate = scrub->default_rate;
    scrub->saves = true;
    LOG_INFO("scrub: read %" PRIu64 " blobs, %" PRIu64 " bytes; %" PRIu64 " damaged, %" PRIu64
             " missing",
             pass->blobs, pass->bytes, pass->bad, pass->missing);
}

/* True if a pass was requested, or the interval is over. If the wall clock jumps, a pass comes
 * early or late. */
static bool pass_is_due(struct scrub *scrub)
{
    uint64_t now = clock_wall_ms(), started = scrub->state.pass.started_ms;
    bool is_asked;

    uv_mutex_lock(&scrub->lock);
    is_asked = scrub->is_asked;
    if (is_asked) {
        scrub->state.rate = scrub->asked_rate;
        scrub->due_ms = 0;
        scrub->is_asked = false;
    }
    uv_mutex_unlock(&scrub->lock);
    return is_asked ||
           (scrub->default_rate > 0 && (now < started || now - started >= scrub->interval_ms));
}

/* --- the next blob --------------------------------------------------------------------------- */

/* Find the next blob that this node holds. Returns false if none is left. True without *is_found:
 * continue later. */
static bool pass_poll(struct scrub *scrub, bool *is_found)
{
    uint64_t self = peers_self(scrub->worker->peers);
    struct digest digest = {};
    struct blob_record blob;
    struct catalog_txn txn;
    unsigned n = 0;

    *is_found = false;
    catalog_read(scrub->worker->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &scrub->state.cursor) {
        scrub->state.cursor = digest;
        *is_found = members_contain(blob.holders, blob.n_holders, self);
        if (++n == SCRUB_SCAN_MAX || *is_found) {
            break;
        }
    }
    catalog_read_end(&txn);
    scrub->digest = digest;
    return n > 0;
}

/* --- steps, in the pool ----------------------------------------------------------------------- */

static void step_work(uv_work_t *work)
{
    struct scrub *scrub = container_of(work, struct scrub, work);

    scrub->n = 0;
    scrub->is_done = true;
    if (scrub->saves) {
        scrub->error = scrub_state_save(scrub->directory, &scrub->state, &scrub->why);
        return;
    }
    scrub->error = OK;
    if (scrub->scan == NULL) {
        scrub->error = blob_scan_open(scrub->worker->content->blobs, &scrub->digest, true,
                                      &scrub->scan, &scrub->why);
    }
    if (scrub->error == OK) {
        scrub->error =
            blob_scan_step(scrub->scan, scrub->step, &scrub->n, &scrub->is_done, &scrub->why);
    }
    if (scrub->scan != NULL && (scrub->error != OK || scrub->is_done)) {
        blob_scan_close(scrub->scan);
        scrub->scan = NULL;
    }
}

static void blob_over(struct scrub *scrub)
{
    scrub->state.pass.blobs++;
    if (scrub->error == ERROR_CORRUPT) {
        scrub_found(scrub, false);
    } else if (scrub->error == ERROR_NOT_FOUND) {
        scrub->is_missing = is_held_here(scrub->worker, &scrub->digest);
    } else {
        periodic_record(&scrub->job, "read a blob", scrub->error != OK ? scrub->why.text : NULL);
    }
}

static void step_work_cb(uv_work_t *work, int result)
{
    struct scrub *scrub = container_of(work, struct scrub, work);
    bool was_saving = scrub->saves;

    CHECK(result == 0);
    periodic_end(&scrub->job);
    scrub->saves = false;
    if (was_saving) {
        periodic_record(&scrub->job, "save its progress",
                        scrub->error != OK ? scrub->why.text : NULL);
    } else {
        scrub->state.pass.bytes += scrub->n;
        if (scrub->error != OK || scrub->is_done) {
            blob_over(scrub);
        }
        if (scrub->state.rate > 0) {
            scrub->unpaid += (scrub->n + (scrub->scan == NULL ? SCRUB_BLOB : 0)) * 1000;
            scrub->due_ms += scrub->unpaid / scrub->state.rate;
            scrub->unpaid %= scrub->state.rate;
        }
    }
    scrub_next(scrub);
}

static void step_start(struct scrub *scrub)
{
    uint64_t tenth = scrub->state.rate / 10;

    scrub->step = scrub->state.rate == 0 || tenth > SCRUB_STEP ? SCRUB_STEP
                  : tenth < SCRUB_STEP_MIN                     ? SCRUB_STEP_MIN
                                                               : (size_t)tenth;
    periodic_begin(&scrub->job);
    CHECK(uv_queue_work(&scrub->worker->loop, &scrub->work, step_work, step_work_cb) == 0);
}

/* --- the next step ---------------------------------------------------------------------------- */

static void scrub_wait(struct scrub *scrub, uint64_t ms)
{
    scrub_publish(scrub);
    periodic_after(&scrub->job, ms);
}

static void missing_read_cb(struct control_read *read, enum error error)
{
    struct scrub *scrub = container_of(read, struct scrub, read);

    if (periodic_end(&scrub->job) && error != OK) {
        scrub_wait(scrub, SCRUB_IDLE_MS); /* It asks again then. */
        return;
    }
    scrub->is_missing = false;
    if (error == OK && is_held_here(scrub->worker, &scrub->digest) &&
        !blob_exists(scrub->worker->content->blobs, &scrub->digest)) {
        scrub_found(scrub, true);
    }
    scrub_next(scrub);
}

/* Continue the pass. The pool has no task. */
static void pass_go_on(struct scrub *scrub, uint64_t now)
{
    bool is_found = true;

    if (scrub->scan == NULL && !pass_poll(scrub, &is_found)) {
        pass_end(scrub);
        step_start(scrub);
        return;
    }
    if (!is_found) {
        scrub_wait(scrub, 0);
        return;
    }
    if (scrub->due_ms < now) {
        scrub->due_ms = now; /* Unused time is lost. */
    }
    step_start(scrub);
}

static void scrub_next(struct scrub *scrub)
{
    uint64_t now = clock_monotonic_ms();

    PRE(!periodic_is_busy(&scrub->job)); /* No tick is planned while work is in flight. */
    if (periodic_is_closing(&scrub->job)) {
        return;
    }
    if (scrub->is_missing) {
        periodic_begin(&scrub->job);
        control_read(scrub->worker, &scrub->read, missing_read_cb);
        return;
    }
    count_healed(scrub, now);
    if (pass_is_due(scrub) && !scrub->state.is_running) {
        pass_begin(scrub);
    }
    if (!scrub->state.is_running) {
        scrub_wait(scrub, SCRUB_IDLE_MS);
    } else if (scrub->state.rate > 0 && scrub->due_ms > now) {
        scrub_wait(scrub,
                   scrub->due_ms - now < SCRUB_IDLE_MS ? scrub->due_ms - now : SCRUB_IDLE_MS);
    } else if (scrub->scan == NULL && now >= scrub->save_ms) {
        scrub->save_ms = now + SCRUB_SAVE_MS;
        scrub->saves = true;
        step_start(scrub);
    } else if (scrub->repair != NULL && repair_is_behind(scrub->repair)) {
        scrub_wait(scrub, SCRUB_REST_MS); /* A pass over missing files outruns the repair. */
    } else if (scrub->catalog_check != NULL && catalog_check_is_awaited(scrub->catalog_check)) {
        scrub_wait(scrub, SCRUB_REST_MS); /* The list of blobs comes from the catalog. */
    } else {
        pass_go_on(scrub, now);
    }
}

static void tick(struct periodic *job)
{
    scrub_next(container_of(job, struct scrub, job));
}

/* --- life ------------------------------------------------------------------------------------ */

static void release(struct periodic *job)
{
    struct scrub *scrub = container_of(job, struct scrub, job);

    if (scrub->scan != NULL) {
        blob_scan_close(scrub->scan);
    }
    uv_mutex_destroy(&scrub->lock);
    free(scrub);
}

void scrub_open(const struct scrub_options *options, struct scrub **out)
{
    struct scrub *scrub = memory_zero(sizeof *scrub);

    PRE(options->worker->number == 0);
    scrub->worker = options->worker;
    scrub->repair = options->repair;
    scrub->catalog_check = options->catalog_check;
    scrub->directory = options->directory;
    scrub->interval_ms = options->interval_ms;
    scrub->default_rate = options->bytes_per_second;
    scrub_state_load(scrub->directory, &scrub->state);
    if (scrub->state.is_running) {
        LOG_INFO("scrub: resuming after %" PRIu64 " blobs", scrub->state.pass.blobs);
    } else {
        scrub->state.rate = scrub->default_rate;
    }
    CHECK(uv_mutex_init(&scrub->lock) == 0);
    periodic_open(&scrub->job, JOB_SCRUB, options->worker, tick, release);
    scrub_wait(scrub, SCRUB_IDLE_MS);
    *out = scrub;
}

void scrub_set_rate(struct scrub *scrub, uint64_t bytes_per_second)
{
    if (!scrub->state.is_running) {
        scrub->state.rate = bytes_per_second;
    }
    scrub->default_rate = bytes_per_second;
}

void scrub_close(struct scrub *scrub, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&scrub->job, closed_cb, data);
}
