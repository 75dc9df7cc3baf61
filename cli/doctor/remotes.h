#ifndef CLI_DOCTOR_REMOTES_H
#define CLI_DOCTOR_REMOTES_H

#include <jansson.h>

struct findings;

/* answer: of GET /api/v1/remotes?nodes=all&probe=true. */
void remotes_find(const json_t *answer, struct findings *out);

#endif
