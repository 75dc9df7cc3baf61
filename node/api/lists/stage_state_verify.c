#include "node/api/lists/stage_state_verify.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/grow.h"
#include "base/memory.h"
#include "node/api/lists/stage_iterator.h"
#include "node/api/lists/stage_state.h"
#include "node/api/lists/stage_state_image.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/promoter/verify.h"
#include "promotion/evaluation/evidence_due.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/regate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* The job works in short steps. Each collects a batch of evidence that is due, and verifies it. It
 * looks in this order:
 *
 * 1. At the manifests that have changed, so that a new report is read at once.
 * 2. At the current images of all stages (node/api/lists/stage_state.h).
 * 3. At all other images.
 *
 * The last two make a pass. A pass starts when the node becomes the leader, when a pipeline or the
 * cluster's verifier changes, when changes were missed, and every REPEAT_MS. It needs no stored
 * position: a new leader finds in the catalog what is still due. */

constexpr unsigned TICK_MS = 1000;
constexpr unsigned FOLLOW_MS =
    100;                        /* While manifests change. The catalog keeps only few changes. */
constexpr unsigned STEP_MS = 5; /* The pause after a step. */
constexpr unsigned STEP_NS = 2000000;
constexpr unsigned BATCH = 16; /* A step ends once it has this many tasks. */
constexpr uint64_t REPEAT_MS = 15 * 60 * 1000;
/* After a failure. It doubles up to REPEAT_MS while failures continue. */
constexpr unsigned RETRY_MS = 2000;
/* Unless findings have become void, a pass waits for this multiple of the time that the last one
 * has spent on the loop. */
constexpr unsigned REST_FACTOR = 100;
constexpr size_t QUEUE_MAX = 16384; /* More is left to a pass. */

enum pass { PASS_NONE, PASS_CURRENT, PASS_ALL };

/* Manifests to examine, from list[next] on. */
struct queue {
    struct changed_manifest *list;
    size_t next, n, room;
};

struct stage_verifier {
    struct periodic job;
    struct worker *worker;
    struct verify verify;
    struct evidence_wanted wanted; /* Filled only within a step. */
    uint64_t cursor;               /* In the catalog's changes. */
    struct queue changed;
    struct queue batch; /* The subject of each task that is being verified. */
    size_t n_tasks;
    struct queue failed; /* They are examined again at retries_ms. */
    uint64_t retry_ms;   /* The next pause for those. */
    /* Monotonic times. A pass starts when it is both due and rested. */
    uint64_t retries_ms, due_ms, rested_ms;
    uint64_t policies, revision; /* The pipelines' last change, and the verifier, for the pass. */
    enum pass pass;
    struct stage_iterator iterator;
    struct due_walk walk;
    json_t *settled; /* For the whole pass; see evidence_wanted_add_due(). */
    uint64_t busy_ns;
};

/* --- queues ----------------------------------------------------------------------------------- */

static void queue_clear(struct queue *queue)
{
    free(queue->list);
    *queue = (struct queue){};
}

/* A push changes several records of its manifest, one after the other. Returns false if the queue
 * is full. */
static bool queue_add(struct queue *queue, struct changed_manifest manifest)
{
    if (queue->n > queue->next && queue->list[queue->n - 1].repository == manifest.repository &&
        digest_equal(&queue->list[queue->n - 1].digest, &manifest.digest)) {
        return true;
    }
    if (queue->n == QUEUE_MAX) {
        return false;
    }
    queue->list = array_grow(queue->list, queue->n, &queue->room, sizeof manifest);
    queue->list[queue->n++] = manifest;
    return true;
}

/* What does not fit is left to the next pass. */
static void queue_move(struct queue *from, struct queue *to)
{
    for (size_t i = from->next; i < from->n && queue_add(to, from->list[i]); i++) {
    }
    queue_clear(from);
}

static void note_change(void *data, const struct change *change)
{
    struct stage_verifier *verifier = data;

    if (change->manifest.algorithm != 0 &&
        !queue_add(&verifier->changed, (struct changed_manifest){change->head, change->manifest})) {
        verifier->due_ms = 0;
    }
}

/* --- a batch ---------------------------------------------------------------------------------- */

static void verified_cb(struct verify *verify, size_t n_recorded)
{
    struct stage_verifier *verifier = verify->data;
    bool has_failed = n_recorded < verifier->n_tasks;

    if (has_failed && verifier->failed.n == 0) {
        verifier->retries_ms = clock_monotonic_ms() + verifier->retry_ms;
        verifier->retry_ms *= verifier->retry_ms < REPEAT_MS ? 2 : 1;
    }
    if (has_failed) {
        queue_move(&verifier->batch, &verifier->failed);
    } else if (verifier->n_tasks == EVIDENCE_TASKS_MAX) { /* An image may have more. */
        queue_move(&verifier->batch, &verifier->changed);
    }
    queue_clear(&verifier->batch);
    if (periodic_end(&verifier->job)) {
        periodic_after(&verifier->job, STEP_MS);
    }
}

static void start_batch(struct stage_verifier *verifier)
{
    for (size_t i = 0; i < verifier->wanted.n; i++) {
        const struct evidence_task *task = &verifier->wanted.tasks[i];

        (void)queue_add(&verifier->batch,
                        (struct changed_manifest){change_head(bytes_of_string(task->repository)),
                                                  task->subject});
    }
    verifier->n_tasks = verifier->wanted.n;
    periodic_begin(&verifier->job);
    verify_start(verifier->worker, &verifier->verify, &verifier->wanted, verified_cb);
}

/* --- a step ----------------------------------------------------------------------------------- */

static bool goes_on(const struct stage_verifier *verifier, uint64_t began_ns)
{
    return verifier->wanted.n < BATCH && clock_monotonic_ns() - began_ns < STEP_NS;
}

static void examine_changes(struct stage_verifier *verifier, struct catalog_txn *txn)
{
    uint64_t began_ns = clock_monotonic_ns(), now_ms = agreed_time_ms(verifier->worker);
    struct queue *changed = &verifier->changed;

    while (changed->next < changed->n && goes_on(verifier, began_ns) &&
           evidence_due_of_change(txn, &changed->list[changed->next], now_ms, &verifier->wanted)) {
        changed->next++;
    }
    if (changed->next == changed->n) {
        queue_clear(changed);
    }
}

static bool examine_current_image(struct stage_walk *walk, const struct image_question *question)
{
    struct stage_verifier *verifier = container_of(walk, struct stage_verifier, iterator.walk);
    const struct regate *image = &question->image;

    if (verifier->wanted.n >= BATCH) {
        return false;
    }
    evidence_wanted_add_due(image->txn, image->repository, image->digest, &image->stage->trust,
                            image->now_ms, verifier->settled, &verifier->wanted);
    return true;
}

static void examine_current(struct stage_verifier *verifier, struct catalog_txn *txn)
{
    enum iterator_progress progress =
        stage_iterator_step(&verifier->iterator, verifier->worker, txn, &verifier->wanted.pipeline);

    if (progress != ITERATOR_PAUSED) {
        stage_iterator_reset(&verifier->iterator);
    }
    verifier->pass = progress == ITERATOR_DONE ? PASS_ALL : PASS_CURRENT;
}

static void examine_all(struct stage_verifier *verifier, struct catalog_txn *txn)
{
    uint64_t began_ns = clock_monotonic_ns(), now_ms = agreed_time_ms(verifier->worker);

    while (
        !verifier->walk.is_done && goes_on(verifier, began_ns) &&
        evidence_due_of_next(txn, &verifier->walk, now_ms, verifier->settled, &verifier->wanted)) {
    }
    verifier->pass = verifier->walk.is_done ? PASS_NONE : PASS_ALL;
}

static void continue_pass(struct stage_verifier *verifier, struct catalog_txn *txn)
{
    uint64_t began_ns = clock_monotonic_ns();

    evidence_wanted_release(&verifier->wanted);
    if (verifier->pass == PASS_CURRENT) {
        examine_current(verifier, txn);
    } else {
        examine_all(verifier, txn);
    }
    verifier->busy_ns += clock_monotonic_ns() - began_ns;
    verifier->rested_ms = clock_monotonic_ms() + REST_FACTOR * verifier->busy_ns / 1000000;
}

/* An upgrade or new keys can make all findings void. They also restart a running pass. */
static void start_pass_if_due(struct stage_verifier *verifier, struct catalog_txn *txn,
                              uint64_t policies)
{
    uint64_t now_ms = clock_monotonic_ms(), revision = finding_newest_verifier(txn);

    if (policies == verifier->policies && revision == verifier->revision &&
        (verifier->pass != PASS_NONE || now_ms < verifier->due_ms ||
         now_ms < verifier->rested_ms)) {
        return;
    }
    verifier->policies = policies;
    verifier->revision = revision;
    verifier->due_ms = now_ms + REPEAT_MS;
    verifier->busy_ns = 0;
    verifier->pass = table_count(txn, TABLE_PIPELINES) > 0 ? PASS_CURRENT : PASS_NONE;
    verifier->walk = (struct due_walk){};
    json_object_clear(verifier->settled);
    stage_iterator_reset(&verifier->iterator);
}

static void retry_if_due(struct stage_verifier *verifier)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (verifier->failed.n > 0 && now_ms >= verifier->retries_ms) {
        queue_move(&verifier->failed, &verifier->changed);
    } else if (verifier->failed.n == 0 && now_ms >= verifier->retries_ms + verifier->retry_ms) {
        verifier->retry_ms = RETRY_MS;
    }
}

static void take_step(struct stage_verifier *verifier)
{
    uint64_t policies = catalog_last_change(verifier->worker->catalog, TABLE_PIPELINES);
    struct catalog_txn txn;

    retry_if_due(verifier);
    catalog_read(verifier->worker->catalog, &txn);
    start_pass_if_due(verifier, &txn, policies);
    if (table_count(&txn, TABLE_PIPELINES) == 0) {
        queue_clear(&verifier->changed);
    }
    examine_changes(verifier, &txn);
    if (verifier->wanted.n == 0 && verifier->pass != PASS_NONE) {
        continue_pass(verifier, &txn);
    }
    catalog_read_end(&txn);
    if (verifier->wanted.n > 0) {
        start_batch(verifier);
    }
    evidence_wanted_release(&verifier->wanted);
}

static void tick(struct periodic *job)
{
    struct stage_verifier *verifier = container_of(job, struct stage_verifier, job);
    size_t n_before = verifier->changed.n;
    uint64_t pause_ms;

    if (!periodic_leads(job)) {
        queue_clear(&verifier->changed);
        queue_clear(&verifier->failed);
        verifier->pass = PASS_NONE;
        verifier->due_ms = verifier->rested_ms = 0;
        periodic_after(job, TICK_MS);
        return;
    }
    if (!catalog_changes(verifier->worker->catalog, &verifier->cursor, note_change, verifier)) {
        verifier->due_ms = 0;
    }
    pause_ms = verifier->changed.n > n_before ? FOLLOW_MS : TICK_MS;
    if (!periodic_is_busy(job)) {
        take_step(verifier);
    }
    if (!periodic_is_busy(job) && (verifier->pass != PASS_NONE || verifier->changed.n > 0)) {
        pause_ms = STEP_MS;
    }
    periodic_after(job, pause_ms);
}

static void release(struct periodic *job)
{
    struct stage_verifier *verifier = container_of(job, struct stage_verifier, job);

    stage_iterator_reset(&verifier->iterator);
    queue_clear(&verifier->changed);
    queue_clear(&verifier->failed);
    json_decref(verifier->settled);
    free(verifier);
}

struct stage_verifier *stage_verifier_open(struct worker *first)
{
    struct stage_verifier *verifier = memory_zero(sizeof *verifier);

    verifier->worker = first;
    verifier->verify.data = verifier;
    verifier->retry_ms = RETRY_MS;
    verifier->settled = json_object();
    verifier->iterator = (struct stage_iterator){.walk.examine = examine_current_image,
                                                 .is_wanted = evidence_is_read_in};
    periodic_open(&verifier->job, JOB_STAGE_EVIDENCE, first, tick, release);
    periodic_after(&verifier->job, TICK_MS);
    return verifier;
}

void stage_verifier_close(struct stage_verifier *verifier, void (*closed_cb)(void *data),
                          void *data)
{
    verify_cancel(&verifier->verify);
    periodic_close(&verifier->job, closed_cb, data);
}
