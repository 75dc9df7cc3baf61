/* libuv has a callback before it polls (a prepare handle), but none between the poll and the I/O
 * callbacks. So the first code that runs here after a poll works out when the loop woke up. That is
 * a change of the cause, or else the check handle, which follows the I/O callbacks. */

#include "base/turn.h"

#include "base/assert.h"
#include "base/list.h"
#include "base/log.h"
#include "base/turn_cause.h"
#include "base/turn_record.h"

#include <pthread.h>
#include <time.h>

constexpr uint64_t MS = 1000000;

constexpr uint64_t LONG_NS = 5 * MS;
/* A busy machine delays a thread that does little, so elapsed time alone has the higher limit. */
constexpr uint64_t STALL_CPU_NS = 250 * MS;
constexpr uint64_t STALL_NS = 1000 * MS;
constexpr uint64_t WARNING_EVERY_NS = 60000 * MS;
/* Reading a thread's CPU clock is a system call, so short turns share one reading. The CPU time of
 * a long turn can be too high by about CPU_SAMPLE_NS. POLL_NS estimates the CPU time of a poll. */
constexpr uint64_t CPU_SAMPLE_NS = MS / 2;
constexpr int POLL_NS = 5000;

struct watch {
    struct list link;
    const char *name;
    pthread_mutex_t lock; /* Held to change the record, and by other threads to copy it. */
    struct turn_record record;
    /* Only for the loop's thread. */
    uv_loop_t *loop;
    uv_prepare_t prepare;
    uv_check_t check;
    uint64_t polled_ns, idle_ns; /* The time and libuv's idle time before the last poll. */
    uint64_t cpu_ns;             /* The last reading of the CPU clock. */
    uint64_t unsampled_ns;       /* The work since that reading. */
    uint64_t quiet_until_ns;
    unsigned n_unreported;
};

static pthread_mutex_t watches_lock = PTHREAD_MUTEX_INITIALIZER;
static struct list watches = {&watches, &watches};
static thread_local struct watch *own_watch;

/* --- the beginning of a turn, and its causes -------------------------------------------------- */

static uint64_t thread_cpu_ns(void)
{
    struct timespec time;

    CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0);
    return (uint64_t)time.tv_sec * 1000 * MS + (uint64_t)time.tv_nsec;
}

/* libuv's idle time is exact, unless it polled again after a signal or an early timeout: then it
 * lacks the earlier waits, which would look like a stall. The loop's time shows that, because it is
 * that of the last poll's return, rounded down to a millisecond. But a callback may have called
 * uv_update_time() since, so the turn lasts at least as long as the CPU time that it has used. */
static uint64_t woke_ns(struct watch *watch, uint64_t now_ns)
{
    uint64_t woke = watch->polled_ns + (uv_metrics_idle_time(watch->loop) - watch->idle_ns);
    uint64_t by_loop = uv_now(watch->loop) * MS;

    if (by_loop > woke + MS) {
        uint64_t by_cpu = now_ns - (thread_cpu_ns() - watch->cpu_ns);
        uint64_t earlier = by_cpu < by_loop ? by_cpu : by_loop;

        woke = earlier > woke ? earlier : woke;
    }
    return woke < now_ns ? woke : now_ns;
}

static void cause_cb(struct turn_cause before, struct turn_cause cause)
{
    struct watch *watch = own_watch;
    uint64_t now_ns;

    if (watch->record.is_running && turn_cause_equal(cause, before)) {
        return;
    }
    now_ns = uv_hrtime();
    CHECK(pthread_mutex_lock(&watch->lock) == 0);
    if (!watch->record.is_running) {
        turn_record_begin(&watch->record, woke_ns(watch, now_ns));
    }
    turn_record_switch(&watch->record, cause, now_ns);
    CHECK(pthread_mutex_unlock(&watch->lock) == 0);
}

static void check_cb(uv_check_t *)
{
    (void)turn_set_cause(TURN_OTHER);
}

/* --- the end of a turn ------------------------------------------------------------------------ */

/* Returns the CPU time since the last call. */
static uint64_t sample_cpu(struct watch *watch)
{
    uint64_t before = watch->cpu_ns;

    watch->cpu_ns = thread_cpu_ns();
    watch->unsampled_ns = 0;
    return watch->cpu_ns - before;
}

static void report(struct watch *watch, struct turn_share turn, uint64_t cpu_ns, uint64_t now_ns)
{
    double ms = (double)turn.ns / 1e6, cpu_ms = (double)cpu_ns / 1e6;
    char cause[TURN_TEXT_MAX];

    turn_cause_format(turn.cause, cause);
    LOG_DEBUG("long turn: loop=%s ms=%.1f cpu_ms=%.1f cause=%s", watch->name, ms, cpu_ms, cause);
    if (turn.ns < STALL_NS && cpu_ns < STALL_CPU_NS) {
        return;
    }
    if (now_ns < watch->quiet_until_ns) {
        watch->n_unreported++;
        return;
    }
    LOG_WARN("event loop stalled: loop=%s ms=%.1f cpu_ms=%.1f unreported=%u cause=%s", watch->name,
             ms, cpu_ms, watch->n_unreported, cause);
    watch->n_unreported = 0;
    watch->quiet_until_ns = now_ns + WARNING_EVERY_NS;
}

static void prepare_cb(uv_prepare_t *prepare)
{
    struct watch *watch = container_of(prepare, struct watch, prepare);
    struct turn_share turn;
    uint64_t now_ns;

    (void)turn_set_cause(TURN_OTHER);
    now_ns = uv_hrtime();
    CHECK(pthread_mutex_lock(&watch->lock) == 0);
    turn = turn_record_end(&watch->record, now_ns);
    CHECK(pthread_mutex_unlock(&watch->lock) == 0);
    watch->unsampled_ns += turn.ns + POLL_NS;
    if (watch->unsampled_ns >= CPU_SAMPLE_NS) {
        uint64_t cpu_ns = sample_cpu(watch);

        if (turn.ns > LONG_NS) {
            report(watch, turn, cpu_ns < turn.ns ? cpu_ns : turn.ns, now_ns);
        }
    }
    watch->polled_ns = now_ns;
    watch->idle_ns = uv_metrics_idle_time(watch->loop);
}

void turn_run_loop(uv_loop_t *loop, const char *name)
{
    struct watch watch = {.name = name, .loop = loop};

    PRE(own_watch == NULL);
    CHECK(pthread_mutex_init(&watch.lock, NULL) == 0);
    CHECK(uv_loop_configure(loop, UV_METRICS_IDLE_TIME) == 0);
    CHECK(uv_prepare_init(loop, &watch.prepare) == 0);
    CHECK(uv_prepare_start(&watch.prepare, prepare_cb) == 0);
    CHECK(uv_check_init(loop, &watch.check) == 0);
    CHECK(uv_check_start(&watch.check, check_cb) == 0);
    uv_unref((uv_handle_t *)&watch.prepare);
    uv_unref((uv_handle_t *)&watch.check);
    (void)sample_cpu(&watch);
    turn_record_begin(&watch.record, uv_hrtime());
    list_init(&watch.link);
    CHECK(pthread_mutex_lock(&watches_lock) == 0);
    list_append(&watches, &watch.link);
    CHECK(pthread_mutex_unlock(&watches_lock) == 0);

    own_watch = &watch;
    turn_set_listener(cause_cb);
    CHECK(uv_run(loop, UV_RUN_DEFAULT) == 0);
    turn_set_listener(NULL);
    own_watch = NULL;

    CHECK(pthread_mutex_lock(&watches_lock) == 0);
    list_remove(&watch.link);
    CHECK(pthread_mutex_unlock(&watches_lock) == 0);
    uv_close((uv_handle_t *)&watch.prepare, NULL);
    uv_close((uv_handle_t *)&watch.check, NULL);
    CHECK(uv_run(loop, UV_RUN_DEFAULT) == 0);
    CHECK(pthread_mutex_destroy(&watch.lock) == 0);
}

bool turn_is_on_loop(void)
{
    return own_watch != NULL;
}

/* --- metrics ---------------------------------------------------------------------------------- */

void turn_each_loop(turn_print_cb print, struct buffer *out)
{
    CHECK(pthread_mutex_lock(&watches_lock) == 0);
    for (struct list *link = watches.next; link != &watches; link = link->next) {
        struct watch *watch = container_of(link, struct watch, link);
        struct turn_record record;

        CHECK(pthread_mutex_lock(&watch->lock) == 0);
        record = watch->record;
        CHECK(pthread_mutex_unlock(&watch->lock) == 0);
        print(watch->name, &record, out);
    }
    CHECK(pthread_mutex_unlock(&watches_lock) == 0);
}
