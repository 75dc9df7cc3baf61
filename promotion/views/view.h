#ifndef PROMOTION_VIEWS_VIEW_H
#define PROMOTION_VIEWS_VIEW_H

#include "base/bytes.h"

#include <jansson.h>

/* JSON documents of the API, built from records. The caller owns each returned value. */

struct catalog_txn;
struct evaluation;
struct gate;
struct gate_outcome;
struct hold;
struct promotion;
struct stage;

/* A freeze or a quarantine. */
json_t *view_hold(struct catalog_txn *txn, const struct hold *hold);
/* A pipeline's document. is_whole: with the secret parts of its URLs (promotion/views/gate_urls.h),
 * which must not get into an answer. */
json_t *view_document(struct bytes document, bool is_whole);

/* A promotion with its gates; without them if evaluation is NULL. */
json_t *view_promotion(struct catalog_txn *txn, const struct promotion *promotion,
                       const struct evaluation *evaluation);
/* If images leave the stage by this promotion, add these members to the object:
 *
 *   withdrawn      [{"repository", "digest"}]
 *   deleted_tags   [{"repository", "digest", "tag"}]
 *
 * The audit trail stores them. */
void view_add_leaving(const struct promotion *promotion, json_t *object);
/* The gate that has decided an outcome. NULL: it is a built-in check, or stage is NULL. */
const struct gate *view_gate_of(const struct stage *stage, const struct gate_outcome *outcome);
/* Only the gates: [{"id","type","result","code","detail","fix","ready_at"}]. */
json_t *view_gates(const struct evaluation *evaluation);
/* The same for apply: "detail" and "fix" are messages, as message_to_json() writes them. */
json_t *view_gates_to_store(const struct evaluation *evaluation);
/* For people: rewords the "gates" in the view of a promotion that committed below LEVEL_12. Its
 * receipt keeps the stored sentences, so that it stays the same. */
void view_reword_former_gates(struct catalog_txn *txn, const struct promotion *promotion,
                              json_t *document);
/* Why the promotion ended or was last refused, as a string that the caller owns. */
json_t *view_stored_text(const struct promotion *promotion);
/* Like view_gates() and view_add_briefs(), after evaluate_stored(). A gate that needs more than one
 * step to pass also has the full list, "fixes". Not to be stored. */
json_t *view_gates_in_full(struct catalog_txn *txn, const struct promotion *promotion,
                           uint64_t now_ms, const struct evaluation *evaluation);
/* For a reader who may see only this part of a promotion: the "fixes" in the view of a gate become
 * those of the part. With has_hidden_texts, so do "detail" and "fix", if the part fails too. */
void view_narrow_gate(struct catalog_txn *txn, const struct promotion *part, uint64_t now_ms,
                      bool has_hidden_texts, json_t *view);
/* Add the short texts for lists (promotion/gates/brief.h) and the topics (promotion/views/topic.h)
 * to the gates of view_gates(), after evaluate_stored(). stage: the target stage; NULL if it is
 * gone. Not to be stored. */
void view_add_briefs(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion *promotion, uint64_t now_ms,
                     const struct evaluation *evaluation, json_t *gates);
/* Say who can still approve (promotion/views/approval_advice.h), and where to attach evidence
 * (promotion/views/evidence_advice.h), in the gates of view_gates().
 * shows_members: the caller may see all users and the members of groups. Not to be stored. */
void view_add_advice(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                     const struct evaluation *evaluation, bool shows_members, json_t *gates);
/* Add "failures" (promotion/views/image_failures.h) to those of the gates of view_gates() that do
 * not pass. This decides them again for each image. */
void view_add_failures(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                       json_t *gates);
/* A sentence for users: the promotion's state, and the next step. */
json_t *view_summary(const struct promotion *promotion, const struct evaluation *evaluation);
/* "ready", "evaluating", "awaiting_approval", "blocked", "superseded" or "closed". */
const char *view_evaluation_result(const struct evaluation *evaluation);
/* The name of its state, or of the result while it is open. */
const char *view_state(const struct promotion *promotion, const struct evaluation *evaluation);
/* True if it is one of these names, or "open". */
bool view_state_is_known(struct bytes state);

#endif
