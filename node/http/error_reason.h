#ifndef NODE_HTTP_ERROR_REASON_H
#define NODE_HTTP_ERROR_REASON_H

#include "base/bytes.h"
#include "base/reason_code.h"

#include <jansson.h>

/* Reading the reason in the answer of another Caisson. No code may derive it from the sentence.
 *
 * All functions return REASON_NONE if there is no reason that this version knows. */

/* Carries the reason of an answer whose body is not JSON. */
#define REASON_HEADER "X-Caisson-Reason"

/* error: an element of "errors"; may be NULL. */
enum reason_code error_reason_of(const json_t *error);
/* The reason of the first error in a body, which may be anything. */
enum reason_code error_reason_of_body(struct bytes body);

#endif
