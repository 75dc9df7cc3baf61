#ifndef PROMOTION_GATES_GATE_KINDS_H
#define PROMOTION_GATES_GATE_KINDS_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Parsing and deciding gates of every type. */

struct catalog_txn;
struct gate;
struct gate_outcome;
struct gate_input;
struct promotion;
struct stage;

/* Parse one element of "gates". within: where the gate is, such as "stage prod". pipeline: the
 * whole document. gate_release() the result after OK. */
enum error gate_parse(const json_t *object, const char *within, const json_t *pipeline,
                      unsigned level, struct gate *out, struct reason *why);
const char *gate_type_name(const struct gate *gate);
/* The types from 0 on; NULL after the last. *members: those of its gates, beside the common ones.
 * Both lists end with NULL. */
const char *gate_type_at(size_t i, const char *const **members);
extern const char *const gate_common_members[];

/* Like gate_decide(), for a question. */
void gate_answer(const struct gate_input *input, struct gate_outcome *out);

/* Decide one gate of a stage for a planned promotion (plan_make(), plan_again()). */
void gate_decide(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                 const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out);

/* All remaining steps for a gate that does not pass: a list of sentences, empty if the outcome's
 * next is complete. Only for display, never to be stored. json_decref() it. */
json_t *gate_steps(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                   const struct promotion *promotion, uint64_t now_ms);

/* True if the gate applies to this promotion. For a rollback, the gates in the stage's "rollback"
 * apply; for a sync of later attachments, those in its "sync". Without such a list, a rollback has
 * the gates with approvals, and a sync has all but those about newness. */
bool gate_applies(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                  const struct promotion *promotion);
/* False if the gate passes because the promotion has nothing of the kinds in its "appliesTo". */
bool gate_is_in_scope(struct catalog_txn *txn, const struct gate *gate,
                      const struct promotion *promotion);
/* True if the gate, or one of its parts, asks for approvals. */
bool gate_has_approvals(const struct gate *gate);
/* True if the gate, or one of its parts, reads findings about evidence. */
bool gate_is_about_evidence(const struct gate *gate);
/* True if a gate of the stage, or one of its parts, checks vulnerabilities. */
bool stage_has_scan_gate(const struct stage *stage);
/* The same for the gates soak and age, which a new image can only pass by waiting. */
bool stage_has_time_gate(const struct stage *stage);

/* The feature level that the gate and its parts need; 0: any. */
unsigned gate_level(const struct gate *gate);
/* The highest level that any type of gate needs. */
unsigned gate_kinds_level(void);

#endif
