#ifndef PROMOTION_LIFECYCLE_COMMANDS_H
#define PROMOTION_LIFECYCLE_COMMANDS_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/record/promotion.h"

/* Commands for pipelines and promotions: encoders and results.
 *
 * The proposer makes the id of a promotion (promotion_id_make()) and sends it in the command, since
 * apply has no randomness. All commands but pipeline.put answer with a promotion_result: a refusal
 * is a stored decision (state, audit trail), not an error of the command. Errors of the command
 * itself, which change nothing: ERROR_INVALID, ERROR_NOT_FOUND, ERROR_CONFLICT, ERROR_IDEMPOTENCY,
 * ERROR_TOO_LARGE and those of plan_make(). */

struct command_id;
struct digest;
struct linked_stages;
struct promotion_request;

/* A ULID of the time and random bytes, with a NUL. */
void promotion_id_make(uint64_t wall_ms, char id[PROMOTION_ID_SIZE + 1]);

/* expected: the revision in force (algorithm 0: any). The result is a policy_result
 * (promotion/policy/policy_change.h). ERROR_CONFLICT if another revision is in force. */
void command_pipeline_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name, struct bytes document, const struct digest *expected);
/* key: the idempotency key, may be empty; request_hash: the hash of the request sent with it. A
 * rollback with terms, or with images that leave, needs LEVEL_9. */
void command_promotion_create(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, const struct promotion_request *request,
                              struct bytes key, const struct digest *request_hash);
/* The same for several stages (promotion/plans/linked.h). promotions: one id for each stage,
 * without separators. request->to is the first stage. The result has the id of the first promotion,
 * and from LEVEL_10 on those of all stages. */
void command_promotion_create_linked(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, struct bytes promotions,
                                     const struct promotion_request *request,
                                     const struct linked_stages *stages, struct bytes key,
                                     const struct digest *request_hash);
/* Approve or reject. plan_hash: the hash of the plan that the user saw. */
void command_promotion_decide(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, bool is_approval, struct bytes comment,
                              const struct digest *plan_hash);
/* checked: the hash of the plan whose files were just read (node/content/pull_check.h). With
 * another plan or with algorithm 0, the command does all that is due except the commit itself. */
void command_promotion_commit_checked(struct buffer *out, const struct command_id *id,
                                      struct bytes actor, struct bytes promotion,
                                      const struct digest *checked);
/* Record what that check waits for, under a code of promotion/evaluation/storage.h. An empty text
 * removes the note. Needs LEVEL_8. */
void command_promotion_note(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes promotion, const char *code, struct bytes text);
void command_promotion_cancel(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, struct bytes reason);

/* status: OK, or the reason for a refusal (ERROR_GATE, ERROR_CONFLICT, ERROR_NOT_ELIGIBLE) with its
 * code and sentence. From LEVEL_10 on, the code of a request has an enum repetition
 * (promotion/lifecycle/repetition.h) for each stage, or is empty if its key was used before. */
struct promotion_result {
    struct bytes id, code, text;
    enum error status;
    bool is_repeat; /* The command repeats an earlier one, and has changed no promotion. */
};

/* Borrowed from body. ERROR_INVALID. */
enum error promotion_result_read(struct bytes body, struct promotion_result *out);

#endif
