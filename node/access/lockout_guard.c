/* One vote on whether a guess (a password that may be wrong) is sent to a directory:
 *
 *   begin --> ask the next member --agrees, or is silent--> none left --> GUESS_NEW
 *     ^         |            |
 *     |     GUESS_WAIT       `--it refuses, or the tally is at the limit--> that decision
 *     |         |
 *     `--pause--' (until the deadline)
 *
 * A member that agrees has counted the guess, so a round that ends without GUESS_NEW takes it back
 * from all of them. The caller owns the vote, which runs on its worker's loop and
 * waits for one request or timer at a time. The guard is shared by all workers, under its lock. */

#include "node/access/lockout_guard.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/access/failed_attempts.h"
#include "node/access/guess_tally.h"
#include "node/access/login_gossip.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "raft/consensus.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned PAUSE_MS = 50;    /* Delay before asking the others again after GUESS_WAIT. */
constexpr unsigned SILENT_MS = 2000; /* A member that is silent for longer counts as absent. */
/* A round collects its tally over time. If the person logs in meanwhile, it has attempts from
 * before and after, which never counted together. So a password that worked gets this many more
 * rounds. */
constexpr unsigned RECOUNTS_MAX = 3;

/* Statuses of the answer to another node. 403 would be ambiguous: members refuse requests of nodes
 * they do not know yet with it. */
static const unsigned statuses[] = {
    [GUESS_NEW] = 204, [GUESS_KNOWN] = 401, [GUESS_WAIT] = 409, [GUESS_TOO_MANY] = 429};

static_assert(sizeof(struct guess) == 16, "a guess travels as a pair of the gossip");

struct lockout_guard {
    uv_mutex_t lock;
    struct failed_attempts *failed_attempts;
    struct login_gossip *gossip; /* Its own, which a flood of other logins cannot fill. */
};

struct lockout_guard *lockout_guard_open(void)
{
    struct lockout_guard *guard = memory_zero(sizeof *guard);

    CHECK(uv_mutex_init(&guard->lock) == 0);
    guard->failed_attempts = failed_attempts_open();
    guard->gossip = login_gossip_open();
    return guard;
}

void lockout_guard_close(struct lockout_guard *guard)
{
    login_gossip_close(guard->gossip);
    failed_attempts_close(guard->failed_attempts);
    uv_mutex_destroy(&guard->lock);
    free(guard);
}

/* --- this node -------------------------------------------------------------------------------- */

/* On GUESS_NEW, the guess counts from now on. The asking node applies the limit to its tally. */
static enum guess_decision judge(struct lockout_guard *guard, const struct guess *guess,
                                 uint64_t vote, struct guess_tally *tally, uint64_t *retry_ms)
{
    enum guess_decision decision;
    uint64_t now_ms;

    uv_mutex_lock(&guard->lock);
    now_ms = clock_monotonic_ms(); /* Read under the lock: not before the time of a stored guess. */
    failed_attempts_tally(guard->failed_attempts, guess, now_ms, tally);
    decision = failed_attempts_judge(guard->failed_attempts, guess, FAILED_ATTEMPTS_MAX + 1, now_ms,
                                     retry_ms);
    if (decision == GUESS_NEW) {
        failed_attempts_add(guard->failed_attempts, guess, vote, false, now_ms);
    }
    uv_mutex_unlock(&guard->lock);
    return decision;
}

static void record(struct lockout_guard *guard, const uint8_t pair[16],
                   enum login_gossip_kind gossip, uint64_t vote)
{
    struct guess guess;

    PRE(gossip >= GOSSIP_GUESS_WRONG && gossip <= GOSSIP_GUESS_LOST);
    memcpy(&guess, pair, sizeof guess);
    uv_mutex_lock(&guard->lock);
    if (gossip == GOSSIP_GUESS_WORKED) {
        failed_attempts_worked(guard->failed_attempts, &guess, vote);
    } else if (gossip == GOSSIP_GUESS_LOST) {
        failed_attempts_remove(guard->failed_attempts, &guess, vote);
    } else {
        failed_attempts_add(guard->failed_attempts, &guess, vote, true, clock_monotonic_ms());
    }
    uv_mutex_unlock(&guard->lock);
}

struct hearing {
    struct lockout_guard *guard;
    struct bytes votes; /* Those that are left. */
    bool is_good;
};

static void hear_vote(void *data, const uint8_t pair[16], enum login_gossip_kind gossip)
{
    struct hearing *hearing = data;
    uint64_t vote = 0;

    hearing->is_good = hearing->is_good && gossip >= GOSSIP_GUESS_WRONG &&
                       gossip <= GOSSIP_GUESS_LOST && hearing->votes.size >= 16 &&
                       hex_parse_u64(bytes_slice(hearing->votes, 0, 16), &vote) && vote != 0;
    if (hearing->is_good) {
        hearing->votes = bytes_slice(hearing->votes, 16, hearing->votes.size);
        record(hearing->guard, pair, gossip, vote);
    }
}

bool lockout_guard_hear_votes(struct lockout_guard *guard, struct bytes gossip, struct bytes votes)
{
    struct hearing hearing = {guard, votes, true};

    return login_gossip_read(gossip, hear_vote, &hearing) && hearing.is_good &&
           hearing.votes.size == 0;
}

static void tell(const struct guess_vote *vote, enum login_gossip_kind gossip, uint64_t id)
{
    uint8_t pair[16];

    memcpy(pair, &vote->guess, sizeof pair);
    record(vote->guard, pair, gossip, id);
    login_gossip_tell_vote(vote->guard->gossip, vote->worker, pair, gossip, id);
}

void lockout_guard_settle(const struct guess_vote *vote, enum login_gossip_kind gossip)
{
    /* A login ends only attempts that were known as refused before it: the directory may have seen
     * all others after it. */
    for (size_t i = 0; gossip == GOSSIP_GUESS_WORKED && i < GUESS_TALLY_MAX; i++) {
        uint64_t refused = guess_tally_refused(&vote->tally, i);

        if (refused != 0) {
            tell(vote, gossip, refused);
        }
    }
    tell(vote, gossip, vote->id);
}

unsigned lockout_guard_answer(struct lockout_guard *guard, struct bytes text, struct bytes id,
                              struct guess_tally *tally, uint64_t *retry_ms)
{
    uint8_t pair[16];
    struct guess guess;
    uint64_t vote = 0;

    if (!hex_parse(text, pair, sizeof pair) || !hex_parse_u64(id, &vote) || vote == 0) {
        return 0;
    }
    memcpy(&guess, pair, sizeof guess);
    return statuses[judge(guard, &guess, vote, tally, retry_ms)];
}

/* --- all members ------------------------------------------------------------------------------ */

/* Asking a machine that is off takes seconds, so first check whether the log heard from it
 * recently. After a start it has heard from nobody yet: members then have to be asked. */
static bool is_silent(struct worker *worker, uint64_t member)
{
    const struct member_status *status;
    struct consensus_status log;

    if (peers_is_down(worker->peers, member)) {
        return true;
    }
    control_status(worker->control, &log);
    status = consensus_find_member(&log, member);
    return status != NULL && status->heard_ms_ago >= SILENT_MS &&
           status->heard_ms_ago != UINT64_MAX;
}

/* List the members that are not silent, in the order in which they joined. */
static void list_members(struct worker *worker, struct guess_vote *vote)
{
    bool has_self = false;

    vote->self = vote->n_members = vote->n_listed = 0;
    if (worker->peers != NULL) { /* Unit tests have none. */
        vote->self = peers_self(worker->peers);
        vote->n_members = peers_of_site(worker->peers, vote->members);
    }
    for (size_t i = 0; i < vote->n_members; i++) {
        uint64_t member = vote->members[i];

        has_self |= member == vote->self;
        if (member == vote->self || !is_silent(worker, member)) {
            vote->members[vote->n_listed++] = member;
        }
    }
    /* This node joined a moment ago, or there is no cluster. */
    if (!has_self && vote->n_members < PEERS_MAX) {
        vote->members[vote->n_listed++] = vote->self;
        vote->n_members++;
    }
}

unsigned lockout_guard_limit(struct worker *worker)
{
    struct guess_vote vote;

    list_members(worker, &vote);
    return guess_share(vote.n_listed, vote.n_members);
}

static void begin(struct guess_vote *vote);

static void paused_cb(uv_handle_t *handle)
{
    struct guess_vote *vote = handle->data;
    const struct log_origin before = log_origin();

    log_origin_set(&vote->origin);
    begin(vote);
    log_origin_set(&before);
}

static void pause_cb(uv_timer_t *timer)
{
    uv_close((uv_handle_t *)timer, paused_cb);
}

static void refuse(struct guess_vote *vote, enum guess_decision decision, uint64_t retry_ms)
{
    uv_loop_t *loop = &vote->worker->loop;
    bool is_recounted = decision == GUESS_TOO_MANY && vote->tally.has_worked &&
                        vote->n_recounts++ < RECOUNTS_MAX;

    PRE(decision != GUESS_NEW);
    if (vote->is_counted) {
        lockout_guard_settle(vote, GOSSIP_GUESS_LOST);
    }
    if ((decision == GUESS_WAIT || is_recounted) && clock_monotonic_ms() < vote->until_ms) {
        vote->pause.data = vote;
        CHECK(uv_timer_init(loop, &vote->pause) == 0);
        uv_update_time(loop);
        CHECK(uv_timer_start(&vote->pause, pause_cb, PAUSE_MS, 0) == 0);
        return;
    }
    vote->decision = decision;
    vote->retry_ms = decision == GUESS_WAIT ? 1000 : retry_ms;
    vote->cb(vote);
}

static void ask_next(struct guess_vote *vote);

/* Start with what this node knows, which spares the others most guesses that cannot pass. */
static void begin(struct guess_vote *vote)
{
    struct lockout_guard *guard = vote->guard;
    enum guess_decision decision;
    uint64_t now_ms, retry_ms;

    list_members(vote->worker, vote);
    vote->id = random_u64() | 1;
    vote->at = vote->n_failed = 0;
    vote->is_counted = false;
    vote->tally = (struct guess_tally){};
    uv_mutex_lock(&guard->lock);
    now_ms = clock_monotonic_ms();
    failed_attempts_tally(guard->failed_attempts, &vote->guess, now_ms, &vote->tally);
    decision = failed_attempts_judge(guard->failed_attempts, &vote->guess, FAILED_ATTEMPTS_MAX,
                                     now_ms, &retry_ms);
    uv_mutex_unlock(&guard->lock);
    if (decision == GUESS_KNOWN) {
        refuse(vote, decision, retry_ms);
    } else {
        ask_next(vote);
    }
}

static void answered_cb(struct peer_request *request, enum error error, const struct reason *)
{
    struct guess_vote *vote = request->data;
    struct guess_tally tally;
    uint64_t seconds = 0;

    if (error == ERROR_CANCELED) { /* This node is stopping. */
        vote->until_ms = 0;
        refuse(vote, GUESS_WAIT, 0);
        return;
    }
    for (int decision = GUESS_KNOWN; error == OK && decision <= GUESS_TOO_MANY; decision++) {
        if (peer_status(request) == statuses[decision]) {
            (void)!bytes_to_uint(bytes_of_string(peer_answer_header(request, "Retry-After")),
                                 &seconds);
            refuse(vote, (enum guess_decision)decision, seconds * 1000);
            return;
        }
    }
    vote->is_counted = true; /* Even without an answer. */
    if (error != OK || peer_status(request) != statuses[GUESS_NEW]) {
        vote->n_failed++;
    } else if (hex_parse(bytes_of_string(peer_answer_header(request, GUESS_TALLY_HEADER)),
                         (uint8_t *)&tally, sizeof tally)) {
        guess_tally_merge(&vote->tally, &tally);
    }
    ask_next(vote);
}

static void ask_member(struct guess_vote *vote, uint64_t member)
{
    static const struct peer_events events = {.done = answered_cb};
    char guess[2 * sizeof vote->guess + 1], target[sizeof GUESS_PATH + sizeof guess + 24];

    hex_format(bytes_of(&vote->guess, sizeof vote->guess), guess);
    snprintf(target, sizeof target, GUESS_PATH "%s?vote=%016" PRIx64, guess, vote->id);
    peer_request_init(&vote->request, member, "POST", target, &events);
    vote->request.data = vote;
    vote->request.idle_ms = SILENT_MS;
    peer_request_start(vote->worker->peers, &vote->request);
}

static void ask_next(struct guess_vote *vote)
{
    PRE(vote->n_failed <= vote->at && vote->at <= vote->n_listed);
    for (;;) {
        uint64_t member, retry_ms;
        enum guess_decision decision =
            guess_tally_judge(&vote->tally, vote->n_listed - vote->n_failed, vote->n_members,
                              vote->may_be_old, &retry_ms);

        if (decision != GUESS_NEW) {
            refuse(vote, decision, retry_ms);
            return;
        }
        if (vote->at == vote->n_listed) {
            break;
        }
        member = vote->members[vote->at++];
        if (member == vote->self) {
            decision = judge(vote->guard, &vote->guess, vote->id, &vote->tally, &retry_ms);
            if (decision != GUESS_NEW) {
                refuse(vote, decision, retry_ms);
                return;
            }
            vote->is_counted = true;
        } else if (peers_is_closing(vote->worker->peers)) {
            vote->n_failed++;
        } else {
            ask_member(vote, member);
            return;
        }
    }
    vote->decision = GUESS_NEW;
    vote->cb(vote);
}

void lockout_guard_ask(struct lockout_guard *guard, struct worker *worker, struct guess_vote *vote,
                       lockout_guard_cb cb)
{
    vote->guard = guard;
    vote->worker = worker;
    vote->cb = cb;
    vote->n_recounts = 0;
    vote->origin = log_origin();
    begin(vote);
}
