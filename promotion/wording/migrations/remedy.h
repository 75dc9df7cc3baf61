#ifndef PROMOTION_WORDING_MIGRATIONS_REMEDY_H
#define PROMOTION_WORDING_MIGRATIONS_REMEDY_H

#include <jansson.h>
#include <stddef.h>

/* Sentences that apply has stored keep the wording and the commands that they were released with.
 * These are the results of gates from below LEVEL_12, and errors. These functions translate them
 * for display, using the tables of promotion/wording/migrations/remedy_wordings.h. Quoted names,
 * comments and reasons are never changed. Never call them from apply.
 *
 * The first two write the result to out, cut it to size bytes with the NUL, and return out. */

/* Has room for every stored sentence. */
constexpr int REMEDY_SIZE = 4096;

/* detail: the "detail" of a gate. */
const char *remedy_reword_detail(const char *detail, char *out, size_t size);
/* message: of an error. */
const char *remedy_respell_in_error(const char *message, char *out, size_t size);
/* Rewords "detail" and "fix" of a gate's stored result, if they are strings. */
void remedy_reword_gate(json_t *gate);

#endif
