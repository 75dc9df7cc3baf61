#include "node/access/directory/directories.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/resolver.h"
#include "base/shares.h"
#include "node/access/directory/bind_throttle.h"
#include "node/access/directory/library.h"
#include "node/access/directory/session.h"
#include "node/access/directory/settings.h"
#include "node/core/peers/errand.h"
#include "node/core/peers/outbound.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* A thread pool for lookups:
 *
 *   directory_ask() --> queue --> a thread asks one server after the other --> mailbox --> callback
 *
 * Every failure takes this path, too; only with a full queue does the error go straight to the
 * mailbox. The owner keeps the lookup, and does not touch it until the callback. Each thread owns
 * its sessions. All share the health of servers, which acts as a circuit breaker: once no server of
 * a directory has answered, lookups fail at once, and one in each SILENT_MS tries again. */

constexpr unsigned THREADS = 4;
constexpr unsigned LEFT_MS = 30000;  /* A server that did not answer is asked last for this long. */
constexpr unsigned SILENT_MS = 3000; /* While all are silent, lookups fail at once for this long. */
constexpr unsigned NAMES_MS = 6000;  /* glibc asks the second name server after five seconds. */

/* The state of a directory's servers, shared by all threads. */
struct health {
    char provider[PROVIDER_NAME_MAX + 1];
    uint64_t revision;
    size_t good; /* The server that worked last. */
    uint64_t failed_ms[DIRECTORY_SERVERS_MAX];
    uint64_t silent_ms; /* The time when all had failed; 0: one answers. */
    struct reason why;
    struct errand_turn turn;
    uint64_t n[LOOKUP_STEP_KINDS], ns[LOOKUP_STEP_KINDS];
};

struct thread {
    struct directories *directories;
    uv_thread_t thread;
    struct session *sessions[PROVIDERS_MAX];
};

struct directories {
    struct catalog *catalog;
    struct outbound_rules rules;
    struct bind_throttle *throttle;
    lookup_watch watch;
    void *watch_data;
    uv_mutex_t lock; /* Guards everything below but threads[].sessions. */
    uv_cond_t bell;
    struct directory_lookup *first, **last;
    struct shares shares; /* The waiting lookups of each client. */
    unsigned n_waiting, n_threads, n_idle;
    atomic_bool is_over;
    struct health health[PROVIDERS_MAX];
    struct thread threads[THREADS];
};

const char *lookup_step_name(enum lookup_step step)
{
    static const char *const names[LOOKUP_STEP_KINDS] = {[STEP_CONNECT] = "connect",
                                                         [STEP_SEARCH] = "search",
                                                         [STEP_GROUPS] = "groups",
                                                         [STEP_PASSWORD] = "password"};

    return names[step];
}

/* --- servers ---------------------------------------------------------------------------------- */

/* The slot of a directory; a new one may replace one that is gone. The caller holds the lock. */
static struct health *health_of(struct directories *directories, const char *provider,
                                uint64_t revision)
{
    struct health *found = NULL;
    size_t i;

    for (i = 0; i < PROVIDERS_MAX; i++) {
        struct health *health = &directories->health[i];

        if (strcmp(health->provider, provider) == 0) {
            found = health;
            break;
        }
        if (found == NULL && health->provider[0] == '\0') {
            found = health;
        }
    }
    if (found == NULL) { /* Removed directories fill the table: reuse a slot. */
        found = &directories->health[0];
    }
    if (strcmp(found->provider, provider) != 0 || found->revision != revision) {
        bool is_same = strcmp(found->provider, provider) == 0;
        struct health old = *found;

        *found = (struct health){.revision = revision};
        snprintf(found->provider, sizeof found->provider, "%s", provider);
        if (is_same) { /* Keep the counters when settings change. */
            memcpy(found->n, old.n, sizeof found->n);
            memcpy(found->ns, old.ns, sizeof found->ns);
        }
    }
    return found;
}

/* Order the servers for asking. Returns false if all were silent a moment ago. */
static bool order_servers(struct directories *directories, const struct session *session,
                          struct directory_lookup *lookup, size_t order[DIRECTORY_SERVERS_MAX])
{
    size_t n = session_settings(session)->n_servers, used = 0, i;
    struct health *health;
    uint64_t now_ms;
    bool may;

    uv_mutex_lock(&directories->lock);
    now_ms = clock_monotonic_ms();
    health = health_of(directories, session_provider(session), session_revision(session));
    for (int is_late = 0; is_late < 2; is_late++) {
        for (i = 0; i < n; i++) {
            size_t server = (health->good + i) % n;
            bool has_failed = health->failed_ms[server] != 0 &&
                              now_ms - health->failed_ms[server] < LEFT_MS;

            if (has_failed == (is_late == 1)) {
                order[used++] = server;
            }
        }
    }
    may = lookup->is_test || health->silent_ms == 0 || now_ms - health->silent_ms >= SILENT_MS;
    if (!may) {
        lookup->why = health->why;
    } else if (health->silent_ms != 0) {
        health->silent_ms = now_ms; /* This lookup tries again; others need not wait for it. */
    }
    uv_mutex_unlock(&directories->lock);
    return may;
}

static void note(struct directories *directories, const struct session *session, size_t server,
                 bool has_answered)
{
    struct health *health;

    uv_mutex_lock(&directories->lock);
    health = health_of(directories, session_provider(session), session_revision(session));
    health->failed_ms[server] = has_answered ? 0 : clock_monotonic_ms();
    if (has_answered) {
        health->good = server;
        health->silent_ms = 0;
    }
    uv_mutex_unlock(&directories->lock);
}

static void note_silence(struct directories *directories, const struct session *session,
                         const struct reason *why)
{
    struct health *health;

    uv_mutex_lock(&directories->lock);
    health = health_of(directories, session_provider(session), session_revision(session));
    health->silent_ms = clock_monotonic_ms();
    health->why = *why;
    uv_mutex_unlock(&directories->lock);
}

static void note_times(struct directories *directories, const struct session *session,
                       const struct directory_lookup *lookup)
{
    struct health *health;

    uv_mutex_lock(&directories->lock);
    health = health_of(directories, session_provider(session), session_revision(session));
    for (size_t i = 0; i < lookup->n_steps; i++) {
        health->n[lookup->steps[i].step]++;
        health->ns[lookup->steps[i].step] += lookup->steps[i].ns;
    }
    uv_mutex_unlock(&directories->lock);
}

struct errand_turn directories_turn(struct directories *directories, const char *provider)
{
    struct errand_turn turn = {};

    uv_mutex_lock(&directories->lock);
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        if (strcmp(directories->health[i].provider, provider) == 0) {
            turn = directories->health[i].turn;
        }
    }
    uv_mutex_unlock(&directories->lock);
    return turn;
}

void directories_set_turn(struct directories *directories, const char *provider,
                          const struct errand_turn *turn)
{
    uv_mutex_lock(&directories->lock);
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        if (strcmp(directories->health[i].provider, provider) == 0) {
            directories->health[i].turn = *turn;
        }
    }
    uv_mutex_unlock(&directories->lock);
}

/* --- one lookup ------------------------------------------------------------------------------- */

/* Looks up the names of all servers at once. True: none has an address, but one may get it soon. */
static bool lacks_names(const struct directory_settings *settings)
{
    bool is_busy = false, is_found = false;

    for (size_t i = 0; i < settings->n_servers; i++) {
        enum error error = resolver_find(settings->servers[i].host, 0, &(struct resolved){}, NULL);

        is_busy |= error == ERROR_BUSY;
        is_found |= error == OK;
    }
    return is_busy && !is_found;
}

/* Returns the time that the name servers took. */
static uint64_t wait_for_names(struct directories *directories,
                               const struct directory_settings *settings)
{
    uint64_t began_ms = clock_monotonic_ms();
    const struct deadline deadline = {began_ms + NAMES_MS, &directories->is_over};

    (void)lacks_names(settings);
    (void)ldap_library(NULL); /* Loading it makes a lookup too. */
    while (lacks_names(settings) && deadline_left_ms(&deadline) > 0) {
        uv_sleep(2);
    }
    return clock_monotonic_ms() - began_ms;
}

static enum error ask_servers(struct directories *directories, struct session *session,
                              struct directory_lookup *lookup)
{
    size_t order[DIRECTORY_SERVERS_MAX] = {}, n = session_settings(session)->n_servers, i;
    struct deadline all = {lookup->until_ms, &directories->is_over};
    enum error error = ERROR_UNAVAILABLE;
    bool is_final = false;

    if (!order_servers(directories, session, lookup, order)) {
        return ERROR_UNAVAILABLE;
    }
    lookup->names_ms = wait_for_names(directories, session_settings(session));
    all.until_ms += lookup->names_ms;
    for (i = 0; i < n && !is_final && deadline_left_ms(&all) > 0; i++) {
        struct deadline part = {clock_monotonic_ms() + deadline_left_ms(&all) / (n - i),
                                &directories->is_over};

        error = session_ask(session, order[i], &directories->rules, &part, lookup, &is_final);
        note(directories, session, order[i],
             is_final && error != ERROR_TIMEOUT && error != ERROR_UNAVAILABLE);
    }
    if (i == 0) {
        return fail(&lookup->why, ERROR_TIMEOUT, "too many requests are waiting for it");
    }
    if (error == ERROR_TIMEOUT || error == ERROR_UNAVAILABLE) {
        note_silence(directories, session, &lookup->why);
    }
    return error;
}

static struct session *session_of(struct thread *thread, const char *provider)
{
    size_t i;

    for (i = 0; i < PROVIDERS_MAX && thread->sessions[i] != NULL; i++) {
        if (strcmp(session_provider(thread->sessions[i]), provider) == 0) {
            return thread->sessions[i];
        }
    }
    if (i == PROVIDERS_MAX) { /* Some of these directories are gone from the catalog. */
        for (i = 0; i < PROVIDERS_MAX; i++) {
            session_close(thread->sessions[i]);
            thread->sessions[i] = NULL;
        }
        i = 0;
    }
    thread->sessions[i] = session_open(provider, thread->directories->throttle);
    return thread->sessions[i];
}

static void run(struct thread *thread, struct directory_lookup *lookup)
{
    struct directories *directories = thread->directories;
    struct session *session = session_of(thread, lookup->provider);

    lookup->error = session_refresh(session, directories->catalog, &lookup->why);
    if (lookup->error == ERROR_NOT_FOUND) {
        lookup->error = ERROR_DENIED; /* ERROR_NOT_FOUND is reserved for people. */
        return;
    }
    if (lookup->error == OK) {
        lookup->error = ask_servers(directories, session, lookup);
        note_times(directories, session, lookup);
    }
    if (directories->is_over && lookup->error != OK) {
        lookup->error = ERROR_CANCELED;
    }
    directories->watch(directories->watch_data, lookup);
}

/* --- threads ---------------------------------------------------------------------------------- */

static void answer_run(struct task *task)
{
    struct directory_lookup *lookup = container_of(task, struct directory_lookup, task);

    lookup->cb(lookup);
}

static void thread_run(void *data)
{
    struct thread *thread = data;
    struct directories *directories = thread->directories;

    uv_mutex_lock(&directories->lock);
    for (;;) {
        struct directory_lookup *lookup = directories->first;

        if (lookup == NULL && directories->is_over) {
            break;
        }
        if (lookup == NULL) {
            directories->n_idle++;
            uv_cond_wait(&directories->bell, &directories->lock);
            directories->n_idle--;
            continue;
        }
        directories->first = lookup->next;
        directories->last = lookup->next == NULL ? &directories->first : directories->last;
        directories->n_waiting--;
        shares_give_back(&directories->shares, lookup->client, 1);
        uv_mutex_unlock(&directories->lock);
        run(thread, lookup);
        mailbox_post(lookup->mailbox, &lookup->task);
        uv_mutex_lock(&directories->lock);
    }
    uv_mutex_unlock(&directories->lock);
    for (size_t i = 0; i < PROVIDERS_MAX && thread->sessions[i] != NULL; i++) {
        session_close(thread->sessions[i]);
    }
}

void directory_ask(struct directories *directories, struct mailbox *mailbox,
                   struct directory_lookup *lookup, lookup_cb cb)
{
    bool has_place;

    lookup->mailbox = mailbox;
    lookup->cb = cb;
    lookup->task.run = answer_run;
    lookup->next = NULL;
    lookup->n_steps = 0;
    lookup->names_ms = 0;
    lookup->is_unclear = false;
    lookup->cannot_connect = false;
    lookup->why.text[0] = '\0';
    if (lookup->kind != LOOKUP_PASSWORD) {
        lookup->hidden.text[0] = '\0';
    }
    if (lookup->until_ms == 0) {
        lookup->until_ms = clock_monotonic_ms() + LOOKUP_MS;
    }
    uv_mutex_lock(&directories->lock);
    has_place = !directories->is_over &&
                shares_take(&directories->shares, SHARES_CAPACITY(LOOKUPS_MAX), lookup->client, 1);
    if (has_place) {
        *directories->last = lookup;
        directories->last = &lookup->next;
        directories->n_waiting++;
        if (directories->n_idle < directories->n_waiting && directories->n_threads < THREADS) {
            struct thread *thread = &directories->threads[directories->n_threads++];

            thread->directories = directories;
            CHECK(uv_thread_create(&thread->thread, thread_run, thread) == 0);
        }
        uv_cond_signal(&directories->bell);
    }
    uv_mutex_unlock(&directories->lock);
    if (!has_place) {
        lookup->error = fail(&lookup->why, ERROR_BUSY, "too many requests are waiting for it");
        directories->watch(directories->watch_data, lookup);
        mailbox_post(mailbox, &lookup->task);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

struct directories *directories_open(struct catalog *catalog, const struct outbound_rules *rules,
                                     lookup_watch watch, void *data)
{
    struct directories *directories = memory_zero(sizeof *directories);

    directories->catalog = catalog;
    directories->rules = *rules;
    directories->watch = watch;
    directories->watch_data = data;
    directories->throttle = bind_throttle_open();
    directories->last = &directories->first;
    CHECK(uv_mutex_init(&directories->lock) == 0 && uv_cond_init(&directories->bell) == 0);
    return directories;
}

void directories_stop(struct directories *directories)
{
    uv_mutex_lock(&directories->lock);
    directories->is_over = true;
    uv_cond_broadcast(&directories->bell);
    uv_mutex_unlock(&directories->lock);
}

void directories_close(struct directories *directories)
{
    directories_stop(directories);
    for (unsigned i = 0; i < directories->n_threads; i++) {
        CHECK(uv_thread_join(&directories->threads[i].thread) == 0);
    }
    uv_cond_destroy(&directories->bell);
    uv_mutex_destroy(&directories->lock);
    bind_throttle_close(directories->throttle);
    free(directories);
}

void directories_times(struct directories *directories, step_visit visit, void *data)
{
    uv_mutex_lock(&directories->lock);
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        const struct health *health = &directories->health[i];

        for (int step = 0; health->provider[0] != '\0' && step < LOOKUP_STEP_KINDS; step++) {
            if (health->n[step] > 0) {
                visit(data, health->provider, (enum lookup_step)step, health->n[step],
                      health->ns[step]);
            }
        }
    }
    uv_mutex_unlock(&directories->lock);
}
