#ifndef NODE_EVENTS_AUDIT_VALUES_H
#define NODE_EVENTS_AUDIT_VALUES_H

#include "base/bytes.h"

#include <jansson.h>

/* The values of an audit record in words. Both functions may append nothing. Long lists and texts
 * are shortened, and control characters are left for the caller to hide. */

/* Appends the members of an object that are set: "grants: pull:dev/web; person: ann". */
void audit_values_list(struct buffer *out, const json_t *object);
/* Appends how two objects differ: "members gained ann and lost bob; copies from 2 to 3". */
void audit_values_compare(struct buffer *out, const json_t *before, const json_t *after);

#endif
