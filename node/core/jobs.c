#include "node/core/jobs.h"

#include "base/assert.h"
#include "base/log.h"

#include <pthread.h>
#include <string.h>

constexpr uint64_t SHORT_MS = 10 * 60 * 1000;
constexpr uint64_t HOUR_MS = 60 * 60 * 1000;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;
constexpr uint64_t WEEK_MS = 7 * DAY_MS;
constexpr uint64_t LOG_EVERY_MS = SHORT_MS;

enum { LEADER_ONLY = 1, AWAITED = 2, ALWAYS = 4 };

const struct job_kind job_kinds[JOBS_N] = {
#define JOB(id, name, flags, retry_ms, work_ms, effect)                                            \
    {name,                                                                                         \
     ((flags) & LEADER_ONLY) != 0,                                                                 \
     ((flags) & AWAITED) != 0,                                                                     \
     ((flags) & ALWAYS) != 0,                                                                      \
     retry_ms,                                                                                     \
     work_ms,                                                                                      \
     effect},
#include "node/core/jobs.def"
#undef JOB
};

static struct record {
    struct job_health health;
    const char *failed_step; /* NULL if it has succeeded since. */
    uint64_t first_error_ms; /* When the current series of failures began. */
    bool is_repeated;        /* That series has more than one failure. */
    uint64_t waiting_ms, quiet_until_ms;
} records[JOBS_N];

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static struct record *record_lock(enum job_id job)
{
    PRE(job < JOBS_N);
    pthread_mutex_lock(&lock);
    return &records[job];
}

static bool has_open_failure(enum job_id job, uint64_t now_ms)
{
    return records[job].failed_step != NULL &&
           now_ms <= records[job].health.error_ms + job_kinds[job].retry_ms;
}

void job_record(enum job_id job, const char *step, const char *why, uint64_t now_ms)
{
    struct record *record = record_lock(job);
    bool is_open = has_open_failure(job, now_ms), is_logged = false;

    if (why != NULL) {
        record->is_repeated = is_open;
        record->first_error_ms = is_open ? record->first_error_ms : now_ms;
        record->failed_step = step;
        record->health.error_ms = now_ms;
        record->health.n_errors++;
        reason_set(&record->health.error, "could not %s: %s", step, why);
        is_logged = now_ms >= record->quiet_until_ms;
        record->quiet_until_ms = is_logged ? now_ms + LOG_EVERY_MS : record->quiet_until_ms;
    } else if (!is_open || strcmp(step, record->failed_step) == 0) {
        record->failed_step = NULL;
        record->health.success_ms = now_ms;
    }
    pthread_mutex_unlock(&lock);
    if (is_logged) {
        LOG_WARN("the background job %s could not %s: %s", job_kinds[job].name, step, why);
    }
}

void job_record_idle(enum job_id job, uint64_t now_ms)
{
    job_record(job, "", NULL, now_ms);
}

void job_record_standby(enum job_id job)
{
    record_lock(job)->failed_step = NULL;
    pthread_mutex_unlock(&lock);
}

void job_record_wait(enum job_id job, uint64_t since_ms)
{
    record_lock(job)->waiting_ms = since_ms;
    pthread_mutex_unlock(&lock);
}

void job_health(enum job_id job, bool is_leader, uint64_t now_ms, struct job_health *out)
{
    const struct record *record = record_lock(job);

    *out = record->health;
    if (record->waiting_ms != 0 && now_ms > record->waiting_ms + job_kinds[job].work_ms) {
        out->state = JOB_STUCK;
        out->since_ms = record->waiting_ms;
    } else if (job_kinds[job].leader_only && !is_leader) {
        out->state = JOB_STANDBY;
    } else if (has_open_failure(job, now_ms) && record->is_repeated) {
        out->state = JOB_FAILING;
        out->since_ms = record->first_error_ms;
    }
    pthread_mutex_unlock(&lock);
}
