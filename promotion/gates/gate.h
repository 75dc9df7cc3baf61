#ifndef PROMOTION_GATES_GATE_H
#define PROMOTION_GATES_GATE_H

#include "base/bytes.h"
#include "promotion/gates/gates.h"

/* Helpers for filling in the outcome of a gate. */

struct catalog_txn;
struct digest;
struct promotion;
struct promotion_item;

/* Commits store the texts of gates, so all members have to write the same ones: texts that changed
 * since the first release need this level (docs/decisions/0009-levels.md). */
constexpr unsigned GATE_TEXTS_LEVEL = 3;

/* True if the promotion gets the new texts. Promotions from before the level keep the old ones. */
bool gate_has_new_texts(struct catalog_txn *txn, const struct promotion *promotion);
/* The word after the number n: one (singular) or many (plural). */
const char *gate_words(struct catalog_txn *txn, const struct promotion *promotion, size_t n,
                       const char *one, const char *many);

/* Below LEVEL_7, texts and the names in them are cut to fixed lengths, as members of older
 * versions cut them. From then on they are whole. */
bool gate_abridges(struct catalog_txn *txn);
/* The precision for "%.*s": before if the outcome is abridged, otherwise all that can fit. */
int gate_width(const struct gate_outcome *out, int before);
/* The same for bytes. */
struct bytes gate_quote(const struct gate_outcome *out, struct bytes text, int before);
/* The same for the size of a buffer that holds a part of a text. */
size_t gate_room(const struct gate_outcome *out, size_t before, size_t size);
/* The last step for each outcome: abridge it, or end a text that filled its buffer with a whole
 * word and "...". */
void gate_finish(struct catalog_txn *txn, struct gate_outcome *out);

/* Set the outcome to a failure or a wait; the caller writes text and next. */
void gate_refuse(struct gate_outcome *out, enum gate_result result, const char *code);
/* Record that the outcome's texts are about no image but this one of the promotion's items, so that
 * people who may not see the others can read them. */
void gate_is_about(struct gate_outcome *out, const struct promotion *promotion,
                   const struct promotion_item *item);
/* For the end of each round of a loop that stops at the first item that does not pass. */
void gate_blame(struct gate_outcome *out, const struct promotion *promotion, size_t index);
/* Cite evidence for the outcome: each piece once, and GATE_EVIDENCE_MAX at most. */
void gate_cite(struct gate_outcome *out, const struct digest *evidence);

bool gate_result_passes(enum gate_result result);
const char *gate_result_name(enum gate_result result);

#endif
