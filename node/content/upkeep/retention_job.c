/* The retention job: on the leader, a periodic job that removes the tags which retention rules and
 * expiries no longer keep. It belongs to the first worker. While a search runs, its thread owns
 * the plan and the chosen tags; other threads use only the fields under the lock.
 *
 * One step after another, with a pause for the log entries of others:
 *
 *   WAITING --a rule changed, or a pass is due--> SEARCHING (in the background) --tags to remove-->
 *   PROPOSING (a few at a time) --> SEARCHING (at the next rule of the next repository) ... WAITING
 *
 * Expired tags are proposed in between. A pass that fails starts again later.
 *
 * Nodes report pulls with a delay, and apply spares a tag that was pulled. So a pass proposes
 * nothing in its first moments, nor does a label act in the moments after its time. */

#include "node/content/upkeep/retention_job.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/upkeep/label_search.h"
#include "node/core/control/periodic.h"
#include "node/core/deletion_time.h"
#include "node/core/worker.h"
#include "promotion/retention/batch.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned TICK_MS = 1000;
/* Pause between two passes: this many times the length of the last one, within these bounds. */
constexpr unsigned REST_FACTOR = 50;
constexpr unsigned REST_MIN_MS = 30000;
constexpr unsigned REST_MAX_MS = 600000;
/* Pause after a change of a rule: its author first sees how much it removes. */
constexpr unsigned CHANGED_MS = 3000;
/* A node proposes a pull within this time (node/remotes/uses.h). */
constexpr unsigned PULL_DELAY_MS = 2500;
/* Tags that one search collects; the next one finds the rest. */
constexpr unsigned CHOSEN_MAX = 65536;

struct chosen {
    uint8_t name[TAG_MAX_SIZE];
    uint8_t size;
    struct digest digest;
};

struct retention_job {
    struct worker *worker;
    struct periodic job;
    struct background_job search;
    struct periodic_proposal propose;
    struct retention_plan plan;
    struct chosen *chosen; /* The tags that the plan's rule removes. */
    size_t n_chosen, next, capacity;
    bool is_found, is_cut; /* Results of the last search. is_cut: the same rule removes more. */
    uint64_t by_ms;
    struct { /* An expired tag whose image is being searched for a label. */
        struct label_search search;
        struct table_key repository, tag;
        struct digest digest;
    } unknown;
    uint64_t began_ms, next_ms; /* Times of this pass and the next. */
    uint64_t rules_seen;        /* catalog_last_change() of the rules. */
    uint64_t removed, removed_of_part;
    uint64_t pass; /* Its number. */
    bool is_passing;
    atomic_bool is_over; /* Ends a search when the job closes. */
    uv_mutex_t lock;     /* Guards the fields below. */
    uint64_t asked;
    struct retention_job_status status;
};

static void turn(struct retention_job *retention);

static void tick(struct periodic *job)
{
    turn(container_of(job, struct retention_job, job));
}

/* --- passes ----------------------------------------------------------------------------------- */

static void pass_end(struct retention_job *retention, bool is_whole)
{
    uint64_t now = clock_monotonic_ms(), rest_ms = (now - retention->began_ms) * REST_FACTOR;

    rest_ms = rest_ms < REST_MIN_MS ? REST_MIN_MS : rest_ms > REST_MAX_MS ? REST_MAX_MS : rest_ms;
    retention->next_ms = now + rest_ms;
    retention->is_passing = false;
    retention->n_chosen = retention->next = 0;
    retention->is_cut = false;
    retention_plan_release(&retention->plan);
    uv_mutex_lock(&retention->lock);
    if (is_whole) {
        retention->status.done = retention->pass;
    } else {
        retention->pass = retention->status.done; /* The client that requested it still waits. */
    }
    uv_mutex_unlock(&retention->lock);
    if (retention->removed > 0) {
        LOG_INFO("retention removed %" PRIu64 " tags", retention->removed);
        retention->removed = 0;
    }
}

/* True if a client waits for a pass that is not over. */
static bool has_request(struct retention_job *retention)
{
    bool is_open;

    uv_mutex_lock(&retention->lock);
    is_open = retention->asked > retention->status.done;
    uv_mutex_unlock(&retention->lock);
    return is_open;
}

static bool pass_is_due(struct retention_job *retention)
{
    uint64_t change = catalog_last_change(retention->worker->catalog, TABLE_RETENTION_RULES);
    uint64_t now = clock_monotonic_ms();
    bool is_asked;

    if (change != retention->rules_seen) {
        retention->rules_seen = change;
        retention->next_ms = now + CHANGED_MS;
    }
    uv_mutex_lock(&retention->lock);
    is_asked = retention->asked > retention->pass;
    uv_mutex_unlock(&retention->lock);
    return is_asked || now >= retention->next_ms;
}

static void pass_begin(struct retention_job *retention)
{
    retention->began_ms = clock_monotonic_ms();
    retention->is_passing = true;
    uv_mutex_lock(&retention->lock);
    retention->pass = retention->asked;
    uv_mutex_unlock(&retention->lock);
}

/* --- searching -------------------------------------------------------------------------------- */

static bool choose(void *data, struct bytes tag, const struct digest *digest)
{
    struct retention_job *retention = data;
    struct chosen *chosen;

    if (retention->n_chosen == CHOSEN_MAX) {
        retention->is_cut = true;
        return false;
    }
    retention->chosen = array_grow(retention->chosen, retention->n_chosen, &retention->capacity,
                                   sizeof *retention->chosen);
    chosen = &retention->chosen[retention->n_chosen++];
    CHECK(tag.size <= sizeof chosen->name);
    memcpy(chosen->name, tag.data, tag.size);
    chosen->size = (uint8_t)tag.size;
    chosen->digest = *digest;
    return true;
}

static void search_run(struct background_job *search)
{
    struct retention_job *retention = container_of(search, struct retention_job, search);
    struct catalog_txn txn;

    catalog_read(retention->worker->catalog, &txn);
    retention->is_found = retention_plan_next(&txn, retention->by_ms, BYTES_NONE, &retention->plan,
                                              choose, retention);
    catalog_read_end(&txn);
}

static void search_done(struct background_job *search)
{
    struct retention_job *retention = container_of(search, struct retention_job, search);

    periodic_end(&retention->job);
    if (!retention->is_found) {
        /* A close ends the search early, and it then finds nothing either. */
        pass_end(retention, !periodic_is_closing(&retention->job));
    }
    turn(retention);
}

static void search_start(struct retention_job *retention)
{
    if (retention->is_cut && retention->removed_of_part > 0) {
        retention_plan_resume(&retention->plan);
    }
    retention->n_chosen = retention->next = 0;
    retention->is_cut = false;
    retention->removed_of_part = 0;
    retention->by_ms = deletion_time_ms(retention->worker);
    retention->plan.is_automatic = !has_request(retention);
    periodic_begin(&retention->job);
    retention->search =
        (struct background_job){.client = BACKGROUND_NODE, .run = search_run, .done = search_done};
    CHECK(background_start(&retention->worker->mailbox, &retention->search));
}

/* --- proposing -------------------------------------------------------------------------------- */

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct retention_job *retention = container_of(propose, struct retention_job, propose);
    uint64_t removed = 0;

    if (error == OK && result->error == OK && retention_result_read(result->body, &removed) == OK) {
        retention->removed += removed;
        retention->removed_of_part += removed;
        uv_mutex_lock(&retention->lock);
        retention->status.removed += removed;
        uv_mutex_unlock(&retention->lock);
    } else if (retention->is_passing) {
        pass_end(retention, false);
    }
    periodic_after(&retention->job, removed > 0 ? 0 : TICK_MS);
}

/* Copies everything that the batch borrows. */
static void write_command(struct retention_job *retention, const struct retention_batch *batch)
{
    char actor[sizeof "retention/" + RETENTION_RULE_NAME_MAX];

    snprintf(actor, sizeof actor, "retention%s" BYTES_FMT, batch->rule.size > 0 ? "/" : "",
             BYTES_ARG(batch->rule));
    command_retention_batch(periodic_command(&retention->propose), &retention->propose.id,
                            bytes_of_string(actor), batch);
}

static void propose(struct retention_job *retention)
{
    periodic_propose(&retention->job, &retention->propose, "remove tags", proposed_cb);
}

/* Propose the next few tags that the last search found. */
static void propose_chosen(struct retention_job *retention)
{
    struct retention_tag tags[RETENTION_BATCH_MAX];
    struct retention_batch batch = {.by_ms = retention->by_ms, .tags = tags};
    const struct bytes repository =
        bytes_of(retention->plan.repository, retention->plan.repository_size);
    bool has_large = false;
    struct catalog_txn txn;

    catalog_read(retention->worker->catalog, &txn);
    while (batch.n_tags < RETENTION_BATCH_MAX && !has_large &&
           retention->next + batch.n_tags < retention->n_chosen) {
        const struct chosen *chosen = &retention->chosen[retention->next + batch.n_tags];

        tags[batch.n_tags++] =
            (struct retention_tag){bytes_of(chosen->name, chosen->size), chosen->digest};
        has_large = image_is_large(&txn, repository, &chosen->digest);
    }
    catalog_read_end(&txn);
    retention_plan_prove(&retention->plan, &batch);
    retention->next += batch.n_tags;
    write_command(retention, &batch);
    propose(retention);
}

static void label_searched_cb(struct label_search *search)
{
    struct retention_job *retention = container_of(search, struct retention_job, unknown.search);
    const struct retention_tag tag = {table_key_view(&retention->unknown.tag),
                                      retention->unknown.digest};

    if (periodic_end(&retention->job)) {
        write_command(retention, &(struct retention_batch){
                                     .repository = table_key_view(&retention->unknown.repository),
                                     .rule = BYTES_LITERAL(""),
                                     .by_ms = deletion_time_ms(retention->worker),
                                     .tags = &tag,
                                     .n_tags = 1,
                                     .has_no_label = search->has_no_label});
        propose(retention);
    }
}

/* Fill the batch with expired tags of one repository; they are borrowed from the transaction. True:
 * it has just one, whose expiry is of unknown origin. */
static bool find_ended(struct catalog_txn *txn, struct retention_batch *batch,
                       struct retention_tag tags[RETENTION_BATCH_MAX])
{
    struct tag_record record;
    struct tag_expiry end;

    TAG_EXPIRY_FOR_EACH (end, txn, NULL) {
        enum expiry_origin origin = catalog_level(txn) < LEVEL_12
                                        ? EXPIRY_STATED
                                        : catalog_tag_expiry_origin(txn, end.repository, end.tag);

        if (end.until_ms + (origin == EXPIRY_STATED ? 0 : PULL_DELAY_MS) > batch->by_ms ||
            batch->n_tags == RETENTION_BATCH_MAX ||
            (batch->n_tags > 0 &&
             (origin == EXPIRY_UNKNOWN || !bytes_equal(end.repository, batch->repository)))) {
            break;
        }
        if (catalog_tag(txn, end.repository, end.tag, &record) == OK) {
            batch->repository = end.repository;
            tags[batch->n_tags++] = (struct retention_tag){end.tag, record.digest};
            if (origin == EXPIRY_UNKNOWN || image_is_large(txn, end.repository, &record.digest)) {
                return origin == EXPIRY_UNKNOWN;
            }
        }
    }
    return false;
}

/* Returns true if it has begun to remove expired tags. */
static bool propose_ended(struct retention_job *retention)
{
    struct retention_tag tags[RETENTION_BATCH_MAX];
    struct retention_batch batch = {
        .rule = BYTES_LITERAL(""), .by_ms = deletion_time_ms(retention->worker), .tags = tags};
    struct catalog_txn txn;
    bool is_unknown;

    catalog_read(retention->worker->catalog, &txn);
    is_unknown = find_ended(&txn, &batch, tags);
    if (is_unknown) {
        retention->unknown.repository = key_of_name(batch.repository);
        retention->unknown.tag = key_of_name(tags[0].name);
        retention->unknown.digest = tags[0].digest;
    } else if (batch.n_tags > 0) {
        write_command(retention, &batch);
    }
    catalog_read_end(&txn);
    if (is_unknown) {
        periodic_begin(&retention->job);
        label_search_start(retention->worker, &retention->unknown.search,
                           table_key_view(&retention->unknown.repository),
                           &retention->unknown.digest, label_searched_cb);
    } else if (batch.n_tags > 0) {
        propose(retention);
    }
    return batch.n_tags > 0;
}

/* --- turns ------------------------------------------------------------------------------------ */

static bool may_remove(struct retention_job *retention)
{
    return periodic_leads(&retention->job) && deletion_time_ms(retention->worker) != 0 &&
           (deletion_time_waits_until(retention->worker) == 0 || has_request(retention));
}

static void turn(struct retention_job *retention)
{
    PRE(!periodic_is_busy(&retention->job)); /* No tick is planned while work is in flight. */
    if (periodic_is_closing(&retention->job)) {
        return;
    }
    if (!may_remove(retention)) {
        if (retention->is_passing) {
            pass_end(retention, false);
        }
        retention->next_ms = 0; /* Look soon after becoming the leader. */
        periodic_after(&retention->job, TICK_MS);
    } else if (propose_ended(retention)) {
        return;
    } else if (retention->next < retention->n_chosen) {
        uint64_t passed_ms = clock_monotonic_ms() - retention->began_ms;

        if (passed_ms < PULL_DELAY_MS) {
            periodic_after(&retention->job, PULL_DELAY_MS - passed_ms);
        } else {
            propose_chosen(retention);
        }
    } else if (retention->is_passing) {
        search_start(retention);
    } else if (pass_is_due(retention)) {
        pass_begin(retention);
        search_start(retention);
    } else {
        periodic_after(&retention->job, TICK_MS);
    }
}

/* --- calls from any thread -------------------------------------------------------------------- */

uint64_t retention_job_start(struct retention_job *retention)
{
    uint64_t pass;

    uv_mutex_lock(&retention->lock);
    pass = ++retention->asked;
    uv_mutex_unlock(&retention->lock);
    return pass;
}

void retention_job_status(struct retention_job *retention, struct retention_job_status *out)
{
    uv_mutex_lock(&retention->lock);
    *out = retention->status;
    uv_mutex_unlock(&retention->lock);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct retention_job *retention = container_of(job, struct retention_job, job);

    retention_plan_release(&retention->plan);
    free(retention->chosen);
    uv_mutex_destroy(&retention->lock);
    free(retention);
}

struct retention_job *retention_job_open(struct worker *worker)
{
    struct retention_job *retention = memory_zero(sizeof *retention);

    PRE(worker->number == 0);
    retention->worker = worker;
    retention->plan.is_over = &retention->is_over;
    CHECK(uv_mutex_init(&retention->lock) == 0);
    periodic_open(&retention->job, JOB_RETENTION, worker, tick, release);
    periodic_after(&retention->job, TICK_MS);
    return retention;
}

void retention_job_close(struct retention_job *retention, void (*closed_cb)(void *data), void *data)
{
    atomic_store(&retention->is_over, true);
    periodic_close(&retention->job, closed_cb, data);
}
