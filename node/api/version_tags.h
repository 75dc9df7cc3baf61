#ifndef NODE_API_VERSION_TAGS_H
#define NODE_API_VERSION_TAGS_H

#include "base/digest.h"
#include "node/content/image_version.h"

#include <jansson.h>

/* The channels of a repository, with their versions. */

struct releases;
struct stage;

/* [{"tag", "digest", "version"}, ...] for the repository's channels, in the order in which the
 * stage declares them, or else alphabetically. The caller owns the result. */
json_t *repository_channels_json(const struct tags_view *in, const struct releases *releases);
/* The same for the channels that name one image, which reads much less. stage may be NULL. */
json_t *image_channels_json(const struct tags_view *in, const struct stage *stage,
                            const struct digest *digest);

#endif
