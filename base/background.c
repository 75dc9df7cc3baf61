#include "base/background.h"

#include "base/assert.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

/* A busy core gives such a thread a quarter of its time. With an even lower priority, the web UI
 * and the command line would stop responding while the node is busy. */
#define NICENESS 5

struct queue {
    struct list waiting;
    const struct background_job *running[BACKGROUND_THREADS]; /* NULL for a free place. */
};

static _Thread_local const struct background_job *own_job; /* The job that this thread runs. */

/* The lock protects all other variables of this file. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_job = PTHREAD_COND_INITIALIZER;
static struct queue jobs = {.waiting = {&jobs.waiting, &jobs.waiting}};
static struct queue claims = {.waiting = {&claims.waiting, &claims.waiting}};
static size_t n_threads; /* Threads start when they are first needed, and do not end. */

/* --- the order -------------------------------------------------------------------------------- */

static size_t count_running(const struct queue *queue, uint64_t client)
{
    size_t n = 0;

    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        n += queue->running[i] != NULL && queue->running[i]->client == client;
    }
    return n;
}

static bool is_key_taken(const struct queue *queue, uint64_t key)
{
    for (size_t i = 0; key != 0 && i < BACKGROUND_THREADS; i++) {
        if (queue->running[i] != NULL && queue->running[i]->key == key) {
            return true;
        }
    }
    return false;
}

/* Returns the job that should start next among those of at most size_max bytes, or NULL. */
static struct background_job *next_job(struct queue *queue, size_t size_max)
{
    struct background_job *second_choice = NULL;

    LIST_FOR_EACH (link, &queue->waiting) {
        struct background_job *job = container_of(link, struct background_job, link);
        size_t n = count_running(queue, job->client);

        if (job->size > size_max || is_key_taken(queue, job->key)) {
            continue;
        }
        if (n == 0) {
            return job;
        }
        if (second_choice == NULL &&
            n < (job->client == BACKGROUND_VISITORS ? BACKGROUND_VISITOR_THREADS
                                                    : BACKGROUND_CLIENT_THREADS)) {
            second_choice = job;
        }
    }
    return second_choice;
}

/* Moves the client's jobs to the end. Otherwise a newcomer would wait for all jobs of the clients
 * that came before it. */
static void end_turn(struct queue *queue, uint64_t client)
{
    struct list own;

    list_init(&own);
    LIST_FOR_EACH (link, &queue->waiting) {
        if (container_of(link, struct background_job, link)->client == client) {
            list_remove(link);
            list_append(&own, link);
        }
    }
    LIST_FOR_EACH (link, &own) {
        list_remove(link);
        list_append(&queue->waiting, link);
    }
}

static bool has_room(struct queue *queue, uint64_t client)
{
    size_t n_all = 0, n_own = count_running(queue, client);

    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        n_all += queue->running[i] != NULL;
    }
    LIST_FOR_EACH (link, &queue->waiting) {
        n_all++;
        n_own += container_of(link, struct background_job, link)->client == client;
    }
    return n_all < BACKGROUND_JOBS &&
           n_own <
               (client == BACKGROUND_VISITORS ? BACKGROUND_VISITOR_JOBS : BACKGROUND_CLIENT_JOBS);
}

static void done_task(struct task *task)
{
    struct background_job *job = container_of(task, struct background_job, task);

    log_origin_set(&job->request);
    job->done(job);
    log_origin_set(&log_origin_none);
}

static bool enter(struct queue *queue, struct mailbox *home, struct background_job *job)
{
    job->home = home;
    job->task.run = done_task;
    job->request = log_origin();
    atomic_store(&job->is_canceled, false);
    list_init(&job->link);
    if (!job->is_required && job->client != BACKGROUND_NODE && !has_room(queue, job->client)) {
        return false;
    }
    list_append(&queue->waiting, &job->link);
    return true;
}

/* --- jobs ------------------------------------------------------------------------------------- */

static void *thread_main(void *data)
{
    const struct background_job **running = data;
    id_t self = (id_t)gettid();

    /* On Linux, each thread has its own priority. If this fails, the limits still apply. */
    (void)setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + NICENESS);
    (void)pthread_setname_np(pthread_self(), "background");
    CHECK(pthread_mutex_lock(&lock) == 0);
    for (;;) {
        struct background_job *job = next_job(&jobs, SIZE_MAX);

        if (job == NULL) {
            CHECK(pthread_cond_wait(&has_job, &lock) == 0);
            continue;
        }
        list_remove(&job->link);
        *running = job;
        CHECK(pthread_mutex_unlock(&lock) == 0);
        log_origin_set(&job->request);
        own_job = job;
        job->run(job);
        own_job = NULL;
        log_origin_set(&log_origin_none);
        CHECK(pthread_mutex_lock(&lock) == 0);
        *running = NULL;
        end_turn(&jobs, job->client);
        mailbox_post(job->home, &job->task);
    }
    return NULL;
}

bool background_start(struct mailbox *home, struct background_job *job)
{
    bool is_taken;

    PRE(job->run != NULL && job->done != NULL);
    job->size = 0;
    job->key = 0;
    CHECK(pthread_mutex_lock(&lock) == 0);
    is_taken = enter(&jobs, home, job);
    for (; n_threads < BACKGROUND_THREADS; n_threads++) {
        pthread_t thread;

        CHECK(pthread_create(&thread, NULL, thread_main, &jobs.running[n_threads]) == 0);
        CHECK(pthread_detach(thread) == 0);
    }
    CHECK(pthread_mutex_unlock(&lock) == 0);
    if (is_taken) {
        CHECK(pthread_cond_signal(&has_job) == 0);
    }
    return is_taken;
}

void background_cancel(struct background_job *job)
{
    atomic_store(&job->is_canceled, true);
    CHECK(pthread_mutex_lock(&lock) == 0);
    if (!list_is_empty(&job->link)) {
        list_remove(&job->link);
        mailbox_post(job->home, &job->task);
    }
    CHECK(pthread_mutex_unlock(&lock) == 0);
}

bool background_is_canceled(void)
{
    return own_job != NULL && atomic_load(&own_job->is_canceled);
}

bool background_is_this_thread(void)
{
    return own_job != NULL;
}

/* --- memory ----------------------------------------------------------------------------------- */

static bool fits(const struct background_job *claim)
{
    size_t used = 0;

    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        used += claims.running[i] != NULL ? claims.running[i]->size : 0;
    }
    return used == 0 || used + claim->size <= BACKGROUND_MEMORY;
}

static void grant_claims(void)
{
    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        struct background_job *claim = claims.running[i] == NULL ? next_job(&claims, SIZE_MAX)
                                                                 : NULL;

        /* Only small claims may pass one that does not fit, or it could wait for ever. */
        if (claim != NULL && !fits(claim)) {
            claim = next_job(&claims, 0);
        }
        if (claim != NULL) {
            list_remove(&claim->link);
            claims.running[i] = claim;
            mailbox_post(claim->home, &claim->task);
        }
    }
}

bool background_claim(struct mailbox *home, struct background_job *claim, size_t size, uint64_t key)
{
    bool is_taken;

    PRE(claim->done != NULL);
    claim->size = size > BACKGROUND_SMALL_CLAIM ? size : 0;
    claim->key = key;
    CHECK(pthread_mutex_lock(&lock) == 0);
    is_taken = enter(&claims, home, claim);
    grant_claims();
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return is_taken;
}

void background_release(struct background_job *claim)
{
    size_t i = 0;

    CHECK(pthread_mutex_lock(&lock) == 0);
    while (claims.running[i] != claim) {
        i++;
        PRE(i < BACKGROUND_THREADS);
    }
    claims.running[i] = NULL;
    end_turn(&claims, claim->client);
    grant_claims();
    CHECK(pthread_mutex_unlock(&lock) == 0);
}
