#ifndef CLI_CONFIG_LINES_H
#define CLI_CONFIG_LINES_H

#include "base/bytes.h"

#include <jansson.h>

struct form_place;

/* A file of settings, and the list of the documents that it was converted to. Both are borrowed. */
struct config_text {
    struct bytes text;
    const json_t *documents;
};

/* The line of a value in one of the documents, from 1; 0: unknown. It parses the text again, so use
 * it only for an error. */
size_t config_line_of(const struct config_text *file, const struct form_place *place);

#endif
