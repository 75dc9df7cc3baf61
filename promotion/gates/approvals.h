#ifndef PROMOTION_GATES_APPROVALS_H
#define PROMOTION_GATES_APPROVALS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The rights to approve or reject a promotion. */

struct approval;
struct catalog_txn;
struct gate;
struct gate_input;
struct people_rule;
struct promotion;
struct stage;

/* True if actor has the right "approve" on every target, and is still the account that decided at
 * decided_ms. */
bool gates_may_approve(struct catalog_txn *txn, const struct promotion *promotion,
                       struct bytes actor, uint64_t decided_ms);
/* Check that actor may approve or reject under the current rules. stage: the target of the
 * promotion. ERROR_NOT_ELIGIBLE with a sentence. */
enum error gates_check_approver(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *promotion, struct bytes actor,
                                bool is_approval, struct reason *why);
/* Would that check accept the actor's approval for one repository of the stage, if the actor had
 * neither requested nor built what is promoted? */
bool gates_accept_approver(struct catalog_txn *txn, const struct stage *stage, struct bytes target,
                           struct bytes actor);

/* Is this approval of the promotion worth giving again? It is if its account has changed, or if it
 * has used up half of its life at one of the stage's gates. */
bool approvals_want_renewal(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, const struct approval *approval,
                            uint64_t now_ms);

/* Does the gate, or every approvals gate among its parts, rule the actor out as the requester or a
 * builder of the promotion? False if there is no approvals gate in it. */
bool approvals_rule_out(struct catalog_txn *txn, const struct gate *gate,
                        const struct promotion *promotion, struct bytes actor);

/* Appends the hint of people_explain_exclusion() for the first rule of the stage that has one to
 * the refusal in `why`. Never call it from apply, which stores refusals. */
void approvals_explain_exclusion(struct catalog_txn *txn, const struct stage *stage,
                                 struct bytes actor, struct reason *why);

/* Replaces the refusal in `why` if a key that a team's lead received rules the actor out, so that
 * it names that cause. Never call it from apply either. */
void approvals_explain_key(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, struct bytes actor,
                           struct reason *why);

/* Who can still approve a promotion. It serves advice, and is never stored. */
struct approvers {
    /* The users whose approval would be accepted and is still missing. "group:NAME" stands for
     * members that are hidden or unknown. The caller owns the list. */
    json_t *names;
    bool has_others; /* A rule accepts everyone with the permission; they are hidden or unknown. */
    bool needs_several; /* One more approval may not be enough. */
    /* A rule that too few people can approve for, so that approvals cannot make the gate pass. It
     * is NULL if there are enough people, or if that is unknown. It is borrowed from the pipeline.
     */
    const struct people_rule *short_rule;
    /* With short_rule: the person who could fill the last seat if they had not made the request, or
     * empty. Borrowed from the transaction or the pipeline. */
    struct bytes needed_requester;
    bool excludes_builder; /* With short_rule: an approver is ruled out as the image's builder. */
    /* With short_rule: the robot whose key an approver had, who is ruled out for that, or empty. It
     * is borrowed from the transaction or the promotion. */
    struct bytes key_robot;
    bool excludes_key_person; /* With key_robot: another approver is ruled out as its person. */
};

/* input->gate: an approvals gate that has not passed, or an any-gate with such parts.
 * shows_members: name users whom the pipeline does not list, such as the members of cluster groups.
 */
void approvals_find_approvers(const struct gate_input *input, bool shows_members,
                              struct approvers *out);

/* Append whom the gate waits for, as a sentence would name them: "managers", "alice or bob". One
 * text for each rule that lacks approvals and names people, unless the list has it. Of an any-gate,
 * those of its first gate of approvals. */
void approvals_name_awaited(const struct gate_input *input, json_t *names);

#endif
