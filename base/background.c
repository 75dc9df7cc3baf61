#include "base/background.h"

#include "base/assert.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

/* A busy core gives such a thread a quarter of its time. With an even lower priority, the web UI
 * and the command line would stop responding while the node is busy. */
constexpr int NICENESS = 5;

struct queue {
    struct list waiting;
    const struct background_job *running[BACKGROUND_THREADS]; /* NULL for a free place. */
};

/* A queue with its threads, which start when they are first needed, and do not end. */
struct lane {
    struct queue queue;
    pthread_cond_t has_job;
    bool has_threads;
    size_t n_placed; /* The threads that have taken their place in queue.running. */
};

static thread_local const struct background_job *own_job; /* The job that this thread runs. */

/* The lock protects all other variables of this file. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct lane reads = {.queue.waiting = {&reads.queue.waiting, &reads.queue.waiting},
                            .has_job = PTHREAD_COND_INITIALIZER};
static struct lane writes = {.queue.waiting = {&writes.queue.waiting, &writes.queue.waiting},
                             .has_job = PTHREAD_COND_INITIALIZER};
static struct queue claims = {.waiting = {&claims.waiting, &claims.waiting}};
static struct background_counts refusals;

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

static bool may_be_refused(const struct background_job *job)
{
    return !job->is_required && !job->is_for_write && job->client != BACKGROUND_NODE;
}

/* Returns the counter of the limit that n more jobs of the client would exceed, or NULL. If a
 * client has no job in the queue, its next one is accepted even when the total is reached, so that
 * others cannot lock it out. */
static uint64_t *exceeded_limit(struct queue *queue, uint64_t client, size_t n)
{
    size_t n_all = n, n_own = n;

    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        if (queue->running[i] != NULL && may_be_refused(queue->running[i])) {
            n_all++;
            n_own += queue->running[i]->client == client;
        }
    }
    LIST_FOR_EACH (link, &queue->waiting) {
        const struct background_job *job = container_of(link, struct background_job, link);

        if (may_be_refused(job)) {
            n_all++;
            n_own += job->client == client;
        }
    }
    if (client == BACKGROUND_VISITORS && n_own > BACKGROUND_VISITOR_JOBS) {
        return &refusals.refused_visitors;
    }
    if (n_own > BACKGROUND_CLIENT_JOBS) {
        return &refusals.refused_client;
    }
    return n_all > BACKGROUND_JOBS && n_own > 1 ? &refusals.refused_total : NULL;
}

/* The same for jobs and claims together. */
static uint64_t *any_exceeded_limit(uint64_t client, size_t n)
{
    uint64_t *counter = exceeded_limit(&reads.queue, client, n);

    return counter != NULL ? counter : exceeded_limit(&claims, client, n);
}

bool background_has_room(uint64_t client, size_t n)
{
    bool has_room;

    CHECK(pthread_mutex_lock(&lock) == 0);
    has_room = any_exceeded_limit(client, n) == NULL;
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return has_room;
}

void background_count_refusal(uint64_t client)
{
    uint64_t *counter;

    CHECK(pthread_mutex_lock(&lock) == 0);
    counter = any_exceeded_limit(client, 1);
    if (counter == NULL) { /* The room is for the client's earlier requests. */
        counter = client == BACKGROUND_VISITORS ? &refusals.refused_visitors
                                                : &refusals.refused_client;
    }
    ++*counter;
    CHECK(pthread_mutex_unlock(&lock) == 0);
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
    if (may_be_refused(job) && exceeded_limit(queue, job->client, 1) != NULL) {
        return false;
    }
    list_append(&queue->waiting, &job->link);
    return true;
}

/* --- jobs ------------------------------------------------------------------------------------- */

static void *thread_main(void *data)
{
    struct lane *lane = data;
    const struct background_job **running;
    id_t self = (id_t)gettid();

    /* On Linux, each thread has its own priority. If this fails, the limits still apply. */
    (void)setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + NICENESS);
    (void)pthread_setname_np(pthread_self(), "background");
    CHECK(pthread_mutex_lock(&lock) == 0);
    running = &lane->queue.running[lane->n_placed++];
    for (;;) {
        struct background_job *job = next_job(&lane->queue, SIZE_MAX);

        if (job == NULL) {
            CHECK(pthread_cond_wait(&lane->has_job, &lock) == 0);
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
        end_turn(&lane->queue, job->client);
        mailbox_post(job->home, &job->task);
    }
    return NULL;
}

bool background_start(struct mailbox *home, struct background_job *job)
{
    struct lane *lane = job->is_for_write ? &writes : &reads;
    bool is_taken;

    PRE(job->run != NULL && job->done != NULL);
    job->size = 0;
    job->key = 0;
    CHECK(pthread_mutex_lock(&lock) == 0);
    is_taken = enter(&lane->queue, home, job);
    for (size_t i = 0; !lane->has_threads && i < BACKGROUND_THREADS; i++) {
        pthread_t thread;

        CHECK(pthread_create(&thread, NULL, thread_main, lane) == 0);
        CHECK(pthread_detach(thread) == 0);
    }
    lane->has_threads = true;
    CHECK(pthread_mutex_unlock(&lock) == 0);
    if (is_taken) {
        CHECK(pthread_cond_signal(&lane->has_job) == 0);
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

bool background_drop(const struct background_job *job)
{
    if (!may_be_refused(job)) {
        return false;
    }
    CHECK(pthread_mutex_lock(&lock) == 0);
    refusals.dropped++;
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return true;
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

/* A document that exceeds the whole memory budget is still read, because refusing it would make a
 * valid SBOM unreadable. */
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

/* --- metrics ---------------------------------------------------------------------------------- */

static size_t count_waiting(struct queue *queue)
{
    size_t n = 0;

    LIST_FOR_EACH (link, &queue->waiting) {
        n++;
    }
    return n;
}

struct background_counts background_count(void)
{
    struct background_counts counts;

    CHECK(pthread_mutex_lock(&lock) == 0);
    counts = refusals;
    counts.waiting_reads = count_waiting(&reads.queue);
    counts.waiting_writes = count_waiting(&writes.queue);
    counts.waiting_claims = count_waiting(&claims);
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return counts;
}
