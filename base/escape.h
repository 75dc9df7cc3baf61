#ifndef BASE_ESCAPE_H
#define BASE_ESCAPE_H

#include "base/bytes.h"

/* Percent-encoding, by libcurl. Its version differs between nodes, so apply must not use this. */

/* Appends text as a value in a URL's query. Letters, digits and "-._~/" stay as they are. */
void escape_append(struct buffer *out, struct bytes text);
/* Appends "&key=value" to a query, unless value is NULL. Only the value is escaped. */
void escape_parameter(struct buffer *query, const char *key, const char *value);
/* Like escape_append(), for a form (application/x-www-form-urlencoded), where slashes are escaped,
 * too. */
void escape_form(struct buffer *out, struct bytes text);
/* Decodes a value of a form or query in place, and returns its new size. A NUL must follow the
 * text, and follows the result. A "%" without two hexadecimal digits stays as it is. */
size_t escape_undo(char *text, size_t size);

#endif
