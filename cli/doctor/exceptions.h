#ifndef CLI_DOCTOR_EXCEPTIONS_H
#define CLI_DOCTOR_EXCEPTIONS_H

#include <jansson.h>

/* The check of `caisson doctor` for exceptions that are about to expire. */

struct findings;

/* answer: of GET /api/v1/exceptions. */
void exceptions_find(const json_t *answer, struct findings *out);

#endif
