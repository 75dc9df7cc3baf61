#ifndef PROMOTION_GATES_GATE_H
#define PROMOTION_GATES_GATE_H

#include "base/bytes.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"

/* Helpers for filling in the outcome of a gate. */

struct digest;

/* The repository and the tag of an item, as a value of a message. */
#define GATE_IMAGE(item) MESSAGE(SAY_IMAGE, (item)->source, gate_item_tag(item))
/* Returns the tag that best tells which release the item is; empty if it sets none. */
struct bytes gate_item_tag(const struct promotion_item *item);
/* Appends a name to a list such as "ann, ben", and cuts it to size bytes with the NUL. */
void gate_list_add(char *list, size_t size, struct bytes name);

/* Set the outcome's text. The message may quote the text that it replaces. */
void gate_say(struct gate_outcome *out, struct message text);
/* Add a clause to it. */
void gate_say_more(struct gate_outcome *out, struct message text);
/* Set the outcome's next step. */
void gate_advise(struct gate_outcome *out, struct message next);
/* Set the outcome to a failure or a wait; the caller writes text and next. */
void gate_refuse(struct gate_outcome *out, enum gate_result result, const char *code);
/* These do all three. */
void gate_fail(struct gate_outcome *out, const char *code, struct message text,
               struct message next);
void gate_wait(struct gate_outcome *out, const char *code, struct message text,
               struct message next);
/* Fails because a part of the item's image is missing. */
void gate_fail_incomplete(struct gate_outcome *out, const struct promotion_item *item);
/* Record that the outcome's texts are about no image but this one of the promotion's items, so that
 * people who may not see the others can read them. */
void gate_is_about(struct gate_outcome *out, const struct promotion *promotion,
                   const struct promotion_item *item);
/* For the end of each round of a loop that stops at the first item that does not pass. */
void gate_blame(struct gate_outcome *out, const struct promotion *promotion, size_t index);
/* Cite evidence for the outcome: each piece once, and GATE_EVIDENCE_MAX at most. */
void gate_cite(struct gate_outcome *out, const struct digest *evidence);

/* apply must call this before it stores the texts of an outcome. Below LEVEL_12, they become the
 * sentences of earlier releases. */
void gate_prepare_to_store(struct catalog_txn *txn, const struct promotion *promotion,
                           struct gate_outcome *outcome);

bool gate_result_passes(enum gate_result result);
const char *gate_result_name(enum gate_result result);

#endif
