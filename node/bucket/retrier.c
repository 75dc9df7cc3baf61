#include "node/bucket/retrier.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/bucket/private.h"
#include "node/bucket/survey.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"

#include <stdlib.h>

constexpr unsigned ROUND_OBJECTS = 100;
constexpr unsigned ROUND_MIN_MS = 2000;
constexpr unsigned ROUND_MAX_MS = 60000;
constexpr unsigned WISH_EVERY_MS = 5000;
/* After reading bytes in vain, rest as long as they would take at this rate: about 1 MB/s. */
constexpr unsigned WASTED_BYTES_PER_MS = 1000;
constexpr unsigned IDLE_MAX_MS = 60000;
constexpr unsigned REST_MAX_MS = 3600000;

struct retrier {
    struct bucket *bucket;
    struct periodic job;   /* It only counts the survey: the bucket's job gives the ticks. */
    struct survey *survey; /* NULL: none is under way. */
    struct survey_result result;
    bool is_round;
    struct digest resume;                /* Where the next round begins. */
    uint64_t n_known;                    /* Objects to try, at the last look. */
    uint64_t pause_ms;                   /* Between rounds. */
    uint64_t round_ms, wish_ms, rest_ms; /* Nothing of that kind, or at all, begins before then. */
    struct periodic_proposal propose;
};

void retrier_wish(struct bucket *bucket, const struct digest *digest)
{
    uv_mutex_lock(&bucket->lock);
    bucket->wished = *digest;
    uv_mutex_unlock(&bucket->lock);
}

static void surveyed_cb(void *data, const struct reason *why)
{
    struct retrier *retrier = data;
    uint64_t now_ms = uv_now(&retrier->bucket->home->loop);
    uint64_t rest_ms = retrier->result.wasted_bytes / WASTED_BYTES_PER_MS;

    (void)why; /* The objects stay unreadable, and get their turn again. */
    retrier->survey = NULL;
    retrier->rest_ms = now_ms + (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
    if (retrier->is_round) {
        retrier->resume = retrier->result.resume;
        retrier->pause_ms = 2 * retrier->pause_ms < ROUND_MAX_MS ? 2 * retrier->pause_ms
                                                                 : ROUND_MAX_MS;
        retrier->round_ms = now_ms + bucket_time_ms(retrier->pause_ms);
    } else {
        retrier->wish_ms = now_ms + bucket_time_ms(WISH_EVERY_MS);
    }
    (void)periodic_end(&retrier->job);
}

static void start(struct retrier *retrier, const struct survey_options *options)
{
    struct bucket *bucket = retrier->bucket;

    retrier->is_round = options->only.algorithm == 0;
    periodic_begin(&retrier->job);
    retrier->survey = survey_start(bucket->home, &bucket->kept.record, options, &retrier->result,
                                   surveyed_cb, retrier);
}

static uint64_t count_to_try(struct bucket *bucket)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(bucket->home->catalog, &txn);
    n = catalog_count_unreadable(&txn).blobs;
    catalog_read_end(&txn);
    return n;
}

static bool is_round_due(struct retrier *retrier, uint64_t now_ms)
{
    uint64_t soon_ms = now_ms + bucket_time_ms(ROUND_MIN_MS);
    uint64_t n;

    n = bucket_is_on_duty(retrier->bucket, &retrier->job, BUCKET_SIGN_DOWN)
            ? count_to_try(retrier->bucket)
            : 0;
    if (n > retrier->n_known) {
        retrier->pause_ms = ROUND_MIN_MS;
        if (retrier->n_known == 0 || retrier->round_ms > soon_ms) {
            retrier->round_ms = soon_ms;
        }
    }
    retrier->n_known = n;
    return n > 0 && now_ms >= retrier->round_ms;
}

/* Pauses between rewrites are measured in the time of the newest command, which stands still in an
 * idle cluster. So while lost objects wait for new ones, the leader adds a command without names.
 */
static void move_time(struct retrier *retrier)
{
    struct worker *home = retrier->bucket->home;
    struct objects_count count = {};
    struct catalog_txn txn;

    if (!periodic_leads(&retrier->job) || retrier->propose.is_pending ||
        periodic_is_closing(&retrier->job)) {
        return;
    }
    catalog_read(home->catalog, &txn);
    if (catalog_writes_bucket(&txn) &&
        catalog_last_stamp(&txn) + bucket_time_ms(IDLE_MAX_MS) < log_time_now(home->log_time)) {
        catalog_count_objects(&txn, &count);
    }
    catalog_read_end(&txn);
    if (count.missing.blobs > 0 && count.waiting.blobs > 0) {
        command_bucket_abandon(periodic_command(&retrier->propose), &retrier->propose.id,
                               home->self->id, NULL, 0);
        periodic_propose(&retrier->job, &retrier->propose, "advance the time of the log", NULL);
    }
}

void retrier_tick(struct retrier *retrier)
{
    struct bucket *bucket = retrier->bucket;
    uint64_t now_ms = uv_now(&bucket->home->loop);
    struct survey_options options = {.retries = ROUND_OBJECTS};

    move_time(retrier);
    if (retrier->survey != NULL || now_ms < retrier->rest_ms ||
        bucket_check_up(bucket, NULL) != OK) {
        return;
    }
    if (is_round_due(retrier, now_ms)) {
        options.after = retrier->resume;
        start(retrier, &options);
    } else if (now_ms >= retrier->wish_ms) {
        uv_mutex_lock(&bucket->lock);
        options.only = bucket->wished;
        bucket->wished = (struct digest){};
        uv_mutex_unlock(&bucket->lock);
        if (options.only.algorithm != 0) {
            start(retrier, &options);
        }
    }
}

static void go_on(struct periodic *job)
{
    retrier_tick(container_of(job, struct retrier, job));
}

static void release(struct periodic *job)
{
    free(container_of(job, struct retrier, job));
}

struct retrier *retrier_open(struct bucket *bucket)
{
    struct retrier *retrier = memory_zero(sizeof *retrier);

    retrier->bucket = bucket;
    periodic_open(&retrier->job, JOB_BUCKET_RETRIES, bucket->home, go_on, release);
    return retrier;
}

void retrier_close(struct retrier *retrier, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&retrier->job, closed_cb, data);
    if (retrier->survey != NULL) {
        survey_stop(retrier->survey);
    }
}
