#ifndef NODE_S3_PLACE_H
#define NODE_S3_PLACE_H

#include "node/s3/s3.h"

/* A copy that owns its texts, until s3_place_release(). */
struct s3_place s3_place_copy(const struct s3_place *place);
void s3_place_release(struct s3_place *place);

#endif
