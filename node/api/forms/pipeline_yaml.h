#ifndef NODE_API_FORMS_PIPELINE_YAML_H
#define NODE_API_FORMS_PIPELINE_YAML_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* A pipeline as the text that `caisson pipeline show -o yaml` prints and `caisson apply` reads. */

/* Returns that text as a new string. document: in the words of the API. owner: may be empty. */
json_t *pipeline_yaml_write(struct bytes name, const json_t *document, struct bytes owner);
/* Reads a text with exactly one pipeline. The caller owns *out, which is the body of a PUT, or NULL
 * after an error. ERROR_INVALID, also if the text names a file; ERROR_TOO_LARGE. */
enum error pipeline_yaml_read(struct bytes text, json_t **out, struct reason *why);

#endif
