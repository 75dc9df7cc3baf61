#ifndef CLI_DOCTOR_LEASES_H
#define CLI_DOCTOR_LEASES_H

#include <jansson.h>

/* The check of `caisson doctor` for holders that have stopped syncing their leases. */

struct findings;

/* answer: of GET /api/v1/lease-holders. */
void lease_holders_find(const json_t *answer, struct findings *out);

#endif
