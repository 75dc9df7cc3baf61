#ifndef NODE_API_LISTS_TAGS_H
#define NODE_API_LISTS_TAGS_H

#include "base/error.h"

/* GET /api/v1/repositories/{name}/tags, a long view (node/api/operation.h). */

struct api_call;
struct config_platforms;
struct scan_reader;

/* Its state. The members are NULL until they are needed. */
struct tags_state {
    struct scan_reader *reader; /* First, for scan_reader_wait(). */
    struct config_platforms *platforms;
};

/* The tags of a repository with their images, or its images with their tags. */
enum error tags_get(struct api_call *call);
/* Its state_release. */
void tags_release(void *data);

#endif
