#ifndef CLI_DOCTOR_IMPORTS_H
#define CLI_DOCTOR_IMPORTS_H

#include "promotion/changes/import.h"

#include <jansson.h>

/* The check of `caisson doctor` for the temporary copies that imports have left. */

struct findings;

#define IMPORT_COPIES_PATH "/api/v1/repositories?n=2&repositories=" IMPORT_STAGING "**"

/* answer: of a GET of that path. The import may still be running, so the finding is a note. */
void import_copies_find(const json_t *answer, struct findings *out);

#endif
