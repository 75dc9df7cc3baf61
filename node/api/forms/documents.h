#ifndef NODE_API_FORMS_DOCUMENTS_H
#define NODE_API_FORMS_DOCUMENTS_H

#include "base/bytes.h"

#include <jansson.h>

/* Settings as the documents that `caisson apply` reads (node/api/forms/form.h). */

/* settings: the lists of /api/v1/config. Returns the documents of a kind, which the caller owns.
 * name NULL: all but those that say nothing, since they have only the defaults of a new cluster. */
json_t *documents_of(const json_t *settings, const char *noun, const char *name);
/* Append documents as YAML, with "---" between them. */
void documents_write(struct buffer *out, const json_t *documents);

#endif
