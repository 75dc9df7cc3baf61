/* The retainer: on the leader, a periodic job that removes the tags which retention rules and
 * expiries no longer keep. It belongs to the first worker. While a search runs, the pool owns the
 * plan and the chosen tags; other threads use only the fields under the lock.
 *
 * One step after another, with a pause for the log entries of others:
 *
 *   WAITING --a rule changed, or a pass is due--> SEARCHING (in the pool) --tags to remove-->
 *   PROPOSING (a few at a time) --> SEARCHING (at the next rule of the next repository) ... WAITING
 *
 * Expired tags are proposed in between. A pass that fails starts again later. */

#include "node/content/upkeep/retainer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/upkeep/jump_safe_time.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/retention/sweep.h"
#include "promotion/retention/sweep_plan.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICK_MS 1000u
/* Pause between two passes: this many times the length of the last one, within these bounds. */
#define REST_FACTOR 50u
#define REST_MIN_MS 30000u
#define REST_MAX_MS 600000u
/* Pause after a change of a rule: its author first sees how much it removes. */
#define CHANGED_MS 3000u
/* Pause after a start, until this node knows the others' clocks. */
#define SETTLE_MS 3000u
/* If the clock is further ahead of the log at a start, that counts as a jump of the clock. */
#define SILENCE_MAX_MS (24ull * 3600 * 1000)
/* After a restore, nothing is removed automatically for this long. */
#define RESTORED_MS (7ull * 24 * 3600 * 1000)
/* Tags that one search collects; the next one finds the rest. */
#define CHOSEN_MAX 65536u

struct chosen {
    uint8_t name[TAG_MAX_SIZE];
    uint8_t size;
    struct digest digest;
};

struct retainer {
    struct worker *worker;
    struct periodic job;
    uv_work_t work;
    struct control_propose propose;
    struct sweep_plan plan;
    struct chosen *chosen; /* The tags that the plan's rule removes. */
    size_t n_chosen, next, capacity;
    bool is_found, is_cut; /* Results of the last search. is_cut: the same rule removes more. */
    uint64_t by_ms;
    uint64_t opened_ms, began_ms, next_ms; /* Times of the start, this pass, the next. */
    uint64_t log_ms;                       /* The log's time at the start; 0: already checked. */
    uint64_t rules_seen;                   /* catalog_last_change() of the rules. */
    uint64_t removed, removed_of_part;
    uint64_t pass; /* Its number. */
    bool is_passing;
    atomic_bool is_over; /* Ends a search when the job closes. */
    uv_mutex_t lock;     /* Guards the fields below. */
    struct jump_safe_time time;
    uint64_t asked;
    struct retainer_status status;
};

static void turn(struct retainer *retainer);

static void tick(struct periodic *job)
{
    turn(container_of(job, struct retainer, job));
}

/* --- passes ----------------------------------------------------------------------------------- */

static void pass_end(struct retainer *retainer, bool is_whole)
{
    uint64_t now = clock_monotonic_ms(), rest_ms = (now - retainer->began_ms) * REST_FACTOR;

    rest_ms = rest_ms < REST_MIN_MS ? REST_MIN_MS : rest_ms > REST_MAX_MS ? REST_MAX_MS : rest_ms;
    retainer->next_ms = now + rest_ms;
    retainer->is_passing = false;
    retainer->n_chosen = retainer->next = 0;
    retainer->is_cut = false;
    sweep_plan_release(&retainer->plan);
    uv_mutex_lock(&retainer->lock);
    if (is_whole) {
        retainer->status.done = retainer->pass;
    } else {
        retainer->pass = retainer->status.done; /* The client that requested it still waits. */
    }
    uv_mutex_unlock(&retainer->lock);
    if (retainer->removed > 0) {
        LOG_INFO("retention removed %" PRIu64 " tags", retainer->removed);
        retainer->removed = 0;
    }
}

static bool pass_is_due(struct retainer *retainer)
{
    uint64_t change = catalog_last_change(retainer->worker->catalog, TABLE_RETENTION_RULES);
    uint64_t now = clock_monotonic_ms();
    bool is_asked;

    if (change != retainer->rules_seen) {
        retainer->rules_seen = change;
        retainer->next_ms = now + CHANGED_MS;
    }
    uv_mutex_lock(&retainer->lock);
    is_asked = retainer->asked > retainer->pass;
    uv_mutex_unlock(&retainer->lock);
    return is_asked || now >= retainer->next_ms;
}

static void pass_begin(struct retainer *retainer)
{
    retainer->began_ms = clock_monotonic_ms();
    retainer->is_passing = true;
    uv_mutex_lock(&retainer->lock);
    retainer->pass = retainer->asked;
    uv_mutex_unlock(&retainer->lock);
}

/* --- searching -------------------------------------------------------------------------------- */

static bool choose(void *data, struct bytes tag, const struct digest *digest)
{
    struct retainer *retainer = data;
    struct chosen *chosen;

    if (retainer->n_chosen == CHOSEN_MAX) {
        retainer->is_cut = true;
        return false;
    }
    if (retainer->n_chosen == retainer->capacity) {
        retainer->capacity = retainer->capacity == 0 ? 256 : 2 * retainer->capacity;
        retainer->chosen =
            memory_resize(retainer->chosen, retainer->capacity * sizeof *retainer->chosen);
    }
    chosen = &retainer->chosen[retainer->n_chosen++];
    CHECK(tag.size <= sizeof chosen->name);
    memcpy(chosen->name, tag.data, tag.size);
    chosen->size = (uint8_t)tag.size;
    chosen->digest = *digest;
    return true;
}

static void search_work(uv_work_t *work)
{
    struct retainer *retainer = container_of(work, struct retainer, work);
    struct catalog_txn txn;

    catalog_read(retainer->worker->catalog, &txn);
    retainer->is_found =
        sweep_plan_next(&txn, retainer->by_ms, BYTES_NONE, &retainer->plan, choose, retainer);
    catalog_read_end(&txn);
}

static void search_done(uv_work_t *work, int status)
{
    struct retainer *retainer = container_of(work, struct retainer, work);

    (void)status;
    periodic_end(&retainer->job);
    if (!retainer->is_found) {
        pass_end(retainer, true);
    }
    turn(retainer);
}

static void search_start(struct retainer *retainer)
{
    if (retainer->is_cut && retainer->removed_of_part > 0) {
        sweep_plan_resume(&retainer->plan);
    }
    retainer->n_chosen = retainer->next = 0;
    retainer->is_cut = false;
    retainer->removed_of_part = 0;
    retainer->by_ms = retainer_time(retainer);
    periodic_begin(&retainer->job);
    CHECK(uv_queue_work(&retainer->worker->loop, &retainer->work, search_work, search_done) == 0);
}

/* --- proposing -------------------------------------------------------------------------------- */

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct retainer *retainer = container_of(propose, struct retainer, propose);
    uint64_t removed = 0;

    periodic_end(&retainer->job);
    if (error == OK && result->error == OK && sweep_result_read(result->body, &removed) == OK) {
        retainer->removed += removed;
        retainer->removed_of_part += removed;
        uv_mutex_lock(&retainer->lock);
        retainer->status.removed += removed;
        uv_mutex_unlock(&retainer->lock);
    } else if (retainer->is_passing) {
        pass_end(retainer, false);
    }
    periodic_after(&retainer->job, removed > 0 ? batch_pause_ms(propose) : TICK_MS);
}

/* Copies everything that the sweep borrows. */
static void write_command(struct retainer *retainer, const struct sweep *sweep)
{
    char actor[sizeof "retention/" + RETENTION_RULE_NAME_MAX];
    struct command_id id;

    snprintf(actor, sizeof actor, "retention%s" BYTES_FMT, sweep->rule.size > 0 ? "/" : "",
             BYTES_ARG(sweep->rule));
    command_id_make(&id);
    buffer_init(&retainer->propose.bytes, COMMAND_SIZE_MAX);
    command_tags_sweep(&retainer->propose.bytes, &id, bytes_of_string(actor), sweep);
}

static void propose(struct retainer *retainer)
{
    periodic_begin(&retainer->job);
    control_propose(retainer->worker, &retainer->propose, proposed_cb);
}

/* Propose the next few tags that the last search found. */
static void propose_chosen(struct retainer *retainer)
{
    struct sweep_tag tags[SWEEP_TAGS_MAX];
    struct sweep sweep = {.by_ms = retainer->by_ms, .tags = tags};

    while (sweep.n_tags < SWEEP_TAGS_MAX && retainer->next + sweep.n_tags < retainer->n_chosen) {
        const struct chosen *chosen = &retainer->chosen[retainer->next + sweep.n_tags];

        tags[sweep.n_tags++] =
            (struct sweep_tag){bytes_of(chosen->name, chosen->size), chosen->digest};
    }
    sweep_plan_prove(&retainer->plan, &sweep);
    retainer->next += sweep.n_tags;
    write_command(retainer, &sweep);
    propose(retainer);
}

/* Returns true if it proposed to remove expired tags. */
static bool propose_ended(struct retainer *retainer)
{
    struct sweep_tag tags[SWEEP_TAGS_MAX];
    struct sweep sweep = {
        .rule = BYTES_LITERAL(""), .by_ms = retainer_time(retainer), .tags = tags};
    struct tag_record record;
    struct catalog_txn txn;
    struct tag_expiry end;

    catalog_read(retainer->worker->catalog, &txn);
    TAG_EXPIRY_FOR_EACH (end, &txn, NULL) {
        if (end.until_ms > sweep.by_ms || sweep.n_tags == SWEEP_TAGS_MAX ||
            (sweep.n_tags > 0 && !bytes_equal(end.repository, sweep.repository))) {
            break;
        }
        if (catalog_tag(&txn, end.repository, end.tag, &record) == OK) {
            sweep.repository = end.repository;
            tags[sweep.n_tags++] = (struct sweep_tag){end.tag, record.digest};
        }
    }
    if (sweep.n_tags > 0) {
        write_command(retainer, &sweep);
    }
    catalog_read_end(&txn);
    if (sweep.n_tags > 0) {
        propose(retainer);
    }
    return sweep.n_tags > 0;
}

/* --- turns ------------------------------------------------------------------------------------ */

/* True if a client waits for a pass that is not over. */
static bool has_request(struct retainer *retainer)
{
    bool is_open;

    uv_mutex_lock(&retainer->lock);
    is_open = retainer->asked > retainer->status.done;
    uv_mutex_unlock(&retainer->lock);
    return is_open;
}

static bool may_sweep(struct retainer *retainer)
{
    struct consensus_status status;
    struct catalog_txn txn;
    unsigned level;

    control_status(retainer->worker->control, &status);
    if (status.role != ROLE_LEADER || retainer->worker->self->is_stopping ||
        clock_monotonic_ms() < retainer->opened_ms + SETTLE_MS) {
        return false;
    }
    catalog_read(retainer->worker->catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    return level >= LEVEL_OPERATIONS &&
           (retainer_waits_until(retainer) == 0 || has_request(retainer));
}

static void poll_clock(struct retainer *retainer)
{
    uint64_t now = clock_monotonic_ms(), time_ms = agreed_time_ms(retainer->worker);

    if (now >= retainer->opened_ms + SETTLE_MS) {
        uv_mutex_lock(&retainer->lock);
        if (retainer->log_ms > 0 && time_ms > retainer->log_ms + SILENCE_MAX_MS) {
            jump_safe_time_poll(&retainer->time, now, retainer->log_ms);
        }
        retainer->log_ms = 0;
        jump_safe_time_poll(&retainer->time, now, time_ms);
        uv_mutex_unlock(&retainer->lock);
    }
}

static void turn(struct retainer *retainer)
{
    PRE(!periodic_is_busy(&retainer->job)); /* No tick is planned while work is in flight. */
    if (periodic_is_closing(&retainer->job)) {
        return;
    }
    poll_clock(retainer);
    if (!may_sweep(retainer)) {
        if (retainer->is_passing) {
            pass_end(retainer, false);
        }
        retainer->next_ms = 0; /* Look soon after becoming the leader. */
        periodic_after(&retainer->job, TICK_MS);
    } else if (propose_ended(retainer)) {
        return;
    } else if (retainer->next < retainer->n_chosen) {
        propose_chosen(retainer);
    } else if (retainer->is_passing) {
        search_start(retainer);
    } else if (pass_is_due(retainer)) {
        pass_begin(retainer);
        search_start(retainer);
    } else {
        periodic_after(&retainer->job, TICK_MS);
    }
}

/* --- calls from any thread -------------------------------------------------------------------- */

uint64_t retainer_start(struct retainer *retainer)
{
    uint64_t pass;

    uv_mutex_lock(&retainer->lock);
    pass = ++retainer->asked;
    uv_mutex_unlock(&retainer->lock);
    return pass;
}

void retainer_status(struct retainer *retainer, struct retainer_status *out)
{
    uv_mutex_lock(&retainer->lock);
    *out = retainer->status;
    uv_mutex_unlock(&retainer->lock);
}

uint64_t retainer_waits_until(struct retainer *retainer)
{
    struct catalog_txn txn;
    uint64_t adopted_ms;

    catalog_read(retainer->worker->catalog, &txn);
    adopted_ms = catalog_adopted(&txn);
    catalog_read_end(&txn);
    return adopted_ms != 0 && retainer_time(retainer) < adopted_ms + RESTORED_MS
               ? adopted_ms + RESTORED_MS
               : 0;
}

uint64_t retainer_time(struct retainer *retainer)
{
    uint64_t time_ms;

    uv_mutex_lock(&retainer->lock);
    time_ms = jump_safe_time_now(&retainer->time, clock_monotonic_ms());
    uv_mutex_unlock(&retainer->lock);
    return time_ms;
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct retainer *retainer = container_of(job, struct retainer, job);

    sweep_plan_release(&retainer->plan);
    free(retainer->chosen);
    uv_mutex_destroy(&retainer->lock);
    free(retainer);
}

struct retainer *retainer_open(struct worker *worker)
{
    struct retainer *retainer = memory_zero(sizeof *retainer);
    struct catalog_txn txn;

    PRE(worker->number == 0);
    catalog_read(worker->catalog, &txn);
    retainer->log_ms = catalog_log_time(&txn);
    catalog_read_end(&txn);
    retainer->worker = worker;
    retainer->opened_ms = clock_monotonic_ms();
    retainer->plan.is_over = &retainer->is_over;
    CHECK(uv_mutex_init(&retainer->lock) == 0);
    periodic_init(&retainer->job, &worker->loop, tick, release);
    periodic_after(&retainer->job, TICK_MS);
    return retainer;
}

void retainer_close(struct retainer *retainer, void (*closed_cb)(void *data), void *data)
{
    atomic_store(&retainer->is_over, true);
    periodic_close(&retainer->job, closed_cb, data);
}
