/* The recheck: on the leader, a periodic job that looks up known people in their directories again.
 * It belongs to the first worker; other threads only read the plans, under the lock.
 *
 * Each tick looks for a directory that is due. Its people are looked up in batches:
 *
 *   IDLE --due--> ASKING --answer--> PROPOSING the changes --> ASKING for the next batch ...
 *     ^                                                           | the last one, or no answer
 *     `------------- PROPOSING a lapse for each who is overdue <--'
 *
 * One issuer's pass may run beside that, so that a slow one does not delay the directories. */

#include "node/content/upkeep/recheck.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/directory/directories.h"
#include "node/access/directory/request.h"
#include "node/access/directory/settings.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/refresh.h"
#include "node/access/provider_failures.h"
#include "node/content/upkeep/issuer_recheck.h"
#include "node/content/upkeep/lapse.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned POLL_MS = 1000;
constexpr unsigned ASK_MS = 60000; /* A batch takes many searches. */
constexpr unsigned RETRY_MS = 60000;
/* A confirmation that changes nothing is written only this often. */
constexpr unsigned RENEW_MS = 15 * 60 * 1000;
constexpr unsigned PLANS_MAX = PROVIDERS_MAX +
                               2; /* Two may be running for providers that were removed. */

struct plan {
    char provider[PROVIDER_NAME_MAX + 1];
    uint64_t revision;        /* Revision of its settings at the last pass. */
    uint64_t mappings_change; /* catalog_last_change() at that time. */
    uint64_t recheck_ms, next_ms;
    uint64_t
        lapse_ms;     /* The time of day at which a pass is due anyway, to end somebody's access. */
    uint64_t good_ms; /* The end of the last complete pass; before that, the time when the plan was
                       * made. */
    bool has_hidden;  /* It has reported people whose state cannot be read. */
    json_t *failures; /* For issuer_recheck(). */
};

struct recheck {
    struct worker *worker;
    struct directories *directories;
    struct periodic job;
    uv_mutex_t lock; /* Guards plans, for recheck_ages(). */
    struct plan plans[PLANS_MAX];
    struct plan *plan;        /* The plan of the directory that is being asked; NULL: none. */
    struct plan *issuer_plan; /* Likewise of an issuer. */
    char last[ACTOR_MAX + 1]; /* The next batch starts after this user. */
    /* People of this pass who keep their access: the directory shows their state, or hides it. */
    size_t n_confirmed, n_hidden;
    struct reason hidden;  /* What cannot be read. */
    bool is_good, answers; /* The result of the lookups, while the lapses are proposed. */
    struct known_person people[RECHECK_PEOPLE];
    struct directory_lookup lookup;
    struct directory_request request;
    struct periodic_proposal propose;
};

static void ask(struct recheck *recheck);
static void lapse_next(struct recheck *recheck);

/* --- the end of a pass ------------------------------------------------------------------------ */

static void plan_next(struct recheck *recheck, struct plan *plan, bool is_good)
{
    uint64_t now_ms = clock_monotonic_ms(), agreed_ms = agreed_time_ms(recheck->worker);
    struct identity_provider provider;
    struct catalog_txn txn;
    uint64_t left_ms = 0;

    catalog_read(recheck->worker->catalog, &txn);
    if (catalog_provider(&txn, bytes_of_string(plan->provider), &provider) == OK) {
        left_ms = lapse_next_ms(&txn, &provider, agreed_ms);
    }
    catalog_read_end(&txn);
    uv_mutex_lock(&recheck->lock);
    plan->lapse_ms = agreed_ms + (left_ms > RETRY_MS ? left_ms : RETRY_MS);
    plan->next_ms = now_ms + (is_good || plan->recheck_ms < RETRY_MS ? plan->recheck_ms : RETRY_MS);
    if (is_good) {
        plan->good_ms = now_ms;
    }
    uv_mutex_unlock(&recheck->lock);
}

static void pass_end(struct recheck *recheck, bool is_good)
{
    plan_next(recheck, recheck->plan, is_good);
    recheck->plan = NULL;
}

static void issuer_pass_cb(void *data, bool is_good)
{
    struct recheck *recheck = data;

    plan_next(recheck, recheck->issuer_plan, is_good);
    recheck->issuer_plan = NULL;
    periodic_end(&recheck->job);
}

/* Store the directory's state if it has changed. */
static void tell_state(struct recheck *recheck, const char *name, bool answers)
{
    struct identity_provider provider;
    struct catalog_txn txn;
    enum provider_state state = PROVIDER_ANSWERS;
    bool is_new = false;

    catalog_read(recheck->worker->catalog, &txn);
    if (catalog_provider(&txn, bytes_of_string(name), &provider) == OK) {
        if (!answers) {
            state = provider.state != PROVIDER_ANSWERS &&
                            stamp_age(&txn, provider.silent_ms, agreed_time_ms(recheck->worker)) >=
                                RECHECK_LOST_MS
                        ? PROVIDER_LOST
                        : PROVIDER_SILENT;
        }
        is_new = provider.state != state &&
                 (state != PROVIDER_SILENT || provider.state != PROVIDER_LOST);
    }
    catalog_read_end(&txn);
    if (is_new) {
        command_provider_state(periodic_command(&recheck->propose), &recheck->propose.id,
                               BYTES_LITERAL("caisson"), bytes_of_string(name), state);
        periodic_propose(&recheck->job, &recheck->propose, "record the state of a directory", NULL);
    }
}

/* Find the next person whose access must lapse, or whose time must start, because the directory
 * has never confirmed them. Writes the command, and moves on recheck->last. */
static bool find_unconfirmed(struct recheck *recheck, struct catalog_txn *txn)
{
    struct bytes last = bytes_of_string(recheck->last);
    uint64_t now_ms = agreed_time_ms(recheck->worker);
    struct lapse lapse = lapse_of(txn, NULL);
    struct external_identity person;
    struct confirmation known;

    EXTERNAL_IDENTITY_FOR_EACH_FROM (person, txn, last) {
        struct confirmation_news news = {.provider = person.provider, .id = person.id};

        if (!bytes_equal_string(person.provider, recheck->plan->provider) || person.id.size == 0 ||
            bytes_compare(person.user, last) <= 0) {
            continue;
        }
        if (catalog_confirmation(txn, &person, &known) == OK
                ? lapse_left_ms(txn, lapse, &known, now_ms) > 0
                : !confirmation_is_needed(txn, &person)) {
            continue;
        }
        news.revision = known.revision;
        news.event = known.revision == 0 ? CONFIRMATION_RENEWED : CONFIRMATION_LAPSED;
        snprintf(recheck->last, sizeof recheck->last, BYTES_FMT, BYTES_ARG(person.user));
        if (news.event == CONFIRMATION_LAPSED) {
            LOG_INFO("the directory %s has not confirmed %s for a day: access is suspended",
                     recheck->plan->provider, recheck->last);
        }
        command_confirmation(periodic_command(&recheck->propose), &recheck->propose.id,
                             BYTES_LITERAL("caisson"), &news);
        return true;
    }
    return false;
}

static void lapsed_cb(struct periodic_proposal *request, enum error error,
                      const struct command_result *)
{
    struct recheck *recheck = container_of(request, struct recheck, propose);

    if (periodic_is_closing(&recheck->job)) {
        return;
    }
    if (error != OK) {
        pass_end(recheck, false);
    } else { /* After a refusal, the person has logged in, or was removed. */
        lapse_next(recheck);
    }
}

static void lapse_next(struct recheck *recheck)
{
    char name[PROVIDER_NAME_MAX + 1];
    struct catalog_txn txn;
    bool is_found;

    catalog_read(recheck->worker->catalog, &txn);
    is_found = catalog_level(&txn) >= LEVEL_12 && find_unconfirmed(recheck, &txn);
    catalog_read_end(&txn);
    if (is_found) {
        periodic_propose(&recheck->job, &recheck->propose, "record an unconfirmed user", lapsed_cb);
        return;
    }
    snprintf(name, sizeof name, "%s", recheck->plan->provider);
    pass_end(recheck, recheck->is_good);
    tell_state(recheck, name, recheck->answers);
}

/* Access lapses only after the directory was asked, so not because the cluster was down. */
static void end_and_tell(struct recheck *recheck, bool is_good, bool answers)
{
    recheck->is_good = is_good;
    recheck->answers = answers;
    recheck->last[0] = '\0';
    lapse_next(recheck);
}

static void set_hidden(struct recheck *recheck, struct plan *plan, bool has_hidden)
{
    if (has_hidden || plan->has_hidden) {
        provider_failure_stands(access_provider_failures(recheck->worker->access), plan->provider,
                                has_hidden);
    }
    plan->has_hidden = has_hidden;
}

/* Everybody has been asked. A silent directory loses its groups in the end, so a few protected
 * people must not make it count as one. */
static void conclude(struct recheck *recheck)
{
    struct plan *plan = recheck->plan;
    size_t n = recheck->n_hidden;

    if (n > 0) {
        provider_failed(access_provider_failures(recheck->worker->access), plan->provider,
                        FAILURE_SETUP,
                        "the directory %s does not show whether %zu of its users have left, so "
                        "they lose access a day after it last did: %s",
                        plan->provider, n, recheck->hidden.text);
    }
    set_hidden(recheck, plan, n > 0);
    end_and_tell(recheck, n == 0, n <= recheck->n_confirmed);
}

/* --- a batch ---------------------------------------------------------------------------------- */

static void written_cb(struct periodic_proposal *request, enum error error,
                       const struct command_result *result)
{
    struct recheck *recheck = container_of(request, struct recheck, propose);

    if (periodic_is_closing(&recheck->job)) {
        return;
    }
    if (error != OK || result->error != OK) {
        pass_end(recheck, false);
    } else {
        ask(recheck);
    }
}

static bool needs_renewal(struct recheck *recheck, struct catalog_txn *txn,
                          const struct external_identity *person)
{
    struct confirmation known;

    return catalog_level(txn) >= LEVEL_12 &&
           (catalog_confirmation(txn, person, &known) != OK ||
            stamp_age(txn, known.confirmed_ms, agreed_time_ms(recheck->worker)) >= RENEW_MS);
}

enum news { NEWS_NONE, NEWS_RENEWAL, NEWS_CHANGE };

/* Compare a person's record with the directory's answer, and count the person. What the directory
 * hides stays as it was. */
static enum news news_of(struct recheck *recheck, struct catalog_txn *txn, struct bytes provider,
                         const struct known_person *person, struct external_identity *out)
{
    struct external_identity known;
    bool is_stale = false;

    *out =
        (struct external_identity){.id = bytes_of(person->id, person->id_size),
                                   .is_gone = !person->is_there || person_is_gone(person->state)};
    if (catalog_external_by_id(txn, provider, out->id, &known) != OK) {
        return NEWS_NONE;
    }
    if (person->is_there && person->state == PERSON_HIDDEN) {
        if (known.is_gone && !known.has_lapsed) {
            return NEWS_NONE;
        }
        recheck->n_hidden++;
        recheck->hidden = recheck->lookup.hidden;
        if (person->groups.is_hidden || known.has_lapsed) {
            return NEWS_NONE;
        }
        out->is_hidden = catalog_level(txn) >= LEVEL_12;
    } else if (!out->is_gone) {
        recheck->n_confirmed++;
        is_stale = needs_renewal(recheck, txn, &known);
    }
    if (person->is_there) {
        out->groups =
            bytes_of(person->groups.mapped, person->groups.n_mapped * EXTERNAL_GROUP_SIZE);
    }
    if (known.has_lapsed || known.is_gone != out->is_gone ||
        !bytes_equal(known.groups, out->groups)) {
        return NEWS_CHANGE;
    }
    return is_stale ? NEWS_RENEWAL : NEWS_NONE;
}

static void answered_cb(struct directory_lookup *lookup)
{
    struct recheck *recheck = lookup->data;
    struct external_identity changed[RECHECK_PEOPLE];
    struct bytes provider = bytes_of_string(lookup->provider);
    struct catalog_txn txn;
    size_t n = 0, n_changed = 0, i;

    if (!periodic_end(&recheck->job)) {
        return;
    }
    /* It was not asked, or not by all members. */
    if (lookup->error == ERROR_CANCELED || lookup->error == ERROR_BUSY ||
        (lookup->error != OK && recheck->worker->self->is_stopping)) {
        pass_end(recheck, false);
        return;
    }
    if (lookup->error != OK) {
        LOG_WARN("the users of the directory %s cannot be rechecked: %s", lookup->provider,
                 lookup->why.text);
        end_and_tell(recheck, false, false);
        return;
    }
    catalog_read(recheck->worker->catalog, &txn);
    for (i = 0; i < lookup->n_people; i++) {
        enum news news = news_of(recheck, &txn, provider, &recheck->people[i], &changed[n]);

        n += news != NEWS_NONE;
        n_changed += news == NEWS_CHANGE;
    }
    catalog_read_end(&txn);
    if (n == 0) {
        ask(recheck);
        return;
    }
    if (n_changed > 0) {
        LOG_INFO("the directory %s reports changes for %zu users", lookup->provider, n_changed);
    }
    command_external_check(periodic_command(&recheck->propose), &recheck->propose.id,
                           BYTES_LITERAL("caisson"), provider, changed, n);
    periodic_propose(&recheck->job, &recheck->propose, "record the changes of users", written_cb);
}

/* Fill the lookup with the provider's next people. After a full batch, move on recheck->last. */
static void add_people(struct recheck *recheck, struct catalog_txn *txn)
{
    struct bytes last = bytes_of_string(recheck->last);
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH_FROM (person, txn, last) {
        struct known_person *known = &recheck->people[recheck->lookup.n_people];

        if (!bytes_equal_string(person.provider, recheck->plan->provider) || person.id.size == 0 ||
            bytes_compare(person.user, last) <= 0) {
            continue;
        }
        *known = (struct known_person){.id_size = person.id.size};
        memcpy(known->id, person.id.data, person.id.size);
        if (++recheck->lookup.n_people == RECHECK_PEOPLE) {
            snprintf(recheck->last, sizeof recheck->last, BYTES_FMT, BYTES_ARG(person.user));
            return;
        }
    }
}

/* Ask about the next people, or end the pass. */
static void ask(struct recheck *recheck)
{
    struct directory_lookup *lookup = &recheck->lookup;
    struct catalog_txn txn;
    bool is_last = recheck->last[0] == '\x7f';

    lookup->n_people = 0;
    if (!is_last) {
        catalog_read(recheck->worker->catalog, &txn);
        add_people(recheck, &txn);
        catalog_read_end(&txn);
    }
    if (lookup->n_people == 0) {
        conclude(recheck);
        return;
    }
    if (lookup->n_people < RECHECK_PEOPLE) {
        snprintf(recheck->last, sizeof recheck->last, "\x7f"); /* Sorts after all names. */
    }
    lookup->data = recheck;
    lookup->kind = LOOKUP_PEOPLE;
    lookup->people = recheck->people;
    lookup->until_ms = clock_monotonic_ms() + ASK_MS;
    snprintf(lookup->provider, sizeof lookup->provider, "%s", recheck->plan->provider);
    periodic_begin(&recheck->job);
    directory_request_send(&recheck->request, recheck->worker, recheck->directories, lookup,
                           answered_cb);
}

/* --- due providers ---------------------------------------------------------------------------- */

static struct plan *plan_of(struct recheck *recheck, struct bytes provider)
{
    struct plan *free_plan = &recheck->plans[0];

    for (size_t i = 0; i < PLANS_MAX; i++) {
        if (bytes_equal_string(provider, recheck->plans[i].provider)) {
            return &recheck->plans[i];
        }
        if (recheck->plans[i].provider[0] == '\0' && free_plan->provider[0] != '\0') {
            free_plan = &recheck->plans[i];
        }
    }
    json_decref(free_plan->failures);
    *free_plan = (struct plan){.good_ms = clock_monotonic_ms(), .failures = json_object()};
    snprintf(free_plan->provider, sizeof free_plan->provider, BYTES_FMT, BYTES_ARG(provider));
    return free_plan;
}

/* 0: nobody is asked about there. */
static uint64_t interval_ms(const struct identity_provider *provider)
{
    struct issuer issuer;
    json_t *object = NULL;
    uint64_t ms = 0;

    if (provider->kind == PROVIDER_DIRECTORY) {
        ms = json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &object, NULL) == OK
                 ? directory_recheck_ms(object)
                 : RECHECK_DEFAULT_MS;
        json_decref(object);
    } else if (issuer_is_for_people(provider) && issuer_open(provider, &issuer)) {
        ms = refresh_recheck_ms(&issuer);
        issuer_release(&issuer);
    }
    return ms;
}

/* The plan of the provider of this kind that has been due the longest; NULL: none is. */
static struct plan *find_due(struct recheck *recheck, struct catalog_txn *txn,
                             enum provider_kind kind, uint64_t mappings_change)
{
    struct identity_provider provider;
    struct plan *due = NULL;

    PROVIDER_FOR_EACH (provider, txn) {
        struct plan *plan;

        if (provider.kind != kind) {
            continue;
        }
        plan = plan_of(recheck, provider.name);
        if (plan->recheck_ms == 0 || plan->revision != provider.revision ||
            plan->mappings_change != mappings_change) {
            plan->revision = provider.revision;
            plan->mappings_change = mappings_change;
            plan->recheck_ms = interval_ms(&provider);
            plan->next_ms = 0;
        }
        if (plan->recheck_ms > 0 &&
            (plan->next_ms <= clock_monotonic_ms() ||
             plan->lapse_ms <= agreed_time_ms(recheck->worker)) &&
            (due == NULL || plan->next_ms < due->next_ms)) {
            due = plan;
        }
    }
    return due;
}

/* Drop the idle plans of removed providers, or all of them if this node does not lead (txn
 * NULL). */
static void drop_plans(struct recheck *recheck, struct catalog_txn *txn)
{
    struct identity_provider provider;

    for (size_t i = 0; i < PLANS_MAX; i++) {
        struct plan *plan = &recheck->plans[i];

        if (plan->provider[0] != '\0' && plan != recheck->plan && plan != recheck->issuer_plan &&
            (txn == NULL ||
             catalog_provider(txn, bytes_of_string(plan->provider), &provider) != OK)) {
            set_hidden(recheck, plan, false);
            json_decref(plan->failures);
            *plan = (struct plan){.next_ms = 0};
        }
    }
}

static void tick(struct periodic *job)
{
    struct recheck *recheck = container_of(job, struct recheck, job);
    struct plan *directory = NULL, *issuer = NULL;
    struct catalog_txn txn;
    uint64_t mappings_change;

    if (recheck->worker->self->is_stopping) {
        return;
    }
    if (!periodic_leads(job)) {
        uv_mutex_lock(&recheck->lock);
        drop_plans(recheck, NULL);
        uv_mutex_unlock(&recheck->lock);
        return;
    }
    mappings_change = catalog_last_change(recheck->worker->catalog, TABLE_MAPPINGS);
    catalog_read(recheck->worker->catalog, &txn);
    uv_mutex_lock(&recheck->lock);
    drop_plans(recheck, &txn);
    if (recheck->plan == NULL && !recheck->propose.is_pending) {
        directory = find_due(recheck, &txn, PROVIDER_DIRECTORY, mappings_change);
    }
    if (recheck->issuer_plan == NULL) {
        issuer = find_due(recheck, &txn, PROVIDER_ISSUER, mappings_change);
    }
    uv_mutex_unlock(&recheck->lock);
    catalog_read_end(&txn);
    if (directory != NULL) {
        recheck->plan = directory;
        recheck->last[0] = '\0';
        recheck->n_confirmed = recheck->n_hidden = 0;
        ask(recheck);
    }
    if (issuer != NULL) {
        recheck->issuer_plan = issuer;
        periodic_begin(job);
        issuer_recheck(recheck->worker, issuer->provider, issuer->failures, issuer_pass_cb,
                       recheck);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct recheck *recheck = container_of(job, struct recheck, job);

    for (size_t i = 0; i < PLANS_MAX; i++) {
        json_decref(recheck->plans[i].failures);
    }
    uv_mutex_destroy(&recheck->lock);
    free(recheck);
}

struct recheck *recheck_open(struct worker *worker, struct directories *directories)
{
    struct recheck *recheck = memory_zero(sizeof *recheck);

    PRE(worker->number == 0);
    recheck->worker = worker;
    recheck->directories = directories;
    CHECK(uv_mutex_init(&recheck->lock) == 0);
    periodic_open(&recheck->job, JOB_USER_CHECKS, worker, tick, release);
    periodic_every(&recheck->job, POLL_MS);
    return recheck;
}

void recheck_close(struct recheck *recheck, void (*closed_cb)(void *data), void *data)
{
    if (directory_request_cancel(&recheck->request)) {
        (void)periodic_end(&recheck->job);
    }
    periodic_close(&recheck->job, closed_cb, data);
}

/* Includes the time that the directory was silent under earlier leaders. */
static uint64_t age_of(const struct plan *plan, const struct identity_provider *provider,
                       uint64_t agreed_ms)
{
    uint64_t age_ms = clock_monotonic_ms() - plan->good_ms;
    uint64_t silent_ms = provider->state != PROVIDER_ANSWERS && provider->silent_ms < agreed_ms
                             ? agreed_ms - provider->silent_ms
                             : 0;

    return age_ms > silent_ms ? age_ms : silent_ms;
}

void recheck_ages(struct recheck *recheck, recheck_visit visit, void *data)
{
    uint64_t agreed_ms = agreed_stamp_ms(recheck->worker);
    struct identity_provider provider;
    struct catalog_txn txn;

    catalog_read(recheck->worker->catalog, &txn);
    uv_mutex_lock(&recheck->lock);
    for (size_t i = 0; i < PLANS_MAX; i++) {
        const struct plan *plan = &recheck->plans[i];

        if (plan->recheck_ms > 0 &&
            catalog_provider(&txn, bytes_of_string(plan->provider), &provider) == OK) {
            visit(data, plan->provider, age_of(plan, &provider, agreed_ms));
        }
    }
    uv_mutex_unlock(&recheck->lock);
    catalog_read_end(&txn);
}
