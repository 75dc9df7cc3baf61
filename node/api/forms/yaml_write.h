#ifndef NODE_API_FORMS_YAML_WRITE_H
#define NODE_API_FORMS_YAML_WRITE_H

#include "base/bytes.h"

#include <jansson.h>

/* Writes JSON as YAML for people who keep it in Git: a line for each value, the name of an object
 * first. The same value always gives the same text, and yaml_to_json() restores it exactly. */

/* Append any value, beginning at the left margin. */
void yaml_write(struct buffer *out, const json_t *value);

#endif
