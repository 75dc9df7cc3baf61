#ifndef CLI_DOCTOR_BUCKET_H
#define CLI_DOCTOR_BUCKET_H

#include <jansson.h>

struct findings;

/* Print a line for each condition that members of /api/v1/cluster report, with their names. */
void bucket_print_members(const json_t *cluster);
/* Judge "bucket" of /api/v1/cluster, and name the members if they differ. Finds nothing if there is
 * no bucket. */
void bucket_find(const json_t *cluster, struct findings *out);

#endif
