#ifndef PROMOTION_WORDING_REMEDY_H
#define PROMOTION_WORDING_REMEDY_H

#include <jansson.h>
#include <stddef.h>

/* The texts of gates, plans and refused approvals are stored in the replicated state, so they keep
 * the wording and the commands that they were released with. These functions translate them for
 * display, using the tables of promotion/wording/remedy_wordings.h. Quoted names, comments and
 * reasons are never changed. Never call them from apply.
 *
 * The first four write the result to out, cut it to size bytes with the NUL, and return out. */

/* Has room for every detail and remedy of a gate. */
constexpr int REMEDY_SIZE = 4096;

/* detail: the "detail" of a gate. */
const char *remedy_reword_detail(const char *detail, char *out, size_t size);
/* remedy: the "fix" of a gate. */
const char *remedy_respell(const char *remedy, char *out, size_t size);
/* step: one of the "fixes" of a gate, which have the form "REPOSITORY: DETAIL; FIX". */
const char *remedy_reword_step(const char *step, char *out, size_t size);
/* message: of an error. */
const char *remedy_respell_in_error(const char *message, char *out, size_t size);

/* Reword "detail", "fix" and "fixes" in all "gates" of a promotion's view, and its "summary" if
 * that quotes one of them. */
void remedy_reword_promotion(json_t *promotion);

#endif
