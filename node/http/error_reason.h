#ifndef NODE_HTTP_ERROR_REASON_H
#define NODE_HTTP_ERROR_REASON_H

#include "base/bytes.h"
#include "base/reason_code.h"

#include <jansson.h>

/* Reading the reason in the answer of another Caisson. Releases up to feature level 7 send none.
 * For their answers only, it is derived from the sentence, which no other code may do.
 *
 * All functions return REASON_NONE if there is no reason that this version knows. */

/* Carries the reason of an answer whose body is not JSON. */
#define REASON_HEADER "X-Caisson-Reason"

/* name: the reason that was sent; empty if there was none. status: of HTTP. */
enum reason_code error_reason_read(unsigned status, struct bytes name, struct bytes sentence);
/* error: an element of "errors"; may be NULL. */
enum reason_code error_reason_of(unsigned status, const json_t *error);
/* The reason of the first error in a body, which may be anything. */
enum reason_code error_reason_of_body(unsigned status, struct bytes body);

#endif
