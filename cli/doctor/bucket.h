#ifndef CLI_DOCTOR_BUCKET_H
#define CLI_DOCTOR_BUCKET_H

#include <jansson.h>

struct findings;

/* Judge "bucket" of /api/v1/cluster, which is the view of the node that answered. Finds nothing if
 * there is no bucket. */
void bucket_find(const json_t *cluster, struct findings *out);

#endif
