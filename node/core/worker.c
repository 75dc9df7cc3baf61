#include "node/core/worker.h"

#include "base/assert.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/turn.h"

#include <stdio.h>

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
    char name[24];

    (void)snprintf(name, sizeof name, "worker-%u", worker->number);
    turn_run_loop(&worker->loop, name);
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
