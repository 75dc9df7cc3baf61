#ifndef PROMOTION_EVIDENCE_SCAN_TEXT_H
#define PROMOTION_EVIDENCE_SCAN_TEXT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Parses a long statement with scan reports. Most of such a text is references, vectors and details
 * of matches, which no reader uses and whose tree would take a gigabyte. They are left out, and the
 * rest is limited by the memory of its tree instead of EVIDENCE_VALUES_MAX. Pure, for any thread.
 */

struct refusal;

/* A shorter text is parsed as it is. */
constexpr size_t SCAN_TEXT_LONG = 1000000;

/* Append the text to out, without the members that no reader uses, and without white space. */
void scan_text_shorten(struct bytes text, struct buffer *out);
/* Parse the result of that. The caller owns *out. ERROR_DENIED with the refusal. */
enum error scan_text_parse(struct bytes text, json_t **out, struct refusal *refusal);

#endif
