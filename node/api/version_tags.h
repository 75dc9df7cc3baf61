#ifndef NODE_API_VERSION_TAGS_H
#define NODE_API_VERSION_TAGS_H

#include "base/digest.h"
#include "node/content/image_version.h"

#include <jansson.h>

/* The channels of a repository, with their versions. */

struct stage;

/* [{"tag", "digest", "version"}, ...] for the channels that the repository has: those that the
 * stage declares, otherwise tags without a digit. stage may be NULL. only: just the channels that
 * name this image; NULL: all. */
json_t *channels_json(const struct tags_view *in, const struct stage *stage,
                      const struct digest *only);

#endif
