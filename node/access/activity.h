#ifndef NODE_ACCESS_ACTIVITY_H
#define NODE_ACCESS_ACTIVITY_H

#include "base/bytes.h"
#include "base/log.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/command.h"

/* What accounts and keys did at this node, until node/access/activity_job.h has put it in the log.
 * A request only adds a note in memory, and never waits for the log. The notes are in queues of
 * ACTIVITY_QUEUE_MAX; one that is full drops new notes. All functions are thread-safe. */

struct worker;

constexpr unsigned ACTIVITY_QUEUE_MAX = 16384;

struct activity; /* One per node, in its access cache. */

struct activity *activity_open(void);
void activity_close(struct activity *activity);

/* A request came with this account or key. If it is noted already, this costs one lookup. */
void activity_note_use(struct worker *worker, enum used_kind kind, struct bytes name);
/* A user has logged in to the web UI. address: the client's, or "". */
void activity_note_login(struct worker *worker, enum login_event event, struct bytes user,
                         const char *address);
/* typed: the name that the client sent, which is ignored unless it leads to an account. */
void activity_note_wrong_password(struct worker *worker, struct bytes typed, const char *address);

/* --- for the job ------------------------------------------------------------------------------ */

struct activity_note {
    uint8_t kind;     /* An enum used_kind for a use, and otherwise an enum login_event. */
    uint32_t n;       /* How often it happened. */
    uint64_t time_ms; /* The time of day when it last did. */
    size_t size;
    uint8_t name[ACTOR_MAX];
    char address[LOG_ADDRESS_MAX + 1];
};

/* Remove the oldest note of a use. False: there is none. */
bool activity_take_use(struct activity *activity, struct activity_note *out);
/* The same for logins and wrong passwords. The latter are first left to add up for a while, unless
 * the node is stopping. */
bool activity_take_login(struct activity *activity, bool is_stopping, struct activity_note *out);

#endif
