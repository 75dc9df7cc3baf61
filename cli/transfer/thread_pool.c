#include "cli/transfer/thread_pool.h"

#include "base/assert.h"
#include "base/memory.h"

#include <stdlib.h>
#include <uv.h>

constexpr unsigned THREADS_MAX = 64;

struct thread_pool {
    uv_mutex_t lock; /* Guards all members below, and the groups. */
    uv_cond_t change;
    struct list jobs[THREAD_POOL_KINDS];
    size_t n_running;
};

struct thread_pool *thread_pool_new(void)
{
    struct thread_pool *pool = memory_zero(sizeof *pool);
    int rv = uv_mutex_init(&pool->lock);

    CHECK(rv == 0);
    rv = uv_cond_init(&pool->change);
    CHECK(rv == 0);
    for (size_t i = 0; i < THREAD_POOL_KINDS; i++) {
        list_init(&pool->jobs[i]);
    }
    return pool;
}

void thread_pool_free(struct thread_pool *pool)
{
    PRE(pool->n_running == 0);
    uv_cond_destroy(&pool->change);
    uv_mutex_destroy(&pool->lock);
    free(pool);
}

void thread_pool_add(struct thread_pool *pool, enum thread_pool_kind kind,
                     struct thread_pool_job *job, struct thread_pool_group *group)
{
    PRE(group == NULL || kind == THREAD_POOL_BLOB); /* Those who wait run only these. */
    uv_mutex_lock(&pool->lock);
    job->group = group;
    if (group != NULL) {
        group->pending++;
    }
    list_append(&pool->jobs[kind], &job->link);
    uv_cond_broadcast(&pool->change);
    uv_mutex_unlock(&pool->lock);
}

/* Take the next job of the kinds up to `last`; NULL: none. Requires the lock. */
static struct thread_pool_job *take(struct thread_pool *pool, enum thread_pool_kind last)
{
    for (size_t i = 0; i <= (size_t)last; i++) {
        if (!list_is_empty(&pool->jobs[i])) {
            struct list *item = pool->jobs[i].next;

            list_remove(item);
            return container_of(item, struct thread_pool_job, link);
        }
    }
    return NULL;
}

/* Run a job. Requires the lock, and releases it meanwhile. */
static void run(struct thread_pool *pool, struct thread_pool_job *job)
{
    struct thread_pool_group *group = job->group;

    pool->n_running++;
    uv_mutex_unlock(&pool->lock);
    job->run(job);
    uv_mutex_lock(&pool->lock);
    pool->n_running--;
    if (group != NULL) {
        group->pending--;
    }
    uv_cond_broadcast(&pool->change);
}

void thread_pool_wait(struct thread_pool *pool, struct thread_pool_group *group)
{
    uv_mutex_lock(&pool->lock);
    while (group->pending > 0) {
        struct thread_pool_job *job = take(pool, THREAD_POOL_BLOB);

        if (job != NULL) {
            run(pool, job);
        } else {
            uv_cond_wait(&pool->change, &pool->lock);
        }
    }
    uv_mutex_unlock(&pool->lock);
}

static void thread_run(void *data)
{
    struct thread_pool *pool = data;
    bool is_over = false;

    uv_mutex_lock(&pool->lock);
    while (!is_over) {
        struct thread_pool_job *job = take(pool, THREAD_POOL_REPOSITORY);

        if (job != NULL) {
            run(pool, job);
        } else if (pool->n_running > 0) { /* The running jobs may add some. */
            uv_cond_wait(&pool->change, &pool->lock);
        } else {
            is_over = true;
        }
    }
    uv_mutex_unlock(&pool->lock);
}

void thread_pool_run(struct thread_pool *pool, size_t n)
{
    uv_thread_t threads[THREADS_MAX];

    PRE(n > 0 && n <= THREADS_MAX);
    for (size_t i = 0; i < n; i++) {
        int rv = uv_thread_create(&threads[i], thread_run, pool);

        CHECK(rv == 0);
    }
    for (size_t i = 0; i < n; i++) {
        uv_thread_join(&threads[i]);
    }
}
