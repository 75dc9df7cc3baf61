#include "node/api/cluster/job_view.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "node/api/cluster/cluster.h"
#include "node/core/control/control.h"
#include "node/core/jobs.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"
#include "raft/consensus.h"

#include <inttypes.h>

constexpr size_t REPORT_MAX = 1024 * 1024; /* Leaves room for the jobs of later versions. */

static bool is_troubled(const struct job_health *health)
{
    return health->state == JOB_FAILING || health->state == JOB_STUCK;
}

bool jobs_have_trouble(const struct consensus_status *log)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct job_health health;

    for (enum job_id job = 0; job < JOBS_N; job++) {
        job_health(job, log->role == ROLE_LEADER, now_ms, &health);
        if (is_troubled(&health)) {
            return true;
        }
    }
    return false;
}

/* Reads the health of all jobs, with its times converted to times of day. */
static void read_jobs(struct worker *worker, struct job_health jobs[JOBS_N])
{
    uint64_t now_ms = clock_monotonic_ms(), offset_ms = agreed_time_ms(worker) - now_ms;
    struct consensus_status log;

    control_status(worker->control, &log);
    for (enum job_id job = 0; job < JOBS_N; job++) {
        struct job_health *health = &jobs[job];

        job_health(job, log.role == ROLE_LEADER, now_ms, health);
        health->since_ms += health->since_ms != 0 ? offset_ms : 0;
        health->success_ms += health->success_ms != 0 ? offset_ms : 0;
        health->error_ms += health->error_ms != 0 ? offset_ms : 0;
    }
}

/* --- metrics ---------------------------------------------------------------------------------- */

/* The label is not called "job", because Prometheus sets that one itself. */
static void print_sample(struct buffer *out, const char *metric, enum job_id job, uint64_t value)
{
    buffer_print(out, "%s{name=\"%s\"} %" PRIu64 "\n", metric, job_kinds[job].name, value);
}

#define FAILING      "caisson_job_failing"
#define ERRORS       "caisson_job_errors_total"
#define LAST_SUCCESS "caisson_job_last_success_timestamp_seconds"

void job_metrics(struct worker *worker, struct buffer *out)
{
    struct job_health jobs[JOBS_N];

    read_jobs(worker, jobs);
    metric_heading(out, FAILING, "gauge", "1 if the background job fails repeatedly or is stuck.");
    for (enum job_id job = 0; job < JOBS_N; job++) {
        print_sample(out, FAILING, job, is_troubled(&jobs[job]));
    }
    metric_heading(out, ERRORS, "counter", "Failed steps of the background job.");
    for (enum job_id job = 0; job < JOBS_N; job++) {
        print_sample(out, ERRORS, job, jobs[job].n_errors);
    }
    metric_heading(out, LAST_SUCCESS, "gauge",
                   "When the background job last succeeded or had nothing to do; 0 if never.");
    for (enum job_id job = 0; job < JOBS_N; job++) {
        print_sample(out, LAST_SUCCESS, job, jobs[job].success_ms / 1000);
    }
}

/* --- routes ----------------------------------------------------------------------------------- */

static json_t *own_report(struct worker *worker)
{
    static const char *const states[] = {[JOB_OK] = "ok",
                                         [JOB_STANDBY] = "not_leader",
                                         [JOB_FAILING] = "failing",
                                         [JOB_STUCK] = "stuck"};
    struct job_health jobs[JOBS_N];
    json_t *list = json_array();

    read_jobs(worker, jobs);
    for (enum job_id job = 0; job < JOBS_N; job++) {
        const struct job_health *health = &jobs[job];

        json_array_append_new(
            list, json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:s}", "name", job_kinds[job].name,
                            "state", states[health->state], "since", json_of_time(health->since_ms),
                            "last_success", json_of_time(health->success_ms), "last_error_time",
                            json_of_time(health->error_ms), "last_error",
                            json_of_text_or_null(bytes_of_string(health->error.text)), "effect",
                            job_kinds[job].effect));
    }
    return json_pack("{s:s, s:o}", "name", worker->self->name, "jobs", list);
}

static void get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, own_report(exchange_worker(exchange)));
}

static void member_answered(struct exchange *exchange, const struct member_answer *theirs)
{
    if (theirs->json != NULL) {
        json_array_append(exchange_data(exchange), theirs->json);
    }
}

static void answer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, json_pack("{s:O}", "nodes", exchange_data(exchange)));
}

static void reports_free(void *data)
{
    json_decref(data);
}

static void get_jobs(struct exchange *exchange)
{
    exchange_set_data(exchange, json_pack("[o]", own_report(exchange_worker(exchange))),
                      reports_free);
    ask_members(exchange, &(struct ask_members){.target = "/internal/v1/jobs",
                                                .answer_max = REPORT_MAX,
                                                .skips_silent = true,
                                                .answered = member_answered,
                                                .done = answer});
}

/* Errors may name files and repositories, so everybody else only learns which node has one. */
const struct route routes_jobs[] = {
    ROUTE(HTTP_GET_, "/api/v1/cluster/jobs", ACCESS_ADMIN, get_jobs),
    {},
};

const struct route routes_jobs_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/jobs", ACCESS_PEER, get_for_peer),
    {},
};
