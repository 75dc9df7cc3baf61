#include "node/access/directory_login.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/access.h"
#include "node/access/directory/directories.h"
#include "node/access/directory/request.h"
#include "node/access/directory/settings.h"
#include "node/access/directory_admission.h"
#include "node/access/failed_attempts.h"
#include "node/access/lockout_guard.h"
#include "node/access/login_cache.h"
#include "node/access/login_counts.h"
#include "node/access/login_gossip.h"
#include "node/access/login_providers.h"
#include "node/access/logins.h"
#include "node/access/provider_failures.h"
#include "node/core/control/control.h"
#include "node/core/peers/socket.h"
#include "node/core/worker.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct directory_logins {
    struct directories *directories;
    struct login_cache *cache;
    struct login_counts *counts;
    struct lockout_guard *guard;
    uv_mutex_t lock;     /* Protects running. */
    struct list running; /* Logins in progress, and those that wait for one of them. */
};

/* Each check that misses the cache has a login, which is in running until finish() frees it. It
 * runs on its worker's loop; other workers only wake it, under the lock, through the mailbox. */
enum phase {
    PHASE_ACTIVE,    /* Asks the cluster or a directory. Only this phase leads to finish(). */
    PHASE_DUPLICATE, /* From its start: ends with the result of a login with the same password. */
    PHASE_PARKED     /* Active again once another password of the same person was checked. */
};

struct login {
    struct directory_logins *logins;
    struct login_check *check;
    struct list link;
    enum phase phase;
    bool is_binding; /* It is the one login of its person that may send a password. */
    bool is_first;   /* The guess has STAMP_FIRST. */
    struct guess_vote vote;
    struct login_providers providers;
    size_t provider; /* Index of the one being asked. */
    uint64_t offline_ms, until_ms;
    bool is_optional; /* A second try: the account has its own password, and no link. */
    bool has_outage;  /* A directory could not be asked, so the person may still exist. */
    struct reason outage;
    enum error error;
    struct task task;
    struct directory_lookup lookup;
    struct directory_request request;
    struct control_propose propose;
};

/* --- life ------------------------------------------------------------------------------------- */

struct directory_logins *directory_logins_open(void)
{
    struct directory_logins *logins = memory_zero(sizeof *logins);

    CHECK(uv_mutex_init(&logins->lock) == 0);
    logins->guard = lockout_guard_open();
    logins->cache = login_cache_open();
    logins->counts = login_counts_open();
    list_init(&logins->running);
    return logins;
}

void directory_logins_close(struct directory_logins *logins)
{
    PRE(list_is_empty(&logins->running));
    lockout_guard_close(logins->guard);
    login_cache_close(logins->cache);
    login_counts_close(logins->counts);
    uv_mutex_destroy(&logins->lock);
    free(logins);
}

void directory_logins_use(struct directory_logins *logins, struct directories *directories)
{
    logins->directories = directories;
}

struct directories *directory_logins_directories(const struct directory_logins *logins)
{
    return logins->directories;
}

struct lockout_guard *directory_logins_guard(const struct directory_logins *logins)
{
    return logins->guard;
}

static void count(const struct login *login, enum login_result result)
{
    size_t i = login->provider < login->providers.n ? login->provider : 0;

    login_counts_add(login->logins->counts, login->providers.names[i], result);
}

struct login_counts *directory_logins_counts(const struct directory_logins *logins)
{
    return logins->counts;
}

/* --- the end of a login ----------------------------------------------------------------------- */

static void answer_run(struct task *task)
{
    struct login *login = container_of(task, struct login, task);
    struct login_check *check = login->check;
    enum error error = login->error;

    free(login);
    check->cb(check, error);
}

static void judge_guess_run(struct task *task);

static bool is_same_person(const struct login *a, const struct login *b)
{
    return memcmp(a->vote.guess.person, b->vote.guess.person, 8) == 0;
}

/* Answers this login and all that wait with the same password, and resumes those parked for the
 * same person. */
static void finish(struct login *login, enum error error)
{
    struct directory_logins *logins = login->logins;
    const struct login_check *check = login->check;
    struct list *at, *next;

    PRE(login->phase == PHASE_ACTIVE);
    if (login->is_optional && error == ERROR_BUSY) {
        error = ERROR_UNAUTHORIZED;
    }
    login->error = error;
    uv_mutex_lock(&logins->lock);
    list_remove(&login->link);
    for (at = logins->running.next; at != &logins->running; at = next) {
        struct login *other = container_of(at, struct login, link);

        next = at->next;
        if (other->phase == PHASE_DUPLICATE && memcmp(other->check->key, check->key, 32) == 0) {
            list_remove(&other->link);
            other->check->why = check->why;
            other->check->must_change = check->must_change;
            other->check->retry_ms = check->retry_ms;
            other->check->is_delayed = check->is_delayed;
            other->check->is_person = check->is_person;
            other->check->until_ms = check->until_ms;
            other->check->is_offline = check->is_offline;
            other->error = error;
            if (error == OK) {
                login_become(other->check, check->credentials.user, check->revision);
            }
            other->task.run = answer_run;
            mailbox_post(&other->check->worker->mailbox, &other->task);
        } else if (login->is_binding && other->phase == PHASE_PARKED &&
                   is_same_person(other, login)) {
            other->phase = PHASE_ACTIVE;
            other->task.run = judge_guess_run;
            mailbox_post(&other->check->worker->mailbox, &other->task);
        }
    }
    uv_mutex_unlock(&logins->lock);
    memory_wipe(&login->vote.guess, sizeof login->vote.guess);
    answer_run(&login->task);
}

/* Only for a password that the directory has accepted, so this tells nothing to strangers. */
static void ask_for_change(struct login_check *check)
{
    check->must_change = true;
    reason_set(&check->why,
               "this password is temporary or has expired: change it in your company's directory, "
               "then log in with the new one");
}

static void refuse(struct login *login)
{
    login_cache_put(login->logins->cache, login->check, false, 0);
    finish(login, ERROR_UNAUTHORIZED);
}

/* The directory refuses the person, for another reason than a wrong password. Only administrators
 * learn it. */
static void refuse_person(struct login *login, const char *reason)
{
    const struct directory_lookup *lookup = &login->lookup;

    provider_failed(access_provider_failures(login->check->worker->access), lookup->provider,
                    FAILURE_PERSON, "a login as %s was refused: the directory %s reports: %s",
                    lookup->person.user, lookup->provider, reason);
    count(login, RESULT_WRONG);
    refuse(login);
}

/* Does the directory's last answer to this password still count? */
static bool counts_offline(struct login *login)
{
    return login_cache_get(login->logins->cache, login->check, true) == OK;
}

/* The directory could not be asked; its last answer may still count. Otherwise the login gets 503,
 * because a 401 might make users try other passwords and lock their accounts. So does a local
 * user's wrong password, because a different answer would reveal the name. */
static void give_up(struct login *login)
{
    struct login_check *check = login->check;

    count(login, RESULT_SILENT);
    if (counts_offline(login)) {
        check->is_offline = true;
        finish(login, OK);
        return;
    }
    check->why = login->outage;
    finish(login, ERROR_UNAVAILABLE);
}

static void note_outage(struct login *login)
{
    if (!login->has_outage) {
        reason_set(&login->outage, "the directory %s cannot be queried: %.380s",
                   login->lookup.provider, login->lookup.why.text);
    }
    login->has_outage = true;
}

/* --- the account ------------------------------------------------------------------------------ */

/* How long a right password counts while the directory is silent. */
static uint64_t offline_ms(struct catalog_txn *txn, const char *name)
{
    struct identity_provider provider;
    json_t *object = NULL;
    uint64_t ms = 0;

    if (catalog_provider(txn, bytes_of_string(name), &provider) == OK &&
        json_parse(provider.settings, PROVIDER_SETTINGS_SIZE, &object, NULL) == OK) {
        ms = directory_offline_ms(object);
        json_decref(object);
    }
    return ms;
}

/* The password was right: log in, unless the account is blocked here. */
static void let_in(struct login *login, const char *user)
{
    struct login_check *check = login->check;
    struct user_record record;
    struct catalog_txn txn;
    bool is_here, may;

    catalog_read(check->worker->catalog, &txn);
    is_here = catalog_user(&txn, bytes_of_string(user), &record) == OK;
    may = is_here && !record.is_blocked;
    if (may) {
        login->offline_ms = offline_ms(&txn, login->lookup.provider);
    }
    catalog_read_end(&txn);
    if (!is_here) { /* The account was stored, but this node is behind. */
        finish(login, fail(&check->why, ERROR_UNAVAILABLE,
                           "this node does not have the new account yet; try again"));
        return;
    }
    if (!may) {
        count(login, RESULT_DENIED);
        refuse(login);
        return;
    }
    count(login, RESULT_RIGHT);
    logins_worked(check);
    login_become(check, bytes_of_string(user), record.revision);
    check->until_ms = clock_monotonic_ms() + DIRECTORY_RIGHT_MS;
    login_cache_put(login->logins->cache, check, true, login->offline_ms);
    finish(login, OK);
}

static void stored_cb(struct control_propose *propose, enum error error,
                      const struct command_result *result)
{
    struct login *login = propose->data;
    struct login_check *check = login->check;
    char user[ACTOR_MAX + 1] = "";

    if (error == OK && result->error == OK) {
        struct unpacker in;
        struct bytes name;

        unpack_start(&in, result->body);
        name = unpack_string(&in, ACTOR_MAX);
        snprintf(user, sizeof user, BYTES_FMT, BYTES_ARG(name));
        let_in(login, user);
        return;
    }
    if (error != OK) {
        finish(login, fail(&check->why, ERROR_UNAVAILABLE,
                           "the account cannot be stored without a quorum; try again"));
        return;
    }
    check->why = result->why;
    count(login, RESULT_DENIED);
    finish(login, ERROR_DENIED);
}

static void store_account(struct login *login, const char *user)
{
    const struct directory_lookup *lookup = &login->lookup;
    const struct external_identity person = {
        .user = bytes_of_string(user),
        .provider = bytes_of_string(lookup->provider),
        .id = bytes_of(lookup->person.id, lookup->person.id_size),
        .groups = bytes_of(lookup->groups.mapped, lookup->groups.n_mapped * EXTERNAL_GROUP_SIZE)};
    struct command_id id;

    command_id_make(&id);
    login->propose.data = login;
    buffer_init(&login->propose.bytes, COMMAND_SIZE_MAX);
    command_external_put(&login->propose.bytes, &id, person.user, &person);
    control_propose(login->check->worker, &login->propose, stored_cb);
}

/* The password was right. */
static void admit(struct login *login)
{
    struct catalog_txn txn;
    char user[ACTOR_MAX + 1];
    struct reason why;
    enum admission admission;

    catalog_read(login->check->worker->catalog, &txn);
    admission = directory_admission(&txn, &login->lookup, user, &why);
    catalog_read_end(&txn);
    if (admission == ADMISSION_SAME) {
        let_in(login, user);
    } else if (admission == ADMISSION_CHANGED || admission == ADMISSION_TAKEN) {
        store_account(login, user); /* apply decides about the name: this node may be behind. */
    } else if (admission == ADMISSION_CLOSED) {
        if (login->lookup.person.state == PERSON_RENEWAL) {
            ask_for_change(login->check);
        }
        refuse_person(login, why.text);
    } else if (admission == ADMISSION_HIDDEN) {
        login->outage = why;
        give_up(login);
    } else {
        login->check->why = why;
        count(login, RESULT_DENIED);
        finish(login, ERROR_DENIED);
    }
}

/* --- the password ----------------------------------------------------------------------------- */

static void make_guess(struct login *login, const char *stamp)
{
    const struct directory_lookup *lookup = &login->lookup;

    guess_make(login->check->worker->catalog, lookup->provider,
               bytes_of(lookup->person.id, lookup->person.id_size), stamp,
               login->check->credentials.password, &login->vote.guess);
    login->vote.may_be_old = stamp[0] == '\0' || login->is_first;
}

static void password_cb(struct directory_lookup *lookup)
{
    struct login *login = lookup->data;

    if (lookup->error == OK) {
        lockout_guard_settle(&login->vote, GOSSIP_GUESS_WORKED);
        if (lookup->person.is_stamp_vague && !login->is_first) { /* Its stamp after a wrong one. */
            make_guess(login, STAMP_FIRST);
            lockout_guard_settle(&login->vote, GOSSIP_GUESS_WORKED);
        }
    } else if (lookup->error == ERROR_UNAUTHORIZED) {
        lockout_guard_settle(&login->vote, GOSSIP_GUESS_WRONG);
    } else if (!lookup->is_unclear) {
        lockout_guard_settle(&login->vote, GOSSIP_GUESS_LOST);
    }
    if (lookup->error == OK) {
        admit(login);
    } else if (lookup->error == ERROR_UNAUTHORIZED && lookup->is_account_refused) {
        refuse_person(login, lookup->why.text);
    } else if (lookup->error == ERROR_UNAUTHORIZED) {
        LOG_WARN("a login as %s was refused by the directory %s: %s", lookup->person.user,
                 lookup->provider, lookup->why.text);
        count(login, RESULT_WRONG);
        refuse(login);
    } else {
        note_outage(login);
        give_up(login);
    }
}

/* Is a directory checking another password of this person? Call with the lock held. */
static bool is_busy(const struct login *login)
{
    const struct list *running = &login->logins->running;

    for (const struct list *at = running->next; at != running; at = at->next) {
        const struct login *other = container_of(at, struct login, link);

        if (other != login && other->is_binding && is_same_person(other, login)) {
            return true;
        }
    }
    return false;
}

static void ask_password(struct login *login)
{
    struct directory_lookup *lookup = &login->lookup;

    PRE(login->is_binding && login->vote.decision == GUESS_NEW);
    lookup->kind = LOOKUP_PASSWORD;
    lookup->until_ms = login->until_ms;
    lookup->password = login->check->credentials.password;
    directory_request_send(&login->request, login->check->worker, login->logins->directories,
                           lookup, password_cb);
}

static void judged_cb(struct guess_vote *vote)
{
    struct login *login = vote->data;

    if (vote->decision == GUESS_TOO_MANY && login->lookup.person.is_stamp_vague &&
        !login->is_first) { /* Strangers' wrong ones may have changed the stamp. */
        login->is_first = true;
        make_guess(login, STAMP_FIRST);
        lockout_guard_ask(login->logins->guard, login->check->worker, vote, judged_cb);
    } else if (vote->decision == GUESS_NEW) {
        ask_password(login);
    } else if (vote->decision == GUESS_KNOWN) {
        count(login, RESULT_WRONG);
        refuse(login);
    } else if (vote->tally.has_worked && counts_offline(login)) {
        login->check->is_offline = true; /* The directory must not be asked: as if it was silent. */
        count(login, RESULT_SILENT);
        finish(login, OK);
    } else {
        login->check->is_delayed = true;
        login->check->is_person = vote->decision == GUESS_TOO_MANY;
        login->check->retry_ms = vote->retry_ms;
        count(login, RESULT_TOO_MANY);
        finish(login, ERROR_BUSY);
    }
}

static void judge_guess(struct login *login)
{
    struct directory_logins *logins = login->logins;
    struct deadline all = {login->until_ms, NULL};

    uv_mutex_lock(&logins->lock);
    login->is_binding = !is_busy(login);
    login->phase = login->is_binding ? PHASE_ACTIVE : PHASE_PARKED;
    uv_mutex_unlock(&logins->lock);
    if (login->is_binding) {
        login->vote.data = login;
        login->vote.until_ms = clock_monotonic_ms() + deadline_left_ms(&all) / 2;
        lockout_guard_ask(logins->guard, login->check->worker, &login->vote, judged_cb);
    }
}

static void judge_guess_run(struct task *task)
{
    judge_guess(container_of(task, struct login, task));
}

/* --- the person ------------------------------------------------------------------------------- */

static void ask_next(struct login *login);

static void found_cb(struct directory_lookup *lookup)
{
    struct login *login = lookup->data;
    enum person_state state = lookup->person.state;

    login->until_ms += lookup->names_ms;
    /* Only the right password learns that the state is hidden, and so that the name exists. */
    if (lookup->error == OK && person_is_gone(state)) {
        refuse_person(login, person_state_text(state));
    } else if (lookup->error == OK) {
        make_guess(login, lookup->person.stamp);
        judge_guess(login);
    } else {
        if (lookup->error != ERROR_NOT_FOUND) {
            note_outage(login);
        }
        login->provider++;
        ask_next(login);
    }
}

static void ask_next(struct login *login)
{
    struct directory_lookup *lookup = &login->lookup;
    struct deadline all = {login->until_ms, NULL};

    if (login->provider < login->providers.n) {
        snprintf(lookup->provider, sizeof lookup->provider, "%s",
                 login->providers.names[login->provider]);
        lookup->data = login;
        lookup->kind = LOOKUP_PERSON;
        /* Divide the remaining time equally among the remaining directories. */
        lookup->until_ms = clock_monotonic_ms() +
                           deadline_left_ms(&all) / (login->providers.n - login->provider);
        lookup->typed = login->check->credentials.user;
        directory_request_send(&login->request, login->check->worker, login->logins->directories,
                               lookup, found_cb);
    } else if (login->has_outage) {
        give_up(login);
    } else {
        count(login, RESULT_WRONG);
        refuse(login);
    }
}

/* --- the beginning ---------------------------------------------------------------------------- */

static bool find_duplicate(const struct login *login)
{
    const struct list *running = &login->logins->running;

    for (const struct list *at = running->next; at != running; at = at->next) {
        const struct login *other = container_of(at, struct login, link);

        if (other->phase != PHASE_DUPLICATE &&
            memcmp(other->check->key, login->check->key, 32) == 0) {
            return true;
        }
    }
    return false;
}

bool directory_login_may(const struct login_check *check)
{
    const struct directory_logins *logins = logins_directory(access_logins(check->worker->access));
    struct identity_provider provider;
    struct catalog_txn txn;
    bool is_there = false;

    if (logins->directories != NULL) {
        catalog_read(check->worker->catalog, &txn);
        PROVIDER_FOR_EACH (provider, &txn) {
            is_there |= provider.kind == PROVIDER_DIRECTORY;
        }
        catalog_read_end(&txn);
    }
    return is_there;
}

bool directory_login_start(struct login_check *check, enum error *status)
{
    struct directory_logins *logins = logins_directory(access_logins(check->worker->access));
    struct catalog_txn txn;
    struct login *login;
    bool is_duplicate;

    *status = ERROR_UNAUTHORIZED;
    if (logins->directories == NULL) {
        return true;
    }
    *status = login_cache_get(logins->cache, check, false);
    if (*status != ERROR_CANCELED) {
        if (check->must_change) {
            ask_for_change(check);
        }
        return true;
    }
    login = memory_zero(sizeof *login);
    login->logins = logins;
    login->check = check;
    /* Anybody can type any name, so the client's network stands for the account. */
    login->lookup.client = hash_bytes(0, bytes_of(check->network, sizeof check->network));
    login->until_ms = clock_monotonic_ms() + LOOKUP_MS;
    catalog_read(check->worker->catalog, &txn);
    login_providers_find(&txn, check->credentials.user, &login->providers);
    login->is_optional = check->is_known && !login->providers.is_linked;
    catalog_read_end(&txn);
    if (login->providers.n == 0) {
        free(login);
        *status = ERROR_UNAUTHORIZED;
        return true;
    }
    uv_mutex_lock(&logins->lock);
    is_duplicate = find_duplicate(login);
    login->phase = is_duplicate ? PHASE_DUPLICATE : PHASE_ACTIVE;
    list_append(&logins->running, &login->link);
    uv_mutex_unlock(&logins->lock);
    if (!is_duplicate) {
        ask_next(login);
    }
    return false;
}
