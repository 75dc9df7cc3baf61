#include "node/api/promotion/observer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/long_poll.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/lifecycle/dependencies.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/record/size.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/shared_view.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TICK_MS = 50; /* How often the list of changes is read. */
constexpr int SPACING_MS =
    200; /* Constant changes wake the observers of a promotion no more often. */
/* Some results change with time alone, such as the start of a freeze or the end of a login. */
constexpr int PERIOD_MS = 10000;

/* An observation, and what only this file needs of it. */
struct shared {
    unsigned references; /* Under the lock of its struct observed. */
    uint64_t began_ns;   /* Monotonic; before its view of the catalog was opened. */
    uint64_t cursor;     /* Its view has all changes before this one. */
    uint64_t next_ms;    /* Agreed time at which a gate passes, or UINT64_MAX. */
    struct dependencies dependencies;
    struct observation observation;
};

/* A promotion that has observers on this worker. Background threads use only id, lock and last. */
struct observed {
    char id[PROMOTION_ID_SIZE + 1];
    uv_mutex_t lock;
    struct shared *last; /* Dropped when no observer is awake, because it can be large. */
    struct list link;
    size_t n_observers, n_sleeping;
    struct list sleeping;
    uint64_t record_key;
    struct dependencies dependencies; /* From the newest evaluation that somebody sleeps on. */
    uint64_t dependencies_ns;
    uint64_t next_ms;    /* Agreed time at which a gate passes. */
    uint64_t due_ms;     /* Monotonic time of the next evaluation without any cause. */
    uint64_t changed_ns; /* Evaluations that began before this time may be outdated. */
    uint64_t woken_ms;
};

/* It exists while the worker has any observer. */
struct observatory {
    struct worker *worker;
    struct list observed;
    uv_timer_t timer; /* Runs while an observer sleeps. */
    uint64_t cursor;
    struct change_set changes;
};

static thread_local struct observatory *observatory;

/* --- evaluations ------------------------------------------------------------------------------ */

static struct shared *shared_of(const struct observation *observation)
{
    return container_of((struct observation *)observation, struct shared, observation);
}

static void shared_release(struct observed *observed, struct shared *shared)
{
    bool is_last;

    if (shared == NULL) {
        return;
    }
    uv_mutex_lock(&observed->lock);
    is_last = --shared->references == 0;
    uv_mutex_unlock(&observed->lock);
    if (is_last) {
        dependencies_release(&shared->dependencies);
        promotion_destroy(&shared->observation.promotion);
        free(shared);
    }
}

/* shared may be NULL. */
static void replace_last(struct observed *observed, struct shared *shared)
{
    struct shared *before;

    uv_mutex_lock(&observed->lock);
    before = observed->last;
    observed->last = shared;
    uv_mutex_unlock(&observed->lock);
    shared_release(observed, before);
}

/* Returns a new reference, or NULL if no evaluation has begun since that time. */
static struct shared *find_since(struct observed *observed, uint64_t since_ns)
{
    struct shared *found = NULL;

    uv_mutex_lock(&observed->lock);
    if (observed->last != NULL && observed->last->began_ns >= since_ns) {
        found = observed->last;
        found->references++;
    }
    uv_mutex_unlock(&observed->lock);
    return found;
}

static void find_wanted(struct catalog_txn *txn, uint64_t now_ms, struct observation *out)
{
    struct evidence_wanted wanted;

    out->wants_evidence = out->wants_excerpts = false;
    if (out->promotion.state != PROMOTION_OPEN) {
        return;
    }
    evidence_wanted_find(txn, &out->promotion, &out->evaluation, now_ms, &wanted);
    out->wants_evidence = wanted.n > 0;
    evidence_wanted_release(&wanted);
    if (out->wants_evidence) {
        evidence_wanted_find_excerpts(txn, &out->promotion, &out->evaluation, now_ms, &wanted);
        out->wants_excerpts = wanted.n > 0;
        evidence_wanted_release(&wanted);
    }
}

/* Evaluates the promotion, and offers the result to the other observers. Returns a reference, or
 * NULL if there is no such promotion. */
static struct shared *evaluate(struct observed *observed, struct worker *worker,
                               struct catalog_txn *txn, uint64_t began_ns, uint64_t cursor)
{
    struct shared *shared = memory_alloc(sizeof *shared);
    struct observation *out = &shared->observation;
    uint64_t now_ms = agreed_time_ms(worker);

    if (promotion_load(txn, bytes_of_string(observed->id), &out->promotion) != OK) {
        free(shared);
        return NULL;
    }
    evaluate_stored(txn, &out->promotion, now_ms, &out->evaluation);
    find_wanted(txn, now_ms, out);
    out->is_left_to_leader = evaluation_is_due(&out->evaluation) &&
                             promotion_is_large(txn, &out->promotion);
    LOG_DEBUG("promotion %s: evaluated for requests", observed->id);
    shared->references = 2;
    shared->began_ns = began_ns;
    shared->cursor = cursor;
    shared->next_ms = dependencies_next_ms(&out->evaluation, now_ms);
    shared->dependencies = (struct dependencies){};
    dependencies_find(&out->promotion, &out->evaluation, &shared->dependencies);
    replace_last(observed, shared);
    return shared;
}

/* --- looking ---------------------------------------------------------------------------------- */

static void look_run(void *data)
{
    struct observer *observer = data;
    struct worker *worker = exchange_worker(observer->exchange);
    struct shared *shared = find_since(observer->observed, observer->asked_ns);
    uint64_t began_ns = clock_monotonic_ns(), cursor = 0;
    struct catalog_txn txn;

    (void)catalog_changes(worker->catalog, &cursor, NULL, NULL); /* It only moves to the end. */
    shared_view_begin(worker->catalog);
    catalog_read(worker->catalog, &txn);
    if (shared == NULL) {
        shared = evaluate(observer->observed, worker, &txn, began_ns, cursor);
    }
    observer->seen = shared != NULL ? &shared->observation : NULL;
    observer->look(observer, &txn);
    catalog_read_end(&txn);
    shared_view_end();
}

static void look_done(void *data)
{
    struct observer *observer = data;

    observer->looked(observer);
}

static void forget_seen(struct observer *observer)
{
    if (observer->seen != NULL) {
        shared_release(observer->observed, shared_of(observer->seen));
        observer->seen = NULL;
    }
}

static void look_start(struct observer *observer, uint64_t asked_ns)
{
    observer->asked_ns = asked_ns;
    observer->is_over = long_poll_is_over(observer->exchange);
    exchange_await_background(observer->exchange, observer->is_for_write, look_run, look_done,
                              observer);
}

/* --- sleeping --------------------------------------------------------------------------------- */

static void stop_sleeping(struct observer *observer)
{
    list_remove(&observer->link);
    observer->observed->n_sleeping--;
}

static bool has_changed(const struct observed *observed, uint64_t now_ms)
{
    const struct change_set *changes = &observatory->changes;

    return changes->has_all || change_set_has_record(changes, observed->record_key) ||
           change_set_concerns(changes, &observed->dependencies) || now_ms >= observed->due_ms ||
           agreed_time_ms(observatory->worker) >= observed->next_ms;
}

static void wake(struct observed *observed, uint64_t now_ns)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool may_wake = now_ms >= observed->woken_ms + SPACING_MS;

    if (has_changed(observed, now_ms)) {
        observed->changed_ns = now_ns;
        observed->next_ms = observed->due_ms = UINT64_MAX;
    }
    LIST_FOR_EACH (link, &observed->sleeping) {
        struct observer *observer = container_of(link, struct observer, link);
        bool is_woken = may_wake && observer->seen_ns < observed->changed_ns;

        if (is_woken) {
            observed->woken_ms = now_ms;
        }
        if (is_woken || now_ms >= observer->until_ms || long_poll_is_over(observer->exchange)) {
            stop_sleeping(observer);
            look_start(observer, now_ns);
        }
    }
}

static void tick_cb(uv_timer_t *timer)
{
    bool has_sleepers = false;
    uint64_t now_ns;

    change_set_read(&observatory->changes, observatory->worker->catalog, &observatory->cursor);
    now_ns = clock_monotonic_ns();
    LIST_FOR_EACH (link, &observatory->observed) {
        struct observed *observed = container_of(link, struct observed, link);

        if (observed->n_sleeping > 0) {
            wake(observed, now_ns);
        }
        has_sleepers = has_sleepers || observed->n_sleeping > 0;
    }
    if (!has_sleepers) {
        CHECK(uv_timer_stop(timer) == 0);
    }
}

static void keep_dependencies(struct observed *observed, const struct shared *shared)
{
    const struct dependencies *from = &shared->dependencies;
    size_t size = from->n_topics * sizeof *from->topics;
    uint64_t *topics = memory_resize(observed->dependencies.topics, size);

    observed->dependencies = *from;
    observed->dependencies.topics = memcpy(topics, from->topics, size);
    observed->dependencies_ns = shared->began_ns;
}

/* No change of the catalog tells that the promotion which goes first is blocked, or that something
 * stops a fetch (node/api/promotion/layers.h). */
static uint64_t period_ms(const struct evaluation *evaluation)
{
    return evaluation->gives_way || evaluation->is_fetching ? WATCH_TRY_AGAIN_MS : PERIOD_MS;
}

void observer_sleep(struct observer *observer, uint64_t until_ms)
{
    struct observed *observed = observer->observed;
    const struct shared *shared = shared_of(observer->seen);
    uint64_t due_ms = clock_monotonic_ms() + period_ms(&observer->seen->evaluation);
    bool is_ticking = uv_is_active((uv_handle_t *)&observatory->timer) != 0;

    if (shared->began_ns > observed->dependencies_ns) {
        keep_dependencies(observed, shared);
    }
    observed->next_ms = shared->next_ms < observed->next_ms ? shared->next_ms : observed->next_ms;
    observed->due_ms = due_ms < observed->due_ms ? due_ms : observed->due_ms;
    /* The timer may have passed over changes that came during the evaluation. */
    if (!is_ticking || shared->cursor < observatory->cursor) {
        observatory->cursor = shared->cursor;
    }
    if (!is_ticking) {
        CHECK(uv_timer_start(&observatory->timer, tick_cb, TICK_MS, TICK_MS) == 0);
    }
    observer->seen_ns = shared->began_ns;
    observer->until_ms = until_ms;
    forget_seen(observer);
    list_append(&observed->sleeping, &observer->link);
    if (++observed->n_sleeping == observed->n_observers) {
        replace_last(observed, NULL);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void observatory_open(struct worker *worker)
{
    observatory = memory_zero(sizeof *observatory);
    observatory->worker = worker;
    list_init(&observatory->observed);
    CHECK(uv_timer_init(&worker->loop, &observatory->timer) == 0);
}

static void observatory_closed_cb(uv_handle_t *handle)
{
    struct observatory *closed = container_of((uv_timer_t *)handle, struct observatory, timer);

    change_set_release(&closed->changes);
    free(closed);
}

static struct observed *observed_find(struct worker *worker, const char *id)
{
    struct observed *observed;

    if (observatory == NULL) {
        observatory_open(worker);
    }
    LIST_FOR_EACH (link, &observatory->observed) {
        observed = container_of(link, struct observed, link);
        if (strcmp(observed->id, id) == 0) {
            return observed;
        }
    }
    observed = memory_zero(sizeof *observed);
    snprintf(observed->id, sizeof observed->id, "%s", id);
    observed->record_key = promotion_change_key(bytes_of_string(id));
    observed->next_ms = observed->due_ms = UINT64_MAX;
    CHECK(uv_mutex_init(&observed->lock) == 0);
    list_init(&observed->sleeping);
    list_append(&observatory->observed, &observed->link);
    return observed;
}

static void observed_close(struct observed *observed)
{
    list_remove(&observed->link);
    uv_mutex_destroy(&observed->lock);
    dependencies_release(&observed->dependencies);
    free(observed);
    if (list_is_empty(&observatory->observed)) {
        uv_close((uv_handle_t *)&observatory->timer, observatory_closed_cb);
        observatory = NULL;
    }
}

void observer_look(struct observer *observer, const char *id)
{
    struct observed *observed = observed_find(exchange_worker(observer->exchange), id);

    observed->n_observers++;
    observer_close(observer);
    observer->observed = observed;
    list_init(&observer->link);
    look_start(observer, clock_monotonic_ns());
}

void observer_close(struct observer *observer)
{
    struct observed *observed = observer->observed;

    if (observed == NULL) {
        return;
    }
    if (!list_is_empty(&observer->link)) {
        stop_sleeping(observer);
    }
    forget_seen(observer);
    observer->observed = NULL;
    if (--observed->n_observers == observed->n_sleeping) {
        replace_last(observed, NULL);
    }
    if (observed->n_observers == 0) {
        observed_close(observed);
    }
}
