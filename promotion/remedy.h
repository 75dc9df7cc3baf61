#ifndef PROMOTION_REMEDY_H
#define PROMOTION_REMEDY_H

#include <stddef.h>

/* What the state machine stores or answers keeps the commands that it was released with. People
 * get today's spellings. A command is replaced only by whole words, and only after the words with
 * which Caisson recommends it, so that quoted names and comments stay as they are.
 *
 * Both functions write the result to out, cut it to size bytes with the NUL, and return out. */

/* Has room for every remedy of a gate. */
#define REMEDY_SIZE 4096

/* remedy: the "fix" of a gate, or one of its "fixes". */
const char *remedy_respell(const char *remedy, char *out, size_t size);
/* message: of an error. Only a remedy at its very end is replaced. */
const char *remedy_respell_in_error(const char *message, char *out, size_t size);

#endif
