#ifndef NODE_API_YAML_JSON_H
#define NODE_API_YAML_JSON_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Converts files that people write, such as pipelines and release sets, to JSON. Text that begins
 * with '{' or '[' is parsed as JSON if it is valid JSON. Everything else is YAML with the core
 * schema of YAML 1.2. Caisson's documents mostly expect texts, and versions look like numbers,
 * hence these exceptions:
 *
 * - A real number (1.10) is a number only below "value", where conditions compare; elsewhere it
 *   stays the text as written.
 * - tag, reason, and all scalars in the lists tags, channels and versions, in annotations and
 *   x509Subject, and directly in require and deny are texts.
 *
 * Duplicate keys and a second document are refused. The caller releases *out. ERROR_INVALID with
 * "line 3: the problem", ERROR_TOO_LARGE. */
enum error yaml_to_json(struct bytes text, json_t **out, struct reason *why);
/* The same for a file with any number of documents: an array of those that are not empty. */
enum error yaml_all_to_json(struct bytes text, json_t **out, struct reason *why);

#endif
