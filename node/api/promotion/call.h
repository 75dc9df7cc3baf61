#ifndef NODE_API_PROMOTION_CALL_H
#define NODE_API_PROMOTION_CALL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/name.h"
#include "node/api/promotion/body.h"
#include "node/api/promotion/linked.h"
#include "node/api/promotion/observer.h"
#include "node/core/control/control.h"
#include "node/promoter/verify.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

/* One request of the API about one promotion, from its body to its answer: create.c creates a
 * promotion or waits for it, decide.c approves, rejects, overrides or cancels. Unlike the routes of
 * node/api/operation.h, such a request also waits for other registries, for evidence and for time.
 *
 *   create: FETCHING --> WORKING --> PROPOSING --+       +--> VERIFYING --+  new evidence
 *   decide: READING ---------------> PROPOSING --+       +--> PROPOSING --+  ready: commit it
 *                                                v       |                |
 *   GET: ----------------------------------> READING --> OBSERVING <------+
 *                                                        |
 *                                                        `--> answer --> ENDED
 *
 * Each state is one operation in flight; between two of them the call is RUNNING. Plans and
 * evaluations are made in the background. A call stays OBSERVING while the promotion is open and
 * the client waits. A dry run stores no promotion: it fetches, reads, works, verifies and answers.
 * Every step can answer with an error.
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
 * body, until promotion_call_end(). If the client disconnects, the call stops waiting; what
 * the log has recorded stays. */

struct catalog_txn;
struct command_result;
struct evaluation;
struct exchange;
struct fetching; /* node/api/promotion/fetch.c */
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
    CALL_WORKING,   /* In the background. */
    CALL_OBSERVING, /* Looks at the stored promotion, or sleeps (observer.h). */
    CALL_ENDED      /* Answered; freed when the timer is closed. */
};

/* What follows a look at the stored promotion. */
enum promotion_call_choice { CHOICE_UNKNOWN, CHOICE_CONCLUDE, CHOICE_COMMIT, CHOICE_SLEEP };

typedef void (*promotion_call_step)(struct promotion_call *call);
/* error: the log's; the outcome is then unknown, and there is no result. */
typedef void (*promotion_call_applied)(struct promotion_call *call, enum error error,
                                       const struct command_result *result);

constexpr size_t MARKER_SIZE = 16;

struct promotion_call {
    struct exchange *exchange;
    enum promotion_call_kind kind;
    char id[PROMOTION_ID_SIZE + 1]; /* The promotion's id. */
    uint64_t deadline_ms;           /* Monotonic; how long to wait for an open promotion. */
    struct linked_call *linked;     /* NULL unless the call is about a list of promotions. */
    bool is_repeat;                 /* The call repeats an earlier one, and changes nothing. */
    char marker[MARKER_SIZE + 1];   /* A GET waits only while the promotion has this one, if any. */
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
    /* Set by the work of promotion_call_work() to end the call with an error. */
    enum error error;
    struct reason why;
    /* Private to call.c and fetch.c. */
    enum promotion_call_state state;
    promotion_call_step next; /* After FETCHING, READING, WORKING and VERIFYING. */
    promotion_call_step work;
    promotion_call_applied applied; /* After PROPOSING. */
    struct control_propose propose;
    struct control_read read;
    struct verify verify;
    struct observer observer;
    /* What a background thread has found. */
    enum promotion_call_choice choice;
    uint64_t sleep_until_ms; /* Monotonic. */
    struct evidence_wanted wanted;
    struct promotion_answer answer;
    struct buffer answer_text; /* Instead of the answer's document, if that is final. */
    struct pull_check *check;  /* While CHECKING; the timer limits the wait. */
    uv_timer_t timer;
    uint64_t began_ms; /* Monotonic. */
    unsigned commits;  /* Proposed since the last sleep. */
    /* Rounds so far, and those that recorded nothing. Unreadable evidence is left to the leader. */
    unsigned verifications, vain_verifications;
    bool is_unreadable; /* Its check of the files has not passed. */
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
/* Run work on a background thread, by the rules of node/http/background.h, and then next. If work
 * sets call->error, or the client has left, the call ends instead. */
void promotion_call_work(struct promotion_call *call, promotion_call_step work,
                         promotion_call_step next);
/* Evaluate the stored promotion with this node's catalog, and go on as in the picture. */
void promotion_call_evaluate(struct promotion_call *call);
/* The same once this node has applied the command. */
void promotion_call_evaluate_after(struct promotion_call *call,
                                   const struct command_result *result);

/* Verify the evidence that was found, and call again once it is recorded here or could not be read.
 * Without any, send the answer that was written, and end the call. If linked promotions remain,
 * call again for the next one instead. */
void promotion_call_conclude(struct promotion_call *call, promotion_call_step again);
/* Answer with an error, and end the call. */
void promotion_call_fail(struct promotion_call *call, enum error error, const struct reason *why);
void promotion_call_fail_unknown(struct promotion_call *call);
/* End a call that has its answer, or whose client is gone. */
void promotion_call_end(struct promotion_call *call);

/* These two prepare promotion_call_conclude() on a background thread. The first returns true if the
 * gates lack evidence that the call should verify. Otherwise, use the second. */
bool promotion_call_find_evidence(struct promotion_call *call, struct catalog_txn *txn,
                                  const struct promotion *promotion,
                                  const struct evaluation *evaluation);
void promotion_call_write_answer(struct promotion_call *call, struct catalog_txn *txn,
                                 const struct promotion *promotion,
                                 const struct evaluation *evaluation);

/* For fetch.c: go from RUNNING to a state that waits, and back. */
void promotion_call_suspend(struct promotion_call *call, enum promotion_call_state state);
void promotion_call_resume(struct promotion_call *call, enum promotion_call_state state);

#endif
