#include "node/api/lists/stage_state_metrics.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/name.h"
#include "node/api/cluster/cluster.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_iterator.h"
#include "node/api/lists/stage_state.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned STEPS_MS = 100; /* After this time, a background job begins no further step. */
/* Time alone changes the result, as when an exception expires. */
constexpr unsigned REPEAT_MS = 60 * 1000;
/* After a change, the next survey waits for this multiple of the time that the last one took. */
constexpr unsigned REST_FACTOR = 100;
constexpr unsigned STALE_MS = 5 * 60 * 1000;   /* An older result is not reported. */
constexpr unsigned WANTED_MS = 60 * 60 * 1000; /* Surveys continue for this long after a scrape. */

struct row {
    char pipeline[PIPELINE_NAME_MAX + 1], stage[PIPELINE_NAME_MAX + 1]; /* They need no escapes. */
    struct stage_totals totals;
};

struct result {
    struct row *rows;
    size_t n;
    uint64_t started_ms; /* On the monotonic clock. */
};

struct stage_survey {
    struct periodic job;
    struct worker *worker;
    _Atomic uint64_t wanted_until_ms;
    uv_mutex_t lock; /* For last, which only the first worker changes. */
    struct result last;
    uint64_t index;                 /* The log's, when the last survey began. */
    uint64_t rested_ms, repeats_ms; /* When the next one may begin, and when it must. */
    /* The running survey. */
    struct control_read read;
    struct result next;
    struct stage_iterator iterator;
    struct background_job steps;
    enum iterator_progress progress; /* The result of the last step. */
};

/* --- the survey ------------------------------------------------------------------------------- */

static bool has_pipelines(struct worker *worker)
{
    struct policy_record policy;
    struct catalog_txn txn;
    bool has_one = false;

    catalog_read(worker->catalog, &txn);
    POLICY_FOR_EACH (policy, &txn) {
        has_one = true;
        break;
    }
    catalog_read_end(&txn);
    return has_one;
}

/* Takes ownership of the result. */
static void publish(struct stage_survey *survey, struct result result)
{
    uv_mutex_lock(&survey->lock);
    free(survey->last.rows);
    survey->last = result;
    uv_mutex_unlock(&survey->lock);
}

static void finish(struct stage_survey *survey, bool is_whole)
{
    uint64_t now_ms = clock_monotonic_ms();

    survey->rested_ms = now_ms + REST_FACTOR * (now_ms - survey->next.started_ms);
    survey->repeats_ms = is_whole ? now_ms + REPEAT_MS : now_ms;
    if (is_whole) {
        publish(survey, survey->next);
    } else {
        free(survey->next.rows);
    }
    survey->next = (struct result){};
    stage_iterator_reset(&survey->iterator);
    (void)periodic_end(&survey->job);
}

static void add_row(struct stage_iterator *iterator, const struct stage_step *step)
{
    struct result *result = &container_of(iterator, struct stage_survey, iterator)->next;
    struct row *row;

    result->rows = memory_resize_array(result->rows, result->n + 1, sizeof *result->rows);
    row = &result->rows[result->n++];
    snprintf(row->pipeline, sizeof row->pipeline, "%s", step->pipeline->name);
    snprintf(row->stage, sizeof row->stage, "%s", step->stage->name);
    row->totals = iterator->walk.totals;
}

/* Judging a large report would hold up the loop. */
static void take_steps(struct background_job *job)
{
    struct stage_survey *survey = container_of(job, struct stage_survey, steps);
    uint64_t end_ms = clock_monotonic_ms() + STEPS_MS;

    do {
        struct pipeline *pipeline;
        struct catalog_txn txn;

        catalog_read(survey->worker->catalog, &txn);
        survey->progress = stage_iterator_step(&survey->iterator, survey->worker, &txn, &pipeline);
        pipeline_release(pipeline);
        catalog_read_end(&txn);
    } while (survey->progress == ITERATOR_PAUSED &&
             !scan_reader_lacks(survey->iterator.walk.reader) && clock_monotonic_ms() < end_ms);
}

static void start_steps(void *data);

static void stepped_cb(struct background_job *job)
{
    struct stage_survey *survey = container_of(job, struct stage_survey, steps);

    if (survey->progress == ITERATOR_PAUSED && !periodic_is_closing(&survey->job)) {
        scan_reader_load(survey->iterator.walk.reader, start_steps, survey);
    } else {
        finish(survey, survey->progress == ITERATOR_DONE);
    }
}

static void start_steps(void *data)
{
    struct stage_survey *survey = data;
    bool is_taken;

    survey->steps = (struct background_job){
        .client = BACKGROUND_NODE, .is_required = true, .run = take_steps, .done = stepped_cb};
    is_taken = background_start(&survey->worker->mailbox, &survey->steps);
    CHECK(is_taken);
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct stage_survey *survey = read->data;

    if (error != OK) {
        finish(survey, false);
        return;
    }
    survey->index = catalog_applied_index(survey->worker->catalog);
    start_steps(survey);
}

static void tick(struct periodic *job)
{
    struct stage_survey *survey = container_of(job, struct stage_survey, job);
    struct worker *worker = survey->worker;
    uint64_t now_ms = clock_monotonic_ms();

    if (periodic_is_busy(job) || now_ms >= atomic_load(&survey->wanted_until_ms)) {
        return;
    }
    if (!has_pipelines(worker) || !periodic_leads(&survey->job)) {
        publish(survey, (struct result){});
        survey->repeats_ms = 0;
        return;
    }
    if (now_ms < survey->repeats_ms &&
        (now_ms < survey->rested_ms || survey->index == catalog_applied_index(worker->catalog))) {
        return;
    }
    survey->next.started_ms = now_ms;
    survey->iterator.walk.reader = scan_reader_open(worker);
    periodic_begin(job);
    control_read(worker, &survey->read, caught_up_cb);
}

struct stage_survey *stage_survey_open(struct worker *first)
{
    struct stage_survey *survey = memory_zero(sizeof *survey);

    survey->worker = first;
    survey->read.data = survey;
    survey->iterator.finished = add_row;
    CHECK(uv_mutex_init(&survey->lock) == 0);
    periodic_open(&survey->job, JOB_STAGE_METRICS, first, tick, NULL);
    periodic_every(&survey->job, TICK_MS);
    return survey;
}

void stage_survey_close(struct stage_survey *survey, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&survey->job, closed_cb, data);
}

void stage_survey_release(struct stage_survey *survey)
{
    if (survey != NULL) {
        uv_mutex_destroy(&survey->lock);
        free(survey->last.rows);
        free(survey);
    }
}

/* --- the metrics ------------------------------------------------------------------------------ */

enum figure { IMAGES, FAILING, WARNED, UNKNOWN, VULNERABLE, FIGURES };

static const struct {
    const char *name, *help;
} metrics[FIGURES] = {
    [IMAGES] = {"caisson_stage_images", "Current images of a stage."},
    [FAILING] = {"caisson_stage_failing_images",
                 "Current images that would not pass the stage's evidence gates today."},
    [WARNED] = {"caisson_stage_warned_images",
                "Current images that an evidence gate in warning mode would refuse today."},
    [UNKNOWN] = {"caisson_stage_unknown_images",
                 "Current images whose vulnerabilities or gate results are not fully known."},
    [VULNERABLE] = {"caisson_stage_vulnerable_images",
                    "Current images with at least one vulnerability of this severity."},
};

static void print_row(struct buffer *out, enum figure figure, const struct row *row)
{
    const uint64_t values[] = {[IMAGES] = row->totals.images,
                               [FAILING] = row->totals.failing,
                               [WARNED] = row->totals.warned,
                               [UNKNOWN] = row->totals.unknown};

    if (figure != VULNERABLE) {
        buffer_print(out, "%s{pipeline=\"%s\",stage=\"%s\"} %" PRIu64 "\n", metrics[figure].name,
                     row->pipeline, row->stage, values[figure]);
        return;
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        buffer_print(out, "%s{pipeline=\"%s\",stage=\"%s\",severity=\"%s\"} %" PRIu64 "\n",
                     metrics[figure].name, row->pipeline, row->stage, severity_names[i],
                     row->totals.with[i]);
    }
}

void stage_metrics(struct worker *worker, struct buffer *out)
{
    struct stage_survey *survey = worker->upkeep->survey;
    bool is_leader = periodic_leads(&survey->job), has_result;
    uint64_t age_ms;

    atomic_store(&survey->wanted_until_ms, clock_monotonic_ms() + WANTED_MS);
    uv_mutex_lock(&survey->lock);
    has_result = is_leader && survey->last.n > 0;
    age_ms = clock_monotonic_ms() - survey->last.started_ms;
    for (enum figure figure = IMAGES; figure < FIGURES; figure++) {
        metric_heading(out, metrics[figure].name, "gauge", metrics[figure].help);
        for (size_t i = 0; has_result && age_ms <= STALE_MS && i < survey->last.n; i++) {
            print_row(out, figure, &survey->last.rows[i]);
        }
    }
    uv_mutex_unlock(&survey->lock);
    metric_heading(out, "caisson_stage_counts_age_seconds", "gauge",
                   "Time since the last complete count of the stages' images began.");
    if (has_result) {
        buffer_print(out, "caisson_stage_counts_age_seconds %" PRIu64 "\n", age_ms / 1000);
    }
}
