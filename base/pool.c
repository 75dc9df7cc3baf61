#include "base/pool.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/log.h"

static void run_cb(uv_work_t *handle)
{
    struct pool_work *work = container_of(handle, struct pool_work, work);

    log_origin_set(&work->request);
    work->run(work);
    log_origin_set(&log_origin_none);
}

static void done_cb(uv_work_t *handle, int status)
{
    struct pool_work *work = container_of(handle, struct pool_work, work);

    CHECK(status == 0); /* Nothing is ever canceled. */
    log_origin_set(&work->request);
    work->done(work);
    log_origin_set(&log_origin_none);
}

void pool_start(uv_loop_t *loop, struct pool_work *work, void (*run)(struct pool_work *work),
                void (*done)(struct pool_work *work))
{
    PRE(!background_is_this_thread());
    work->request = log_origin();
    work->run = run;
    work->done = done;
    CHECK(uv_queue_work(loop, &work->work, run_cb, done_cb) == 0);
}
