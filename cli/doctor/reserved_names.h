#ifndef CLI_DOCTOR_RESERVED_NAMES_H
#define CLI_DOCTOR_RESERVED_NAMES_H

#include <jansson.h>

struct findings;

/* Judge the answer of /api/v1/overlaps. A repository below a promotion-only stage looks like a part
 * of it, but its images have passed no gate. */
void reserved_names_find(const json_t *answer, struct findings *out);

#endif
