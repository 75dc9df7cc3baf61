#ifndef CLI_DOCTOR_SCANS_H
#define CLI_DOCTOR_SCANS_H

#include <jansson.h>

/* The checks of `caisson doctor` for scanners: their workers, databases and failures. */

struct findings;

/* answer: of GET /api/v1/scans. */
void scans_find(const json_t *answer, struct findings *out);

#endif
