/* The cache of checked passwords, and the queue for hashing the others. One check:
 *
 *   start --cached, throttled, or no place in the queue--> answered at once
 *     +--the same password is being checked--> answered with that result
 *   waiting --a free thread--> running --> cached, answered
 *     `--a more deserving check needs its place--> ERROR_BUSY
 *
 * A password that is wrong here goes on to the directories (deliver()). The caller owns the check
 * until its callback, which runs on the loop of its worker. The lists are shared by all workers, so
 * a check that another worker starts or answers gets a task in its mailbox. */

#include "node/access/logins.h"

#include "base/assert.h"
#include "base/bcrypt.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/pool.h"
#include "base/random.h"
#include "node/access/access.h"
#include "node/access/attempts.h"
#include "node/access/credentials.h"
#include "node/access/directory_login.h"
#include "node/access/issuers/jwt.h"
#include "node/access/job_login.h"
#include "node/access/login_gossip.h"
#include "node/access/robot_key.h"
#include "node/access/timing_mask.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A password that was checked against this revision of its user. */
struct slot {
    uint8_t mac[32];
    uint64_t revision;
    uint64_t until_ms; /* 0: the slot is free. */
};

struct logins {
    uv_mutex_t lock; /* Protects everything below except gossip. */
    uint8_t key[32];
    struct slot right[LOGINS_CACHE_MAX], wrong[LOGINS_CACHE_MAX]; /* Direct-mapped by the mac. */
    struct attempts *attempts;
    struct list waiting, running; /* Lists of checks. */
    unsigned n_running, n_repeats;
    unsigned n_favored, n_others; /* Waiting checks. */
    struct login_gossip *gossip;
    struct directory_logins *external;
    struct timing_mask *timing_mask;
};

struct logins *logins_open(void)
{
    struct logins *logins = memory_zero(sizeof *logins);

    CHECK(uv_mutex_init(&logins->lock) == 0);
    random_bytes(logins->key, sizeof logins->key);
    logins->attempts = attempts_open();
    logins->gossip = login_gossip_open();
    logins->external = directory_logins_open();
    logins->timing_mask = timing_mask_open();
    list_init(&logins->waiting);
    list_init(&logins->running);
    return logins;
}

void logins_close(struct logins *logins)
{
    PRE(list_is_empty(&logins->running) && list_is_empty(&logins->waiting));
    timing_mask_close(logins->timing_mask);
    directory_logins_close(logins->external);
    login_gossip_close(logins->gossip);
    attempts_close(logins->attempts);
    uv_mutex_destroy(&logins->lock);
    memory_wipe(logins, sizeof *logins);
    free(logins);
}

/* --- known results ---------------------------------------------------------------------------- */

static struct slot *slot_of(struct slot *slots, const uint8_t mac[32])
{
    return &slots[(mac[0] * 256u + mac[1]) % LOGINS_CACHE_MAX];
}

static bool is_remembered(struct slot *slots, const struct login_check *check, uint64_t now_ms)
{
    const struct slot *slot = slot_of(slots, check->key);

    return slot->until_ms > now_ms && slot->revision == check->revision &&
           password_hash_equal(slot->mac, check->key);
}

static void remember(struct slot *slots, const struct login_check *check, uint64_t until_ms)
{
    struct slot *slot = slot_of(slots, check->key);

    memcpy(slot->mac, check->key, sizeof slot->mac);
    slot->revision = check->revision;
    slot->until_ms = until_ms;
}

static void hear(void *data, const uint8_t pair[16], enum login_gossip_kind kind)
{
    struct logins *logins = data;

    if (kind == GOSSIP_WORKED) {
        attempts_worked(logins->attempts, pair, clock_monotonic_ms());
    } else if (kind == GOSSIP_WRONG) {
        attempts_heard(logins->attempts, pair, clock_monotonic_ms());
    } else if (kind == GOSSIP_REFUSED) {
        timing_mask_hear(logins->timing_mask, pair);
    }
}

void logins_worked(const struct login_check *check)
{
    struct logins *logins = access_logins(check->worker->access);

    if (check->is_counted) {
        uv_mutex_lock(&logins->lock);
        attempts_worked(logins->attempts, check->origin.pair, clock_monotonic_ms());
        uv_mutex_unlock(&logins->lock);
        logins_tell(check->worker, check->origin.pair, GOSSIP_WORKED);
    }
}

void logins_tell(struct worker *worker, const uint8_t pair[16], enum login_gossip_kind kind)
{
    login_gossip_tell(access_logins(worker->access)->gossip, worker, pair, kind);
}

struct directory_logins *logins_directory(struct logins *logins)
{
    return logins->external;
}

struct timing_mask *logins_timing_mask(struct logins *logins)
{
    return logins->timing_mask;
}

bool logins_hear(struct logins *logins, struct bytes gossip)
{
    bool is_good;

    uv_mutex_lock(&logins->lock);
    is_good = login_gossip_read(gossip, hear, logins);
    uv_mutex_unlock(&logins->lock);
    return is_good;
}

/* --- the queue -------------------------------------------------------------------------------- */

/* Returns the list's check of the same password, or NULL. */
static struct login_check *find_same(struct list *checks, const struct login_check *check)
{
    LIST_FOR_EACH (at, checks) {
        struct login_check *other = container_of(at, struct login_check, link);

        if (other->revision == check->revision && password_hash_equal(other->key, check->key)) {
            return other;
        }
    }
    return NULL;
}

static void leave_queue(struct logins *logins, struct login_check *check)
{
    PRE((check->is_favored ? logins->n_favored : logins->n_others) > 0);
    list_remove(&check->link);
    logins->n_favored -= check->is_favored;
    logins->n_others -= !check->is_favored;
}

/* The waiting check to serve next, or (is_last) the one to drop if another needs its place: see the
 * header. NULL: there is none. */
static struct login_check *choose(struct logins *logins, bool is_last)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct login_check *chosen = NULL;
    unsigned least = 0;

    for (struct list *at = logins->waiting.next; at != &logins->waiting; at = at->next) {
        struct login_check *check = container_of(at, struct login_check, link);
        unsigned load =
            check->is_from_known ? 0 : 1 + attempts_load(logins->attempts, &check->origin, now_ms);

        if (is_last && check->is_favored) {
            continue;
        }
        if (chosen == NULL || (is_last ? load >= least : load < least)) {
            chosen = check;
            least = load;
        }
    }
    return chosen;
}

/* The answer from this cluster's own passwords; a directory may know the password, too. */
static void deliver(struct login_check *check, enum error error)
{
    if (error != ERROR_UNAUTHORIZED || directory_login_start(check, &error)) {
        check->cb(check, error);
    }
}

static void answer_run(struct task *task)
{
    struct login_check *check = container_of(task, struct login_check, task);

    deliver(check, check->answer);
}

/* Answer a check on its own worker's loop. */
static void answer(struct login_check *check, enum error error)
{
    check->answer = error;
    check->retry_ms = 1000;
    check->task.run = answer_run;
    mailbox_post(&check->worker->mailbox, &check->task);
}

static void answer_repeats(struct logins *logins, struct login_check *check, enum error error)
{
    LIST_FOR_EACH (at, &check->repeats) {
        list_remove(at);
        logins->n_repeats--;
        answer(container_of(at, struct login_check, link), error);
    }
}

/* Runs in libuv's pool. */
static void hash_work(struct pool_work *work)
{
    struct login_check *check = container_of(work, struct login_check, work);
    uint8_t hash[PASSWORD_HASH_SIZE];
    bool is_equal;

    if (password_hash(check->credentials.password, check->salt, hash) != OK) {
        return;
    }
    is_equal = password_hash_equal(hash, check->hash);
    if (check->imported[0] != '\0') {
        is_equal = bcrypt_check(check->credentials.password, bytes_of_string(check->imported));
        memcpy(check->hash, hash, sizeof hash);
    }
    check->is_right = is_equal && check->is_known;
    memory_wipe(hash, sizeof hash);
}

static void hash_done_cb(struct pool_work *work);

/* Runs on the loop of the check's worker. */
static void hash_start(struct task *task)
{
    struct login_check *check = container_of(task, struct login_check, task);

    pool_start(&check->worker->loop, &check->work, hash_work, hash_done_cb);
}

/* While the pool has a free place, start the next check on its own worker's loop. */
static void start_next(struct logins *logins)
{
    struct login_check *next;

    while (logins->n_running < LOGINS_HASHES_MAX && (next = choose(logins, false)) != NULL) {
        leave_queue(logins, next);
        list_append(&logins->running, &next->link);
        logins->n_running++;
        next->task.run = hash_start;
        mailbox_post(&next->worker->mailbox, &next->task);
    }
}

/* --- imported passwords ----------------------------------------------------------------------- */

static void rehashed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *)
{
    struct login_check *check = propose->data;

    (void)error; /* The next login tries again. */
    free(propose);
    check->cb(check, OK);
}

/* The password was right: store it with our own hash before the user is let in. Otherwise a session
 * that began before would end with the old record. */
static void rehash(struct login_check *check)
{
    struct control_propose *propose = memory_zero(sizeof *propose);
    const struct user_record user = {.name = check->credentials.user,
                                     .salt = bytes_of(check->salt, sizeof check->salt),
                                     .hash = bytes_of(check->hash, sizeof check->hash),
                                     .revision = check->revision};
    struct command_id id;

    command_id_make(&id);
    propose->data = check;
    buffer_init(&propose->bytes, COMMAND_SIZE_MAX);
    command_user_rehash(&propose->bytes, &id, user.name, &user);
    control_propose(check->worker, propose, rehashed_cb);
}

/* --- the end of a check ----------------------------------------------------------------------- */

static void hash_done_cb(struct pool_work *work)
{
    struct login_check *check = container_of(work, struct login_check, work);
    struct logins *logins = access_logins(check->worker->access);
    uint64_t now_ms = clock_monotonic_ms();

    uv_mutex_lock(&logins->lock);
    CHECK(logins->n_running > 0 && logins->n_running <= LOGINS_HASHES_MAX);
    list_remove(&check->link);
    logins->n_running--;
    if (check->is_right) {
        remember(logins->right, check, UINT64_MAX);
        attempts_worked(logins->attempts, check->origin.pair, now_ms);
    } else {
        remember(logins->wrong, check, now_ms + LOGINS_WRONG_MS);
    }
    answer_repeats(logins, check, check->is_right ? OK : ERROR_UNAUTHORIZED);
    start_next(logins);
    uv_mutex_unlock(&logins->lock);
    if (check->is_right || check->is_counted) {
        login_gossip_tell(logins->gossip, check->worker, check->origin.pair,
                          check->is_right ? GOSSIP_WORKED : GOSSIP_WRONG);
    }
    if (check->is_right && check->imported[0] != '\0') {
        rehash(check);
        return;
    }
    deliver(check, check->is_right ? OK : ERROR_UNAUTHORIZED);
}

/* Find a place for the check. If the queue is full, it may take the place of the check that would
 * be served last. */
static bool find_place(struct logins *logins, const struct login_check *check, uint64_t now_ms)
{
    struct login_check *last;

    if (check->is_favored) {
        return logins->n_favored < 2 * LOGINS_KNOWN_MAX;
    }
    if (logins->n_others < LOGINS_QUEUE_MAX) {
        return true;
    }
    last = choose(logins, true);
    CHECK(last != NULL);
    if (attempts_load(logins->attempts, &last->origin, now_ms) <=
        attempts_load(logins->attempts, &check->origin, now_ms)) {
        return false;
    }
    leave_queue(logins, last);
    answer_repeats(logins, last, ERROR_BUSY);
    answer(last, ERROR_BUSY);
    return true;
}

/* A repeated password costs no hashing. But anybody can repeat one, and must not take all places.
 */
static bool join_same(struct logins *logins, struct login_check *first, bool is_waiting,
                      struct login_check *check)
{
    unsigned factor = check->is_from_known ? 2 : 1;

    if (logins->n_repeats >= factor * LOGINS_REPEATS_MAX) {
        return false;
    }
    if (is_waiting && !first->is_favored && logins->n_favored < factor * LOGINS_KNOWN_MAX) {
        first->is_favored = true;
        logins->n_favored++;
        logins->n_others--;
    }
    first->is_from_known |= check->is_from_known;
    list_append(&first->repeats, &check->link);
    logins->n_repeats++;
    return true;
}

/* ERROR_CANCELED: the check waits for its turn. */
static enum error enter(struct logins *logins, struct login_check *check)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct login_check *first, *waiting;

    if (check->is_known && is_remembered(logins->right, check, now_ms)) {
        return OK;
    }
    if (is_remembered(logins->wrong, check, now_ms)) {
        return ERROR_UNAUTHORIZED;
    }
    waiting = find_same(&logins->waiting, check);
    first = waiting != NULL ? waiting : find_same(&logins->running, check);
    check->retry_ms =
        first != NULL ? 0 : attempts_wait_ms(logins->attempts, check->origin.pair, now_ms);
    check->is_delayed = check->retry_ms > 0;
    if (check->is_delayed) {
        return ERROR_BUSY;
    }
    check->is_favored = check->is_from_known =
        attempts_is_known(logins->attempts, check->origin.pair, now_ms);
    check->is_counted = false;
    check->retry_ms = 1000;
    if (first != NULL) {
        return join_same(logins, first, waiting != NULL, check) ? ERROR_CANCELED : ERROR_BUSY;
    }
    if (!find_place(logins, check, now_ms)) {
        return ERROR_BUSY;
    }
    check->is_counted = attempts_begin(logins->attempts, &check->origin, check->key, now_ms);
    list_init(&check->repeats);
    list_append(&logins->waiting, &check->link);
    logins->n_favored += check->is_favored;
    logins->n_others += !check->is_favored;
    start_next(logins);
    return ERROR_CANCELED;
}

/* Read the user's salt, hash and revision; zeros for an unknown user and for one without a password
 * here: a robot, or an account from a directory. */
static void look_up(struct worker *worker, struct login_check *check)
{
    static const uint8_t no_hash[PASSWORD_HASH_SIZE];
    struct catalog_txn txn;
    struct user_record user;
    struct bytes imported;

    memset(check->imported, 0, sizeof check->imported);
    memset(check->salt, 0, sizeof check->salt);
    memset(check->hash, 0, sizeof check->hash);
    check->revision = 0;
    check->is_known = false;
    catalog_read(worker->catalog, &txn);
    if (catalog_user(&txn, check->credentials.user, &user) == OK &&
        user.salt.size == sizeof check->salt && user.hash.size == sizeof check->hash) {
        memcpy(check->salt, user.salt.data, sizeof check->salt);
        memcpy(check->hash, user.hash.data, sizeof check->hash);
        check->revision = user.revision;
        check->is_known = true;
    }
    if (check->is_known && catalog_imported(&txn, check->credentials.user, &imported) == OK &&
        imported.size < sizeof check->imported) {
        memcpy(check->imported, imported.data, imported.size);
        random_bytes(check->salt, sizeof check->salt);
    } else if (memcmp(check->hash, no_hash, sizeof no_hash) == 0) {
        check->revision = 0; /* There is no password here to compare with. */
        check->is_known = false;
    }
    catalog_read_end(&txn);
}

/* --- keys ------------------------------------------------------------------------------------- */

/* Only the holder of a key learns these reasons, so they tell strangers nothing about names. */
static enum error refuse_key(struct login_check *check, const struct login_key *key,
                             const char *state, const char *advice)
{
    if (!check->is_told) {
        LOG_WARN("a login as " BYTES_FMT " was refused: the key " BYTES_FMT "... %s",
                 BYTES_ARG(check->credentials.user), BYTES_ARG(key->name), state);
    }
    check->is_told = true;
    return fail(&check->why, ERROR_UNAUTHORIZED, "this key %s: %s", state, advice);
}

/* People log in with what their directory or provider calls them, with a key as with a password. */
static bool is_owner(struct bytes typed, const struct login_key *key)
{
    char here[ACCOUNT_NAME_PLAIN_MAX + 1];

    return bytes_equal(key->owner, typed) ||
           bytes_equal(key->owner, account_name_from_outside(typed, here));
}

static enum error judge_key(struct login_check *check, struct catalog_txn *txn,
                            const struct login_key *key)
{
    char ended[CLOCK_TEXT_MAX], state[CLOCK_TEXT_MAX + 16];

    if (!is_owner(check->credentials.user, key)) {
        return refuse_key(check, key, "belongs to another user",
                          "log in with the user name that it was created for");
    }
    if (key->ends_ms > agreed_time_ms(check->worker)) {
        credentials_become(&check->credentials, key->owner);
        return OK;
    }
    clock_format(key->ends_ms, ended);
    snprintf(state, sizeof state, "expired on %s", ended);
    return refuse_key(check, key, state,
                      catalog_is_robot(txn, key->owner)
                          ? "it has expired or was replaced. Use the robot's newest key, or ask an "
                            "administrator for one (\"caisson robot rotate\")"
                          : "it has expired. Get a new one with \"caisson login\"");
}

static enum error check_key(struct login_check *check)
{
    struct bytes hash = bytes_of(check->key, sizeof check->key);
    struct catalog_txn txn;
    struct login_key key;
    enum error error;

    robot_key_hash(check->credentials.password, check->key);
    catalog_read(check->worker->catalog, &txn);
    if (catalog_login_key(&txn, hash, &key) == OK) {
        error = judge_key(check, &txn, &key);
        check->is_limited = key.may_be_limited;
    } else if (catalog_key(&txn, hash, &key) == OK) {
        error = refuse_key(check, &key, "belongs to a disabled account",
                           "the directory or single sign-on provider no longer confirms the "
                           "account. If you still have an account there, run \"caisson login\"");
    } else {
        error = fail(&check->why, ERROR_UNAUTHORIZED,
                     "this key is unknown: it has expired, was revoked or replaced, or belongs to "
                     "another registry. Get a new one with \"caisson login\", or for a robot, from "
                     "an administrator");
    }
    catalog_read_end(&txn);
    return error;
}

/* --- a check ---------------------------------------------------------------------------------- */

/* Continues login_check_start() after look_up(). */
static bool check_begin(struct login_check *check, enum error *status)
{
    struct logins *logins = access_logins(check->worker->access);

    check->is_right = false;
    check->until_ms = 0;
    list_init(&check->link);
    password_mac(bytes_of(logins->key, sizeof logins->key), buffer_view(&check->credentials.text),
                 check->key);
    /* Robots, and most people of a directory, have no password here. */
    if (!check->is_known && directory_login_may(check)) {
        return directory_login_start(check, status);
    }
    attempt_origin_of(check->credentials.user, check->network, check->revision, &check->origin);
    uv_mutex_lock(&logins->lock);
    *status = enter(logins, check);
    uv_mutex_unlock(&logins->lock);
    return *status == ERROR_UNAUTHORIZED ? directory_login_start(check, status)
                                         : *status != ERROR_CANCELED;
}

bool login_check_start(struct worker *worker, struct login_check *check, enum error *status,
                       login_check_cb cb)
{
    PRE(check->credentials.user.size > 0 && check->credentials.password.size > 0);
    check->worker = worker;
    check->cb = cb;
    check->begun_ms = clock_monotonic_ms();
    check->is_key = robot_key_is_one(check->credentials.password);
    if (check->is_key) {
        *status = check_key(check);
        return true;
    }
    check->is_token = jwt_is_one(check->credentials.password);
    if (check->is_token) {
        return job_login_check(check, status);
    }
    look_up(worker, check);
    return check_begin(check, status);
}

bool login_check_again(struct login_check *check, enum error *status)
{
    uint64_t revision = check->revision;
    bool was_known = check->is_known;

    if (check->is_key) {
        *status = check_key(check);
        return true;
    }
    if (check->is_token) {
        return job_login_check(check, status);
    }
    look_up(check->worker, check);
    if (check->is_known == was_known && (!was_known || check->revision == revision)) {
        return directory_login_start(check, status); /* A directory may have been added. */
    }
    return check_begin(check, status);
}
