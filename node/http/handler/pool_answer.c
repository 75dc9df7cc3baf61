#include "node/http/handler/pool_answer.h"

#include "base/assert.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

static void afterwards_work(uv_work_t *work)
{
    struct pool_answer *job = container_of(work, struct pool_answer, work);

    job->afterwards(job);
}

static void afterwards_cb(uv_work_t *work, int result)
{
    CHECK(result == 0);
    exchange_release(container_of(work, struct pool_answer, work)->exchange);
}

static void run_work(uv_work_t *work)
{
    struct pool_answer *job = container_of(work, struct pool_answer, work);

    job->error = job->run(job);
}

void pool_answer_send(struct exchange *exchange, struct pool_answer *job, enum error error)
{
    if (error == OK) {
        exchange_answer_json(exchange, 200, job->answer);
    } else if (error == ERROR_CONFLICT) {
        exchange_fail_as(exchange, 409, "CONFLICT", NULL, "%s", job->why.text);
    } else {
        exchange_fail(exchange, error, &job->why);
    }
}

static void run_cb(uv_work_t *work, int result)
{
    struct pool_answer *job = container_of(work, struct pool_answer, work);

    CHECK(result == 0);
    pool_answer_send(job->exchange, job, job->error);
    if (job->afterwards != NULL) {
        CHECK(uv_queue_work(work->loop, work, afterwards_work, afterwards_cb) == 0);
    } else {
        exchange_release(job->exchange);
    }
}

void pool_answer_start(struct exchange *exchange, struct pool_answer *job)
{
    job->exchange = exchange;
    exchange_hold(exchange);
    CHECK(uv_queue_work(&exchange_worker(exchange)->loop, &job->work, run_work, run_cb) == 0);
}
