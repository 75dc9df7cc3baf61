#ifndef NODE_API_FORMS_FORM_FILE_H
#define NODE_API_FORMS_FORM_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* From a document in a file of settings to its object in the API. `caisson apply` and the web UI's
 * editor share this step, so they accept the same texts. */

struct form_kind;

/* A file of settings, and the list of the documents that it was converted to. Both are borrowed. */
struct form_file {
    struct bytes text;
    const json_t *documents;
};

/* Checks one of the file's documents, after form_convert_scalars(). The caller owns *out, which is
 * NULL after an error. ERROR_INVALID with a sentence that begins with the place or the line. */
enum error form_file_translate(const struct form_file *file, const struct form_kind *kind,
                               const json_t *document, json_t **out, struct reason *why);

#endif
