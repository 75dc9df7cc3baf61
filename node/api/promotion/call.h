#ifndef NODE_API_PROMOTION_CALL_H
#define NODE_API_PROMOTION_CALL_H

#include "base/error.h"
#include "base/text/name.h"
#include "node/api/promotion/body.h"
#include "node/core/control/control.h"
#include "node/promoter/verify.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

/* One request of the API about one promotion, from its body to its answer: create.c creates a
 * promotion or waits for it, decide.c approves, rejects, overrides or cancels. Unlike the routes of
 * node/api/operation.h, such a request also waits for other registries, for evidence and for time.
 *
 *   create: FETCHING --> PROPOSING --+           +--> VERIFYING --+  new evidence
 *   decide: READING ---> PROPOSING --+           +--> PROPOSING --+  ready: commit it
 *                                    v           +--> SLEEPING ---+  open, and the client waits
 *   GET: ------------------------> READING --> evaluate <---------+
 *                                                |
 *                                                `--> answer --> ENDED
 *
 * Each state is one operation in flight; between two of them the call is RUNNING. A dry run stores
 * no promotion: it fetches, reads, verifies and answers. Every step can answer with an error.
 *
 * A commit is preceded by CHECKING; if that does not pass in time, the call notes why in the
 * promotion, and leaves further checks to the leader.
 *
 * A call about linked promotions evaluates one after the other, and then answers for all of them.
 *
 * A GET only evaluates and sleeps. Other calls propose the commit themselves, so that their answer
 * can say "committed". Promotions that become ready later are committed by the leader
 * (node/promoter/promoter.h).
 *
 * A call lives on its worker's loop and owns itself: it holds the exchange, and keeps the parsed
 * body, until promotion_call_end(). If the client disconnects, the call ends at its next
 * evaluation; what the log has recorded stays. */

struct catalog_txn;
struct command_result;
struct evaluation;
struct exchange;
struct fetching;    /* node/api/promotion/fetch.c */
struct linked_call; /* node/api/promotion/linked.h */
struct promotion_call;
struct pull_check;

enum promotion_call_kind { CALL_CREATE, CALL_DECIDE, CALL_OVERRIDE, CALL_CANCEL, CALL_GET };

enum promotion_call_state {
    CALL_RUNNING,
    CALL_FETCHING,  /* Images of remotes (fetch.h); the timer limits the wait. */
    CALL_READING,   /* Waits until this node's catalog is new enough. */
    CALL_PROPOSING, /* Waits for the result of a command. */
    CALL_VERIFYING, /* Evidence (node/promoter/verify.h). */
    CALL_CHECKING,  /* The files of the images (node/content/pull_check.h). */
    CALL_SLEEPING,
    CALL_ENDED /* Answered; freed when the timer is closed. */
};

typedef void (*promotion_call_step)(struct promotion_call *call);
/* error: the log's; the outcome is then unknown, and there is no result. */
typedef void (*promotion_call_applied)(struct promotion_call *call, enum error error,
                                       const struct command_result *result);

struct promotion_call {
    struct exchange *exchange;
    enum promotion_call_kind kind;
    char id[PROMOTION_ID_SIZE + 1]; /* The promotion's id. */
    uint64_t deadline_ms;           /* Monotonic; how long to wait for an open promotion. */
    struct linked_call *linked;     /* NULL unless the call is about a list of promotions. */
    bool is_repeat;                 /* The call repeats an earlier one, and changes nothing. */
    /* Create. */
    struct promotion_body body;
    struct fetching *fetching;        /* While FETCHING. */
    char repetitions[LINKED_MAX + 1]; /* An enum repetition for each stage, once it is known. */
    bool brings_nothing;              /* Dry run of a sync: the stage already has everything. */
    /* Decide, override and cancel. */
    json_t *decision; /* The body. */
    bool is_approval;
    uint64_t ttl_ms;
    char gates[GATES_MAX * (PIPELINE_NAME_MAX + 1)];
    /* Private to call.c and fetch.c. */
    enum promotion_call_state state;
    promotion_call_step next;       /* After FETCHING, READING and VERIFYING. */
    promotion_call_applied applied; /* After PROPOSING. */
    struct control_propose propose;
    struct control_read read;
    struct verify verify;
    struct pull_check *check; /* While CHECKING; the timer limits the wait. */
    uv_timer_t timer;
    uint64_t began_ms;      /* Monotonic. */
    unsigned commits;       /* Proposed since the last sleep. */
    unsigned verifications; /* Rounds so far; unreadable evidence is left to the leader. */
    bool is_unreadable;     /* Its check of the files has not passed. */
};

/* A running call, with the id from the path unless it creates the promotion. */
struct promotion_call *promotion_call_make(struct exchange *exchange,
                                           enum promotion_call_kind kind);

/* A running call must take exactly one of the following steps. */

/* Call next once this node has applied everything that any node acknowledged. Without a quorum, the
 * call answers and ends instead. */
void promotion_call_read(struct promotion_call *call, promotion_call_step next);
/* Propose the command (taken) in the caller's name. */
void promotion_call_propose(struct promotion_call *call, struct buffer *command,
                            promotion_call_applied applied);
/* Verify evidence that the promotion's gates still lack, and call next once it is recorded here or
 * could not be read. False: there is none, and the call is still running. */
bool promotion_call_verify(struct promotion_call *call, struct catalog_txn *txn,
                           const struct promotion *promotion, const struct evaluation *evaluation,
                           promotion_call_step next);
/* Evaluate the stored promotion with this node's catalog, and go on as in the picture. */
void promotion_call_evaluate(struct promotion_call *call);
/* The same once this node has applied the command. */
void promotion_call_evaluate_after(struct promotion_call *call,
                                   const struct command_result *result);

/* Answer with the promotion's current state, and end the call. If linked promotions remain,
 * continue with the next one instead. A dry run then repeats its last step. */
void promotion_call_answer(struct promotion_call *call, const struct promotion *promotion,
                           const struct evaluation *evaluation, bool is_dry_run);
/* Answer with an error, and end the call. */
void promotion_call_fail(struct promotion_call *call, enum error error, const struct reason *why);
void promotion_call_fail_unknown(struct promotion_call *call);
/* End a call that has its answer, or whose client is gone. */
void promotion_call_end(struct promotion_call *call);

/* For fetch.c: go from RUNNING to a state that waits, and back. */
void promotion_call_suspend(struct promotion_call *call, enum promotion_call_state state);
void promotion_call_resume(struct promotion_call *call, enum promotion_call_state state);

#endif
