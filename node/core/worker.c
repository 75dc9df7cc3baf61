#include "node/core/worker.h"

#include "base/assert.h"
#include "base/list.h"
#include "base/mailbox.h"

void worker_init(struct worker *worker, unsigned number)
{
    worker->number = number;
    CHECK(uv_loop_init(&worker->loop) == 0);
    mailbox_init(&worker->mailbox, &worker->loop);
    list_init(&worker->line);
    for (size_t i = 0; i < SENDING_CLASSES; i++) {
        list_init(&worker->sending[i].waiting);
        list_init(&worker->sending[i].line);
    }
}

static void worker_run(void *data)
{
    struct worker *worker = data;

    CHECK(uv_run(&worker->loop, UV_RUN_DEFAULT) == 0);
}

void worker_start(struct worker *worker)
{
    CHECK(uv_thread_create(&worker->thread, worker_run, worker) == 0);
}

void worker_join(struct worker *worker)
{
    CHECK(uv_thread_join(&worker->thread) == 0);
    CHECK(uv_loop_close(&worker->loop) == 0);
}
