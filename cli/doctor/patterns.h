#ifndef CLI_DOCTOR_PATTERNS_H
#define CLI_DOCTOR_PATTERNS_H

#include <jansson.h>

struct findings;

/* Judge the answer of /api/v1/unmatched-patterns. A protective setting that can never match is a
 * problem. The others are notes, because they are only likely to be mistakes. */
void patterns_find(const json_t *answer, struct findings *out);

#endif
