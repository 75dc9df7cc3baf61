#ifndef BASE_TEXT_FIELD_NAME_H
#define BASE_TEXT_FIELD_NAME_H

/* The names of fields in messages. The log and the parsers know a pipeline's fields by their first
 * names (maxAge), and people by today's (max_age). Like a locale, the choice belongs to the thread.
 *
 * apply() must always write the first names. So set a spelling only around a synchronous check that
 * applies no command, and restore the previous one afterwards. */

/* Returns a static string, or key itself. */
typedef const char *(*field_spelling)(const char *key);

/* Set this thread's spelling, and return the previous one. NULL: keys are shown as they are. */
field_spelling field_spelling_use(field_spelling spelling);
/* The name to write into a message for this key. */
const char *field_name(const char *key);

#endif
