#ifndef CLI_DOCTOR_HOLDS_H
#define CLI_DOCTOR_HOLDS_H

#include <jansson.h>

/* The check of `caisson doctor` for automatic promotions that a rollback holds. */

struct findings;

/* answer: of GET /api/v1/holds. Such a hold is no fault, so the finding is not a warning. */
void rollback_holds_find(const json_t *answer, struct findings *out);

#endif
