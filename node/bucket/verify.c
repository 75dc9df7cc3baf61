#include "node/bucket/verify.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/bucket/private.h"
#include "node/bucket/record_copy.h"
#include "node/bucket/trial.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"

#include <stdio.h>
#include <stdlib.h>

#define VERIFY_STEP "verify the bucket"

/* A take-over:
 *
 *   disown --> write owner.json --> wait --> survey --> bucket.put
 *
 * The former owner may have deleted objects, and a bucket without owner.json may be empty. So this
 * cluster must know what is missing before it lets a copy leave a disk: the record names it only at
 * the end, also if it did so before. A take-over that does not finish leaves a cluster that reads.
 *
 * A prune:
 *
 *   bucket.prune-began --> survey --> bucket.pruned
 *
 * Both are in the audit trail before they change the bucket. */

constexpr unsigned TAKE_OVER_MS = OWNER_TRUST_MS + 30000u;
constexpr unsigned RETRY_MS = 60000;
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t WEEK_MS = 7 * DAY_MS;

struct verifier {
    struct bucket *bucket;
    struct periodic job; /* Its tick ends the wait of a take-over. */
    uint64_t week;       /* The number of the week in which the last tick ran. */
    uint64_t settled;    /* bucket->moves when owner.json was last seen, or claimed. */
    bool is_running;
    struct survey *survey; /* NULL: none is under way. */
    struct survey_result result;
    struct periodic_proposal propose;
    struct reason why_pruned; /* Why the survey of a prune ended early; "": it did not. */
    /* See recheck(). */
    struct survey *recheck;
    struct survey_result rechecked;
    uint64_t recheck_ms; /* When the next is due. */
    /* Under the lock. The order does not change until its run is over. */
    uv_mutex_t lock;
    struct survey_options options;
    struct bucket_copy place;
    bool takes_over;
    char *actor;
    struct task wake;
    bool is_waking;
    struct verify_report report;
    uint64_t unknown;
};

/* --- for other threads ------------------------------------------------------------------------ */

enum error bucket_verify_start(struct bucket *bucket, const struct verify_order *order,
                               struct verify_report *out, struct reason *why)
{
    struct verifier *verifier = bucket->verifier;
    struct verify_report *report = &verifier->report;
    bool is_free, wakes;

    uv_mutex_lock(&verifier->lock);
    is_free = report->step == VERIFY_OVER;
    if (is_free) {
        verifier->options = order->options;
        bucket_copy_set(&verifier->place, order->place);
        verifier->takes_over = order->takes_over;
        free(verifier->actor);
        verifier->actor = order->actor.size > 0 ? bytes_to_string(order->actor) : NULL;
        *report = (struct verify_report){.step = VERIFY_CHECKING, .started_ms = clock_wall_ms()};
        random_hex(report->id, VERIFY_ID_SIZE / 2);
    }
    if (out != NULL) {
        *out = *report;
    }
    wakes = is_free && !verifier->is_waking;
    verifier->is_waking |= wakes;
    uv_mutex_unlock(&verifier->lock);
    if (wakes) {
        mailbox_post(&bucket->home->mailbox, &verifier->wake);
    }
    return is_free ? OK
                   : fail(why, ERROR_BUSY,
                          "a verification, prune or takeover of the bucket is in progress: try "
                          "again when it has finished");
}

bool bucket_verify_report(struct bucket *bucket, struct verify_report *out)
{
    uv_mutex_lock(&bucket->verifier->lock);
    *out = bucket->verifier->report;
    uv_mutex_unlock(&bucket->verifier->lock);
    return out->started_ms != 0;
}

uint64_t bucket_unknown_objects(struct bucket *bucket)
{
    uint64_t unknown;

    uv_mutex_lock(&bucket->verifier->lock);
    unknown = bucket->verifier->unknown;
    uv_mutex_unlock(&bucket->verifier->lock);
    return unknown;
}

/* --- a run ------------------------------------------------------------------------------------ */

static void publish(struct verifier *verifier, enum verify_step step)
{
    uv_mutex_lock(&verifier->lock);
    verifier->report.step = step;
    verifier->report.result = verifier->result;
    uv_mutex_unlock(&verifier->lock);
}

/* why NULL: it is complete. */
static void finish(struct verifier *verifier, const char *why)
{
    const struct blobs_count *counts = verifier->result.counts;

    if (why != NULL) {
        LOG_WARN("the verification of the bucket did not finish: %s", why);
    }
    /* A user who ordered it sees a failure, and may have named another bucket. */
    if (verifier->actor == NULL || (why == NULL && !verifier->options.is_of_copy)) {
        periodic_record(&verifier->job, VERIFY_STEP, why);
    }
    uv_mutex_lock(&verifier->lock);
    snprintf(verifier->report.why.text, sizeof verifier->report.why.text, "%s",
             why != NULL ? why : "");
    verifier->report.finished_ms = clock_wall_ms();
    if (why == NULL && !verifier->options.is_of_copy) {
        verifier->unknown = counts[SURVEY_UNKNOWN].blobs + counts[SURVEY_OTHER_CLUSTER].blobs +
                            counts[SURVEY_FOREIGN].blobs;
    }
    uv_mutex_unlock(&verifier->lock);
    verifier->is_running = false;
    publish(verifier, VERIFY_OVER);
}

static void owned_cb(struct periodic_proposal *request, enum error error,
                     const struct command_result *result)
{
    struct verifier *verifier = container_of(request, struct verifier, propose);

    finish(verifier, error != OK           ? error_text(error)
                     : result->error != OK ? result->why.text
                                           : NULL);
}

static void own(struct verifier *verifier)
{
    struct bucket *bucket = verifier->bucket;
    const struct bucket_record *current = bucket_current(bucket);

    if (current == NULL || !bucket_is_same_place(current, &verifier->place.record)) {
        finish(verifier, "the cluster no longer uses this bucket");
        return;
    }
    if (bucket->watch.owner != BUCKET_OWNER_SELF) {
        finish(verifier, bucket->watch.why.text);
        return;
    }
    command_bucket_put(periodic_command(&verifier->propose), &verifier->propose.id,
                       bytes_of_string(verifier->actor), current, true);
    periodic_propose(&verifier->job, &verifier->propose, "record the take-over", owned_cb);
}

static void seized_cb(void *data, const struct trial_outcome *outcome)
{
    struct verifier *verifier = data;

    (void)periodic_end(&verifier->job);
    if (outcome->error != OK) {
        finish(verifier, outcome->why.text);
        return;
    }
    LOG_WARN("%s is taking over the bucket: " OWNER_FILE " now specifies this cluster",
             verifier->actor);
    owner_soon(verifier->bucket, 0);
    publish(verifier, VERIFY_WAITING);
    periodic_after(&verifier->job, bucket_time_ms(TAKE_OVER_MS));
}

static void seize(struct verifier *verifier)
{
    periodic_begin(&verifier->job);
    trial_start(verifier->bucket->home, &verifier->place.record, TRIAL_SEIZE, seized_cb, verifier);
}

static void survey_now(struct periodic *job);

/* The first command of a take-over or a prune. */
static void began_cb(struct periodic_proposal *request, enum error error,
                     const struct command_result *result)
{
    struct verifier *verifier = container_of(request, struct verifier, propose);

    if (periodic_is_closing(&verifier->job)) {
        finish(verifier, "the node is stopping");
    } else if (error != OK || result->error != OK) {
        finish(verifier, error != OK ? error_text(error) : result->why.text);
    } else if (verifier->takes_over) {
        seize(verifier);
    } else {
        survey_now(&verifier->job);
    }
}

static void disown(struct verifier *verifier)
{
    command_bucket_disown(periodic_command(&verifier->propose), &verifier->propose.id,
                          bytes_of_string(verifier->actor));
    periodic_propose(&verifier->job, &verifier->propose, "begin the take-over", began_cb);
}

static void pruned_cb(struct periodic_proposal *request, enum error error,
                      const struct command_result *result)
{
    struct verifier *verifier = container_of(request, struct verifier, propose);
    struct reason *why = &verifier->why_pruned;

    if (why->text[0] == '\0' && (error != OK || result->error != OK)) {
        reason_set(why, "cannot record what was deleted: %s",
                   error != OK ? error_text(error) : result->why.text);
    }
    finish(verifier, why->text[0] != '\0' ? why->text : NULL);
}

/* deleted NULL: the prune begins. */
static void record_prune(struct verifier *verifier, const struct blobs_count *deleted)
{
    command_bucket_prune(periodic_command(&verifier->propose), &verifier->propose.id,
                         bytes_of_string(verifier->actor), verifier->options.prunes_other_clusters,
                         deleted);
    periodic_propose(&verifier->job, &verifier->propose, "record the pruning",
                     deleted != NULL ? pruned_cb : began_cb);
}

static void surveyed_cb(void *data, const struct reason *why)
{
    struct verifier *verifier = data;

    verifier->survey = NULL;
    if (!periodic_end(&verifier->job)) {
        finish(verifier, "the node is stopping");
    } else if (verifier->options.prunes) {
        verifier->why_pruned = why != NULL ? *why : (struct reason){""};
        record_prune(verifier, &verifier->result.counts[SURVEY_DELETED]);
    } else if (why != NULL || !verifier->takes_over) {
        finish(verifier, why != NULL ? why->text : NULL);
    } else {
        own(verifier);
    }
}

static void survey_now(struct periodic *job)
{
    struct verifier *verifier = container_of(job, struct verifier, job);

    periodic_begin(job);
    verifier->survey = survey_start(verifier->bucket->home, &verifier->place.record,
                                    &verifier->options, &verifier->result, surveyed_cb, verifier);
    publish(verifier, VERIFY_CHECKING);
}

static void begin_if_ordered(struct verifier *verifier)
{
    bool is_ordered;

    uv_mutex_lock(&verifier->lock);
    is_ordered = verifier->report.step != VERIFY_OVER;
    uv_mutex_unlock(&verifier->lock);
    if (!is_ordered || verifier->is_running || periodic_is_closing(&verifier->job)) {
        return;
    }
    verifier->is_running = true;
    memset(&verifier->result, 0, sizeof verifier->result);
    if (verifier->takes_over) {
        disown(verifier);
    } else if (verifier->options.prunes) {
        record_prune(verifier, NULL);
    } else {
        survey_now(&verifier->job);
    }
}

static void wake_run(struct task *task)
{
    struct verifier *verifier = container_of(task, struct verifier, wake);

    uv_mutex_lock(&verifier->lock);
    verifier->is_waking = false;
    uv_mutex_unlock(&verifier->lock);
    begin_if_ordered(verifier);
}

/* --- without being asked ---------------------------------------------------------------------- */

static bool is_on_duty(struct verifier *verifier)
{
    return bucket_is_on_duty(verifier->bucket, &verifier->job, BUCKET_SIGN_DOWN);
}

/* By the calendar, so that restarts and elections do not put it off. */
static void verify_weekly(struct verifier *verifier, const struct bucket_record *record)
{
    uint64_t week = clock_wall_ms() / WEEK_MS;
    struct consensus_status status;

    control_status(verifier->bucket->home->control, &status);
    if (!status.has_quorum) { /* The next leader begins it. */
        return;
    }
    if (week != verifier->week && is_on_duty(verifier)) {
        (void)!bucket_verify_start(verifier->bucket, &(struct verify_order){.place = record}, NULL,
                                   NULL);
    }
    verifier->week = week;
}

static void rechecked_cb(void *data, const struct reason *why)
{
    struct verifier *verifier = data;

    verifier->recheck = NULL;
    verifier->recheck_ms = uv_now(&verifier->bucket->home->loop) +
                           bucket_time_ms(why != NULL ? RETRY_MS : DAY_MS);
    (void)periodic_end(&verifier->job);
    periodic_record(&verifier->job, VERIFY_STEP, why != NULL ? why->text : NULL);
}

/* The bucket's owner deletes objects that a restored or recovered cluster still counts on. So that
 * one looks at once, and then daily. It only reads; and it is no run, so that it keeps nobody from
 * taking over. */
static void recheck(struct verifier *verifier, const struct bucket_record *record)
{
    struct worker *home = verifier->bucket->home;

    if (verifier->recheck == NULL && uv_now(&home->loop) >= verifier->recheck_ms &&
        !bytes_equal_string(record->owner, home->self->cluster) && !verifier->is_running &&
        is_on_duty(verifier)) {
        periodic_begin(&verifier->job);
        verifier->recheck = survey_start(home, record, &(struct survey_options){},
                                         &verifier->rechecked, rechecked_cb, verifier);
    }
}

static void claimed_cb(void *data, const struct trial_outcome *outcome)
{
    struct verifier *verifier = data;

    if (outcome->error != OK) {
        LOG_WARN("%s; when that is fixed, run `caisson bucket take-over`", outcome->why.text);
    }
    if (periodic_end(&verifier->job)) {
        owner_soon(verifier->bucket, 0);
    }
}

/* `caisson apply` sends no request, so a bucket from a file has no owner.json at first. */
static void claim_if_new(struct verifier *verifier, const struct bucket_record *record)
{
    struct bucket *bucket = verifier->bucket;
    struct objects_count count;
    struct catalog_txn txn;
    bool writes;

    if (bucket->watch.owner == BUCKET_OWNER_UNKNOWN || verifier->settled == bucket->moves) {
        return;
    }
    if (bucket->watch.owner != BUCKET_OWNER_MISSING) {
        verifier->settled = bucket->moves;
        return;
    }
    if (record->is_read_only || !is_on_duty(verifier)) {
        return;
    }
    verifier->settled = bucket->moves;
    catalog_read(bucket->home->catalog, &txn);
    writes = catalog_writes_bucket(&txn);
    catalog_count_objects(&txn, &count);
    catalog_read_end(&txn);
    if (writes && count.stored.blobs + count.dead.blobs == 0) {
        periodic_begin(&verifier->job);
        trial_start(bucket->home, record, TRIAL_CLAIM, claimed_cb, verifier);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

void verifier_tick(struct verifier *verifier)
{
    const struct bucket_record *record = bucket_current(verifier->bucket);

    if (record != NULL) {
        claim_if_new(verifier, record);
        verify_weekly(verifier, record);
        recheck(verifier, record);
    }
    if (verifier->survey != NULL) {
        publish(verifier, VERIFY_CHECKING);
    }
}

struct verifier *verifier_open(struct bucket *bucket)
{
    struct verifier *verifier = memory_zero(sizeof *verifier);

    verifier->bucket = bucket;
    verifier->week = clock_wall_ms() / WEEK_MS;
    verifier->report.step = VERIFY_OVER;
    verifier->propose.may_be_refused = true; /* The user who asked sees the refusal. */
    verifier->wake.run = wake_run;
    CHECK(uv_mutex_init(&verifier->lock) == 0);
    periodic_open(&verifier->job, JOB_BUCKET_VERIFICATION, bucket->home, survey_now, NULL);
    return verifier;
}

void verifier_close(struct verifier *verifier, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&verifier->job, closed_cb, data);
    if (verifier->survey != NULL) {
        survey_stop(verifier->survey);
    }
    if (verifier->recheck != NULL) {
        survey_stop(verifier->recheck);
    }
}

void verifier_release(struct verifier *verifier)
{
    uv_mutex_destroy(&verifier->lock);
    free(verifier->actor);
    free(verifier);
}
