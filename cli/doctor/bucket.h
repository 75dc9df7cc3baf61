#ifndef CLI_DOCTOR_BUCKET_H
#define CLI_DOCTOR_BUCKET_H

#include "cli/recovery/lost.h"

#include <jansson.h>

struct findings;

#define BUCKET_LIFECYCLE_RULE                                                                      \
    "a lifecycle rule of the bucket expires or archives this cluster's objects"
#define BUCKET_UNREADABLE_REMEDY                                                                   \
    "Restore them in the bucket or restore the permission to read them, and they are used again "  \
    "automatically. You can also push their images again, or run caisson backup repair "           \
    "PLACE. " LOST_PUSH_NOTE

/* Print a line for each condition that members of /api/v1/cluster report, with their names. */
void bucket_print_members(const json_t *cluster);
/* Judge "bucket" of /api/v1/cluster, and name the members if they differ. Finds nothing if there is
 * no bucket. */
void bucket_find(const json_t *cluster, struct findings *out);
/* What bucket_find() leaves out about lifecycle rules: that there are none, or that nobody knows.
 */
void bucket_find_lifecycle(const json_t *cluster, struct findings *out);
/* From the answer to GET /api/v1/lost: the first images that lack content. */
void lost_images_report(const json_t *lost, struct findings *out);

#endif
