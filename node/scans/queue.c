#include "node/scans/queue.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/scans/scheduler.h"
#include "node/scans/wishes.h"
#include "promotion/scans/scan_wanted.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>
#include <uv.h>

/* Whoever enters the queue first does a bounded piece of its upkeep, and so does a timer:
 *
 *   leader? --> read the list of changes --> match the schedulers to the scanners --> review
 * changed manifests --> ask what promotions wait for --> end expired claims --> go on with surveys
 */

constexpr unsigned IDLE_MS = 1000; /* Between ticks without a scheduler. */
constexpr unsigned TICK_MS = 250;
constexpr unsigned BUSY_MS = 2;     /* Leaves the loop and the lock to others. */
constexpr unsigned TURN_WORK = 128; /* In manifests: for the reviews, and for each survey. */
constexpr unsigned CHANGED_MAX = 4096;
/* Results grow too old without any change, so all promotions are asked again from time to time.
 * The pause grows with their number, so that the cost of an idle node does not. */
constexpr unsigned WANTED_EVERY_MS = 5000;
constexpr unsigned WANTED_EACH_MS = 200;
constexpr unsigned WANTED_EVERY_MAX_MS = 60000;
/* If many promotions wait for scans, this pause for each of them lies between two passes. */
constexpr unsigned WANTED_REST_MS = 1;

struct scan_queue {
    struct worker *worker;
    /* Only the first worker's thread uses the next two fields. */
    struct periodic job;
    struct periodic_proposal failure;
    /* Under the lock. */
    uv_mutex_t lock;
    uint64_t term; /* In which this node leads and has scanners; 0: it does not. */
    uint64_t visited_ms;
    struct list schedulers;
    uint64_t cursor;        /* In the catalog's changes. */
    struct digest *changed; /* A ring of manifests to review; NULL without a term. */
    size_t first_changed, n_changed;
    bool has_missed, has_new_settings;
    struct scan_wishes wishes;
    uint64_t n_read_before;     /* wishes.n_read at the start of its last pass. */
    uint64_t rested_ms, all_ms; /* When a pass may begin, and one over all must; steady clock. */
    bool is_asking_all;         /* all_ms has come, and is set again at the end of that pass. */
};

static struct scan_scheduler *scheduler_of(struct list *link)
{
    return container_of(link, struct scan_scheduler, link);
}

static struct scan_scheduler *find_scheduler(struct scan_queue *queue, struct bytes scanner)
{
    LIST_FOR_EACH (item, &queue->schedulers) {
        if (bytes_equal_string(scanner, scheduler_of(item)->name)) {
            return scheduler_of(item);
        }
    }
    return NULL;
}

static bool view_of(struct scan_visit *visit, struct scan_scheduler *scheduler,
                    struct scheduler_view *out)
{
    *out = (struct scheduler_view){
        .scheduler = scheduler, .txn = &visit->txn, .now_ms = visit->now_ms};
    return catalog_scanner(&visit->txn, bytes_of_string(scheduler->name), &out->scanner) == OK &&
           out->scanner.tool == scheduler->tool;
}

bool scan_visit_view(struct scan_visit *visit, struct bytes scanner, struct scheduler_view *out)
{
    struct scan_scheduler *scheduler = find_scheduler(visit->queue, scanner);

    return scheduler != NULL && view_of(visit, scheduler, out);
}

/* --- following the catalog -------------------------------------------------------------------- */

/* What an earlier term knew is forgotten: another leader may have gone on from there. */
static void set_term(struct scan_queue *queue, uint64_t term)
{
    if (term == queue->term) {
        return;
    }
    LIST_FOR_EACH (item, &queue->schedulers) {
        scan_scheduler_close(scheduler_of(item));
    }
    free(queue->changed);
    queue->changed = term != 0 ? memory_alloc_array(CHANGED_MAX, sizeof *queue->changed) : NULL;
    queue->n_changed = 0;
    queue->wishes = (struct scan_wishes){};
    queue->cursor = 0;
    queue->term = term;
}

static struct digest *changed_at(const struct scan_queue *queue, size_t i)
{
    return &queue->changed[(queue->first_changed + i) % CHANGED_MAX];
}

static void note_change(void *data, const struct change *change)
{
    struct scan_queue *queue = data;
    enum table table = change->table;
    size_t n = queue->n_changed;

    queue->has_new_settings |= table == TABLE_SCANNERS || table == TABLE_RULES ||
                               table == TABLE_CACHES || table == TABLE_REMOTES;
    scan_wishes_note(&queue->wishes, change);
    if (change->manifest.algorithm == 0 ||
        (n > 0 && digest_equal(changed_at(queue, n - 1), &change->manifest))) {
        return;
    }
    if (n == CHANGED_MAX) {
        queue->has_missed = true;
    } else {
        *changed_at(queue, queue->n_changed++) = change->manifest;
    }
}

static void match_schedulers(struct scan_visit *visit)
{
    struct scan_queue *queue = visit->queue;
    struct scanner_record scanner;
    struct scheduler_view view;

    LIST_FOR_EACH (item, &queue->schedulers) {
        if (view_of(visit, scheduler_of(item), &view)) {
            scan_scheduler_want_survey(view.scheduler);
        } else {
            scan_scheduler_close(scheduler_of(item));
        }
    }
    SCANNER_FOR_EACH (scanner, &visit->txn) {
        if (scanner.tool != SCANNER_NO_TOOL && find_scheduler(queue, scanner.name) == NULL) {
            list_append(&queue->schedulers, &scan_scheduler_open(&scanner, visit->now_ms)->link);
        }
    }
}

static void review_changed(struct scan_queue *queue, const struct scheduler_view *views, size_t n)
{
    for (size_t work = 0; queue->n_changed > 0 && work < TURN_WORK; queue->n_changed--) {
        for (size_t i = 0; i < n; i++) {
            work += scan_scheduler_review(&views[i], changed_at(queue, 0));
        }
        queue->first_changed++;
    }
}

static void want_cb(void *visit, const struct scan_wanted *wanted)
{
    struct scheduler_view view;

    if (scan_visit_view(visit, wanted->scanner, &view)) {
        scan_scheduler_want(&view, wanted);
    }
}

/* Returns false if no pass is due. */
static bool begin_asking(struct scan_queue *queue, const struct scheduler_view *views, size_t n)
{
    uint64_t now_ms = clock_monotonic_ms();

    queue->is_asking_all = now_ms >= queue->all_ms;
    if (queue->is_asking_all) {
        scan_wishes_doubt_all(&queue->wishes);
    }
    if (!queue->wishes.is_due || now_ms < queue->rested_ms) {
        return false;
    }
    queue->n_read_before = queue->wishes.n_read;
    for (size_t i = 0; i < n; i++) {
        scan_line_doubt(&views[i].scheduler->line, SCAN_REASON_PROMOTION);
    }
    return true;
}

static void end_asking(struct scan_queue *queue, const struct scheduler_view *views, size_t n)
{
    uint64_t now_ms = clock_monotonic_ms(), n_read = queue->wishes.n_read - queue->n_read_before;
    uint64_t pause_ms = n_read * WANTED_EACH_MS;

    for (size_t i = 0; i < n; i++) {
        scan_scheduler_end_unwanted(&views[i]);
    }
    queue->rested_ms = now_ms + (n_read > WISHES_STEP_IMAGES ? n_read * WANTED_REST_MS : 0);
    if (queue->is_asking_all) {
        pause_ms = pause_ms > WANTED_EVERY_MS ? pause_ms : WANTED_EVERY_MS;
        queue->all_ms = now_ms + (pause_ms < WANTED_EVERY_MAX_MS ? pause_ms : WANTED_EVERY_MAX_MS);
    }
}

static void ask_promotions(struct scan_visit *visit, const struct scheduler_view *views, size_t n)
{
    struct scan_queue *queue = visit->queue;

    if (n == 0 || !(queue->wishes.is_running || begin_asking(queue, views, n))) {
        return;
    }
    scan_wishes_step(&queue->wishes, &visit->txn, visit->now_ms, want_cb, visit);
    if (!queue->wishes.is_running) {
        end_asking(queue, views, n);
    }
}

static void catch_up(struct scan_visit *visit)
{
    struct scan_queue *queue = visit->queue;
    struct scheduler_view views[SCANNERS_WITH_TOOL_MAX];
    size_t n = 0;

    if (queue->has_missed || queue->has_new_settings) {
        match_schedulers(visit);
        queue->has_missed = queue->has_new_settings = false;
        scan_wishes_doubt_all(&queue->wishes);
    }
    LIST_FOR_EACH (item, &queue->schedulers) {
        if (n < SCANNERS_WITH_TOOL_MAX && view_of(visit, scheduler_of(item), &views[n])) {
            struct scan_scheduler *scheduler = views[n++].scheduler;

            /* What promotions can get depends on the database. */
            if (scan_scheduler_see_outdating(&views[n - 1]) ||
                scheduler->wanted_database_ms != scheduler->line.database_ms) {
                scan_wishes_doubt_all(&queue->wishes);
            }
            scheduler->wanted_database_ms = scheduler->line.database_ms;
        }
    }
    review_changed(queue, views, n);
    ask_promotions(visit, views, n);
    for (size_t i = 0; i < n; i++) {
        scan_line_expire(&views[i].scheduler->line, visit->now_ms);
        scan_scheduler_survey(&views[i], TURN_WORK);
    }
    visit->has_changes = queue->n_changed > 0 ||
                         (n > 0 && (queue->wishes.is_due || queue->wishes.is_running));
}

/* A visit without upkeep. */
static void look_in(struct scan_queue *queue, struct scan_visit *visit)
{
    uv_mutex_lock(&queue->lock);
    *visit = (struct scan_visit){.queue = queue, .now_ms = agreed_time_ms(queue->worker)};
    catalog_read(queue->worker->catalog, &visit->txn);
}

void scan_queue_enter(struct scan_queue *queue, struct scan_visit *visit)
{
    struct catalog *catalog = queue->worker->catalog;
    struct consensus_status status;
    bool has_scanners;

    control_status(queue->worker->control, &status);
    look_in(queue, visit);
    visit->is_leader = periodic_leads(&queue->job);
    has_scanners = table_count(&visit->txn, TABLE_SCANNERS) > 0;
    if (visit->now_ms + SCAN_ABSENT_MS < queue->visited_ms) {
        set_term(queue, 0); /* The clocks were set back, so its claims and surveys would not end. */
    }
    queue->visited_ms = visit->now_ms;
    set_term(queue, visit->is_leader && has_scanners ? status.progress.term : 0);
    if (queue->term == 0) {
        return;
    }
    if (!catalog_changes(catalog, &queue->cursor, note_change, queue)) {
        queue->has_missed = true;
    }
    /* Only a view that begins after the list of changes has them all. */
    catalog_read_end(&visit->txn);
    catalog_read(catalog, &visit->txn);
    catch_up(visit);
}

void scan_queue_leave(struct scan_visit *visit)
{
    catalog_read_end(&visit->txn);
    uv_mutex_unlock(&visit->queue->lock);
}

/* --- claims ----------------------------------------------------------------------------------- */

/* The image's entry if a worker has it, or NULL. */
static struct line_entry *find_claim(struct scan_scheduler *scheduler, const struct digest *digest)
{
    struct line_entry *entry = scheduler != NULL ? scan_line_find(&scheduler->line, digest) : NULL;

    return entry != NULL && entry->worker != NULL ? entry : NULL;
}

bool scan_queue_is_claimed(struct scan_queue *queue, struct bytes scanner,
                           const struct digest *digest)
{
    bool is_claimed;

    uv_mutex_lock(&queue->lock);
    is_claimed = find_claim(find_scheduler(queue, scanner), digest) != NULL;
    uv_mutex_unlock(&queue->lock);
    return is_claimed;
}

void scan_queue_done(struct scan_queue *queue, struct bytes scanner, const struct digest *digest)
{
    struct scan_visit visit;
    struct scheduler_view view;

    look_in(queue, &visit);
    if (scan_visit_view(&visit, scanner, &view)) {
        scan_scheduler_done(&view, digest);
    }
    scan_queue_leave(&visit);
}

unsigned scan_queue_fail(struct scan_queue *queue, struct bytes scanner,
                         const struct digest *digest)
{
    struct scan_scheduler *scheduler;
    struct line_entry *entry;
    unsigned n_failed = 0;

    uv_mutex_lock(&queue->lock);
    scheduler = find_scheduler(queue, scanner);
    entry = find_claim(scheduler, digest);
    if (entry != NULL) {
        n_failed = scan_line_fail(&scheduler->line, entry);
    }
    uv_mutex_unlock(&queue->lock);
    return n_failed;
}

/* --- how long it takes ------------------------------------------------------------------------ */

struct scan_place scan_view_place(const struct scheduler_view *view, const struct digest *digest)
{
    const struct scan_line *line = &view->scheduler->line;
    const struct line_entry *entry = digest != NULL ? scan_line_find(line, digest) : NULL;
    struct scan_totals totals = scan_scheduler_totals(view->scheduler, view->now_ms);
    struct scan_place place = {
        .is_known = true, .asked_ms = line->asked_ms, .absent_since_ms = totals.absent_since_ms};
    uint64_t cost_ms;

    if (entry == NULL || entry->is_lost || entry->reason == SCAN_REASON_FAILED) {
        return place;
    }
    if (entry->worker != NULL) {
        place.is_running = true;
        place.wait_ms = scan_line_cost_ms(line, entry);
    } else {
        place.position = scan_line_position(line, entry, &cost_ms);
        place.wait_ms = scan_line_wait_ms(line, entry, cost_ms, totals.n_able);
    }
    return place;
}

/* --- the timer -------------------------------------------------------------------------------- */

/* An image that kills its workers would otherwise be handed out for ever. It stays among the lost
 * until the catalog has the failure, or a late result. */
static void record_lost(struct scan_queue *queue, const struct scheduler_view *view)
{
    const struct scan_line *line = &view->scheduler->line;
    const struct line_entry *entry = container_of(line->lost.next, struct line_entry, link);
    struct scan_failure failure = {
        .cause = BYTES_LITERAL("its worker did not respond in time: it crashed, or lost its "
                               "connection to the cluster"),
        .database_ms = line->database_ms};
    struct digest digest = entry->digest;
    struct scan_record row;

    if (!scan_is_possible(view->txn, &view->scanner, &digest) ||
        (catalog_scan(view->txn, &digest, view->scanner.name, &row) == OK &&
         stamp_time(view->txn, scan_tried_ms(&row)) > entry->since_ms)) {
        scan_scheduler_done(view, &digest);
        return;
    }
    command_scan_failure(periodic_command(&queue->failure), &queue->failure.id, view->scanner.name,
                         &view->scanner, &digest, &failure);
    periodic_propose(&queue->job, &queue->failure, "record a failed scan", NULL);
}

static void tick(struct periodic *job)
{
    struct scan_queue *queue = container_of(job, struct scan_queue, job);
    struct scan_visit visit;
    struct scheduler_view view;
    bool is_busy;

    scan_queue_enter(queue, &visit);
    is_busy = queue->n_changed > 0;
    LIST_FOR_EACH (item, &queue->schedulers) {
        struct scan_scheduler *scheduler = scheduler_of(item);

        is_busy |= scheduler->survey.is_running || queue->wishes.is_running;
        if (!list_is_empty(&scheduler->line.lost) && !periodic_is_busy(job) &&
            view_of(&visit, scheduler, &view)) {
            record_lost(queue, &view);
        }
    }
    periodic_after(job, is_busy ? BUSY_MS : list_is_empty(&queue->schedulers) ? IDLE_MS : TICK_MS);
    scan_queue_leave(&visit);
}

/* --- life ------------------------------------------------------------------------------------- */

struct scan_queue *scan_queue_open(struct worker *worker)
{
    struct scan_queue *queue = memory_zero(sizeof *queue);

    queue->worker = worker;
    CHECK(uv_mutex_init(&queue->lock) == 0);
    list_init(&queue->schedulers);
    periodic_open(&queue->job, JOB_SCAN_QUEUE, worker, tick, NULL);
    periodic_after(&queue->job, IDLE_MS);
    return queue;
}

void scan_queue_close(struct scan_queue *queue, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&queue->job, closed_cb, data);
}

void scan_queue_release(struct scan_queue *queue)
{
    set_term(queue, 0);
    uv_mutex_destroy(&queue->lock);
    free(queue);
}
