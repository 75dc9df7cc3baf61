#ifndef NODE_API_PROMOTION_LINKED_H
#define NODE_API_PROMOTION_LINKED_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/lifecycle/linked_decide.h"
#include "promotion/record/promotion.h"

#include <jansson.h>

/* Calls (call.h) about linked promotions (promotion/plans/linked.h). After its one command, such a
 * call evaluates and commits each promotion in turn, and collects their answers.
 *
 * A request whose "to" is a list gets the document of promotion/views/linked_view.h. A decision
 * whose body has "linked": [{"id", "plan_hash"}] gets the promotion of its path, with
 * "linked_decisions":
 * [{"is_recorded", "code", "message", "promotion"}]. */

struct command_id;
struct digest;
struct promotion_call;
struct promotion_result;

struct promotion_answer {
    json_t *document;
    unsigned status;
    const char *code;      /* The code of an error response, or NULL. A static text. */
    uint64_t commit_index; /* 0 if nothing is committed. */
};

struct linked_call {
    struct reason commit_error; /* Why the commit of the current promotion failed, or "". */
    char ids[LINKED_MAX * PROMOTION_ID_SIZE + 1]; /* From the result of a request. */
    /* Private. */
    size_t n;                        /* The number of promotions. */
    json_t *promotions;              /* The documents so far. */
    struct promotion_answer answer;  /* For the promotions so far, without a document. */
    struct linked_decision decision; /* Borrows from the call. */
    json_t *results; /* The decision's result for each promotion except the first. */
};

/* Set call->linked for a request with a list of stages. */
void linked_call_begin_create(struct promotion_call *call);
/* Write the command that creates the promotions, with new ids. key: the idempotency key. */
void linked_call_write_create(const struct promotion_call *call, const struct command_id *id,
                              struct bytes key, struct buffer *out);

/* Set call->linked if the decision about this promotion lists linked ones. Returns ERROR_INVALID,
 * or ERROR_NOT_FOUND for one that is not linked or that the caller may not see. */
enum error linked_call_begin_decision(struct promotion_call *call,
                                      const struct promotion *promotion, struct reason *why);
/* Write the command of the decision. plan_hash: the plan of the promotion in the path. */
void linked_call_write_decision(const struct promotion_call *call, const struct command_id *id,
                                const struct digest *plan_hash, struct buffer *out);
/* Keep the results of that command. *out borrows from body, and is the result for the promotion in
 * the path. In a dry run, it is the first refusal, if there is any. Returns ERROR_INVALID. */
enum error linked_call_read_results(struct promotion_call *call, struct bytes body,
                                    struct promotion_result *out);

/* The index of the promotion that any call has reached. */
size_t linked_call_index(const struct promotion_call *call);
/* Take the answer about the current promotion, with its document. If that was the last promotion,
 * returns true and replaces *answer with the call's. Otherwise sets call->id to the next one. */
bool linked_call_collect(struct promotion_call *call, struct promotion_answer *answer);
/* linked may be NULL. */
void linked_call_release(struct linked_call *linked);

#endif
