#ifndef PROMOTION_EVIDENCE_JSON_TEXT_H
#define PROMOTION_EVIDENCE_JSON_TEXT_H

#include "base/bytes.h"

/* Positions in a text that should be JSON, for shortening it before it is parsed. The text need not
 * be valid. Each function returns the text's size if it finds nothing. */

/* The position after the string that starts at i. */
size_t json_text_string_end(struct bytes text, size_t i);
/* The first position from i on that is not white space. */
size_t json_text_skip_space(struct bytes text, size_t i);
/* The position of the value, if the string that ends at i is the name of a member. */
size_t json_text_value_of(struct bytes text, size_t i);
/* The position of the bracket that closes the list or object at i. */
size_t json_text_list_end(struct bytes text, size_t i);

#endif
