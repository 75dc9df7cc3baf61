#ifndef NODE_ACCESS_LOCKOUT_GUARD_H
#define NODE_ACCESS_LOCKOUT_GUARD_H

#include "base/bytes.h"
#include "base/log.h"
#include "node/access/failed_attempts.h"
#include "node/access/guess_tally.h"
#include "node/access/login_gossip.h"
#include "node/core/peers/peers.h"

#include <stdint.h>
#include <uv.h>

/* Keeps wrong passwords from locking an account in a company's directory: all nodes decide together
 * which passwords are sent there (node/access/failed_attempts.h).
 *
 * Each node asks the members one after another in the same order, so that the first member decides
 * if several nodes ask at once. A member counts the guess, and answers with the attempts that it
 * counted before. The asking node adds those up, and allows less while members are absent
 * (node/access/guess_tally.h). No leader is needed, and a member that is late or cut off only makes
 * the others stricter. */

#define GUESS_PATH         "/internal/v1/guesses/"
#define GUESS_TALLY_HEADER "X-Caisson-Guesses" /* A struct guess_tally in hex. */

struct lockout_guard; /* One per node. */
struct worker;

struct lockout_guard *lockout_guard_open(void);
void lockout_guard_close(struct lockout_guard *guard);

/* How many wrong passwords this node's part of the cluster may let through, as far as it knows. */
unsigned lockout_guard_limit(struct worker *worker);

struct guess_vote;
typedef void (*lockout_guard_cb)(struct guess_vote *vote);

/* Owned by the caller until the callback. */
struct guess_vote {
    void *data; /* The owner's. */
    struct guess guess;
    uint64_t until_ms; /* Deadline on the monotonic clock for waiting on other guesses. */
    bool may_be_old;   /* See guess_tally_judge(). */
    /* For the callback. GUESS_NEW: the guess counts until lockout_guard_settle(). */
    enum guess_decision decision;
    uint64_t retry_ms;        /* Set unless decision is GUESS_NEW or GUESS_KNOWN. */
    struct guess_tally tally; /* What the members reported. */
    /* Private. */
    struct lockout_guard *guard;
    struct worker *worker;
    uint64_t id;                       /* The id of this round; never 0. */
    uint64_t self, members[PEERS_MAX]; /* Those that are not silent. */
    size_t n_members, n_listed;        /* In the cluster; in members. */
    size_t at, n_failed;               /* The next one to ask; those that gave no decision. */
    unsigned n_recounts;
    bool is_counted; /* A member may count this round. */
    struct peer_request request;
    uv_timer_t pause;
    struct log_origin origin;
    lockout_guard_cb cb;
};

/* May the directory be asked? Call on the worker's loop; the callback is called there, too, perhaps
 * before this returns. */
void lockout_guard_ask(struct lockout_guard *guard, struct worker *worker, struct guess_vote *vote,
                       lockout_guard_cb cb);
/* Record the directory's answer (GOSSIP_GUESS_*), and tell all nodes. */
void lockout_guard_settle(const struct guess_vote *vote, enum login_gossip_kind gossip);

/* Record the answers that another node reported: its gossip, with the ids of their votes
 * (login_gossip_tell_vote()). False: malformed. */
bool lockout_guard_hear_votes(struct lockout_guard *guard, struct bytes gossip, struct bytes votes);
/* Returns the HTTP status of the answer to another node's vote, or 0 if it is malformed. text: the
 * path after GUESS_PATH, a guess in hex. id: the vote's, in hex. Adds
 * the earlier attempts to tally. */
unsigned lockout_guard_answer(struct lockout_guard *guard, struct bytes text, struct bytes id,
                              struct guess_tally *tally, uint64_t *retry_ms);

#endif
