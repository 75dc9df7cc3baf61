#ifndef NODE_ACCESS_LOGIN_GOSSIP_H
#define NODE_ACCESS_LOGIN_GOSSIP_H

#include "base/bytes.h"

#include <stdint.h>

/* Nodes tell each other which logins failed and which worked, so that a stranger does not get three
 * times the guesses from three nodes (node/access/attempts.h). Nothing is written to the log, and
 * lost gossip is not sent again. */

constexpr int LOGIN_GOSSIP_MAX = 64;    /* In one message. */
constexpr int LOGIN_GOSSIP_WAIT = 1024; /* Waiting to be sent; more are dropped. */
#define LOGIN_GOSSIP_PATH "/internal/v1/logins/"

struct login_gossip; /* One per node. */
struct worker;

struct login_gossip *login_gossip_open(void);
void login_gossip_close(struct login_gossip *gossip);
/* Events of a pair: either an account and a network (node/access/attempts.h), or a person and a
 * password that a directory was asked about (node/access/failed_attempts.h). */
enum login_gossip_kind {
    GOSSIP_WRONG,
    GOSSIP_WORKED,
    GOSSIP_GUESS_WRONG,
    GOSSIP_GUESS_WORKED,
    GOSSIP_GUESS_LOST, /* The directory did not answer. */
    GOSSIP_REFUSED,    /* The pair is a name and a password (node/access/timing_mask.h). */
    GOSSIP_KINDS
};
/* Send the event to the other members. Events that come while a message is under way are sent
 * together in the next. Call on the worker's loop. */
void login_gossip_tell(struct login_gossip *gossip, struct worker *worker, const uint8_t pair[16],
                       enum login_gossip_kind kind);
/* The same for an event of a vote (node/access/lockout_guard.h). The ids of a message's events are
 * in its query "votes", 16 hex digits each. Use one of the two
 * functions for all events of a queue. */
void login_gossip_tell_vote(struct login_gossip *gossip, struct worker *worker,
                            const uint8_t pair[16], enum login_gossip_kind kind, uint64_t vote);

/* Parse the part of a message's path after LOGIN_GOSSIP_PATH. False: malformed; each was called for
 * the items before the error. */
typedef void (*login_gossip_visit)(void *data, const uint8_t pair[16], enum login_gossip_kind kind);
bool login_gossip_read(struct bytes text, login_gossip_visit each, void *data);

#endif
