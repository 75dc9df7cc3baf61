#ifndef NODE_API_FORM_H
#define NODE_API_FORM_H

#include "base/bytes.h"

#include <stddef.h>

/* Bodies of application/x-www-form-urlencoded: "a=1&b=two%20words". */

/* Append the i-th value of the key, decoded, to out. False: there is no such value, or it is too
 * long. */
bool form_value(struct bytes form, const char *key, size_t i, struct buffer *out);

#endif
