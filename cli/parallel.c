#include "cli/parallel.h"

#include "base/assert.h"

#include <stdint.h>
#include <uv.h>

constexpr int THREADS = 8;
constexpr size_t IDLE = SIZE_MAX;

struct worker {
    struct parallel *parallel;
    uv_thread_t thread;
    size_t item; /* The item of its running call, or IDLE. */
};

struct parallel {
    size_t n;
    enum error (*work)(void *data, size_t i, struct reason *why);
    void *data;
    uv_mutex_t lock; /* Guards all members below. */
    uv_cond_t returned;
    struct worker workers[THREADS];
    size_t next;
    size_t failed; /* The earliest item that failed, or n. */
    enum error error;
    struct reason why;
};

static thread_local struct worker *self;

static void thread_run(void *data)
{
    struct parallel *parallel = ((struct worker *)data)->parallel;

    self = data;
    uv_mutex_lock(&parallel->lock);
    while (parallel->error == OK && parallel->next < parallel->n) {
        struct reason why = {""};
        enum error error;

        self->item = parallel->next++;
        uv_mutex_unlock(&parallel->lock);
        error = parallel->work(parallel->data, self->item, &why);
        uv_mutex_lock(&parallel->lock);
        if (error != OK && self->item < parallel->failed) {
            parallel->failed = self->item;
            parallel->error = error;
            parallel->why = why;
        }
        self->item = IDLE;
        uv_cond_broadcast(&parallel->returned);
    }
    uv_mutex_unlock(&parallel->lock);
}

enum error parallel_await_turn(void)
{
    struct parallel *parallel = self != NULL ? self->parallel : NULL;
    enum error error;

    if (parallel == NULL) {
        return OK;
    }
    uv_mutex_lock(&parallel->lock);
    for (size_t i = 0; i < THREADS; i++) { /* Calls that start meanwhile have later items. */
        while (parallel->workers[i].item < self->item) {
            uv_cond_wait(&parallel->returned, &parallel->lock);
        }
    }
    error = parallel->failed < self->item ? ERROR_CANCELED : OK;
    uv_mutex_unlock(&parallel->lock);
    return error;
}

enum error parallel_run(size_t n, enum error (*work)(void *data, size_t i, struct reason *why),
                        void *data, struct reason *why)
{
    struct parallel parallel = {.n = n, .work = work, .data = data, .failed = n};
    struct worker *workers = parallel.workers;

    CHECK(uv_mutex_init(&parallel.lock) == 0 && uv_cond_init(&parallel.returned) == 0);
    uv_mutex_lock(&parallel.lock);
    for (size_t i = 0; i < THREADS; i++) {
        workers[i] = (struct worker){.parallel = &parallel, .item = IDLE};
        CHECK(uv_thread_create(&workers[i].thread, thread_run, &workers[i]) == 0);
    }
    uv_mutex_unlock(&parallel.lock);
    for (size_t i = 0; i < THREADS; i++) {
        uv_thread_join(&workers[i].thread);
    }
    uv_cond_destroy(&parallel.returned);
    uv_mutex_destroy(&parallel.lock);
    return parallel.error == OK ? OK : fail(why, parallel.error, "%s", parallel.why.text);
}
