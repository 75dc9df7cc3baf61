#ifndef BASE_ESCAPE_H
#define BASE_ESCAPE_H

#include "base/bytes.h"

/* Percent-encoding: append text as a value in a URL's query. */
void escape_append(struct buffer *out, struct bytes text);
/* Appends "&key=value" to a query, unless value is NULL. Only the value is escaped. */
void escape_parameter(struct buffer *query, const char *key, const char *value);
/* Like escape_append(), for a form (application/x-www-form-urlencoded), where slashes are escaped,
 * too. */
void escape_form(struct buffer *out, struct bytes text);

#endif
