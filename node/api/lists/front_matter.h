#ifndef NODE_API_LISTS_FRONT_MATTER_H
#define NODE_API_LISTS_FRONT_MATTER_H

#include "base/bytes.h"

#include <jansson.h>

/* Front matter is YAML between two lines of "---" at the start of a Markdown file, such as the
 * model cards of Hugging Face have. */

/* Removes it from *text, and returns it. Empty: there is none. */
struct bytes front_matter_take(struct bytes *text);
/* The names under its key "license", as a list that the caller owns. NULL: there are none. */
json_t *front_matter_licenses(struct bytes front_matter);

#endif
