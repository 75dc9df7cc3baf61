#include "base/background.h"

#include "base/assert.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

/* A busy core gives such a thread a quarter of its time. With an even lower priority, the web UI
 * and the command line would stop responding while the node is busy. */
#define NICENESS 5

static struct {
    pthread_mutex_t lock;
    pthread_cond_t has_changed;
    struct list waiting;
    const struct background_job *running[BACKGROUND_THREADS]; /* NULL for an idle thread. */
    size_t n_threads; /* Threads start when they are first needed, and do not end. */
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER,
           .has_changed = PTHREAD_COND_INITIALIZER,
           .waiting = {&queue.waiting, &queue.waiting}};

static size_t count_running(uint64_t client)
{
    size_t n = 0;

    for (size_t i = 0; i < queue.n_threads; i++) {
        n += queue.running[i] != NULL && queue.running[i]->client == client;
    }
    return n;
}

/* Returns the job that should start next, or NULL if none may start. */
static struct background_job *next_job(void)
{
    struct background_job *second_choice = NULL;

    LIST_FOR_EACH (link, &queue.waiting) {
        struct background_job *job = container_of(link, struct background_job, link);
        size_t n = count_running(job->client);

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

static void done_task(struct task *task)
{
    struct background_job *job = container_of(task, struct background_job, task);

    log_origin_set(&job->request);
    job->done(job);
    log_origin_set(&log_origin_none);
}

static void *thread_main(void *data)
{
    const struct background_job **running = data;
    id_t self = (id_t)gettid();

    /* On Linux, each thread has its own priority. If this fails, the limits still apply. */
    (void)setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + NICENESS);
    CHECK(pthread_mutex_lock(&queue.lock) == 0);
    for (;;) {
        struct background_job *job = next_job();

        if (job == NULL) {
            CHECK(pthread_cond_wait(&queue.has_changed, &queue.lock) == 0);
            continue;
        }
        list_remove(&job->link);
        *running = job;
        CHECK(pthread_mutex_unlock(&queue.lock) == 0);
        log_origin_set(&job->request);
        job->run(job);
        log_origin_set(&log_origin_none);
        CHECK(pthread_mutex_lock(&queue.lock) == 0);
        *running = NULL;
        mailbox_post(job->home, &job->task);
    }
    return NULL;
}

static bool has_room(uint64_t client)
{
    size_t n_all = 0, n_own = count_running(client);

    for (size_t i = 0; i < queue.n_threads; i++) {
        n_all += queue.running[i] != NULL;
    }
    LIST_FOR_EACH (link, &queue.waiting) {
        n_all++;
        n_own += container_of(link, struct background_job, link)->client == client;
    }
    return n_all < BACKGROUND_JOBS &&
           n_own <
               (client == BACKGROUND_VISITORS ? BACKGROUND_VISITOR_JOBS : BACKGROUND_CLIENT_JOBS);
}

bool background_start(struct mailbox *home, struct background_job *job)
{
    bool is_taken;

    PRE(job->run != NULL && job->done != NULL);
    job->home = home;
    job->task.run = done_task;
    job->request = log_origin();
    list_init(&job->link);
    CHECK(pthread_mutex_lock(&queue.lock) == 0);
    is_taken = job->client == BACKGROUND_NODE || has_room(job->client);
    if (is_taken) {
        list_append(&queue.waiting, &job->link);
        CHECK(pthread_cond_signal(&queue.has_changed) == 0);
    }
    for (; queue.n_threads < BACKGROUND_THREADS; queue.n_threads++) {
        pthread_t thread;

        CHECK(pthread_create(&thread, NULL, thread_main, &queue.running[queue.n_threads]) == 0);
        CHECK(pthread_detach(thread) == 0);
    }
    CHECK(pthread_mutex_unlock(&queue.lock) == 0);
    return is_taken;
}

void background_cancel(struct background_job *job)
{
    CHECK(pthread_mutex_lock(&queue.lock) == 0);
    if (!list_is_empty(&job->link)) {
        list_remove(&job->link);
        mailbox_post(job->home, &job->task);
    }
    CHECK(pthread_mutex_unlock(&queue.lock) == 0);
}
