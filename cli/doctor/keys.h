#ifndef CLI_DOCTOR_KEYS_H
#define CLI_DOCTOR_KEYS_H

#include <jansson.h>

/* Findings about keys that end soon, and robots whose key has expired. Pure. */

struct findings;

/* For the answer to GET /api/v1/robots. */
void robot_keys_find(const json_t *answer, struct findings *out);
/* For GET /api/v1/access/keys. */
void person_keys_find(const json_t *answer, struct findings *out);

#endif
