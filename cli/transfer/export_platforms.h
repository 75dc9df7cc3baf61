#ifndef CLI_TRANSFER_EXPORT_PLATFORMS_H
#define CLI_TRANSFER_EXPORT_PLATFORMS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* `caisson image export --platform`. An index is exported unchanged, so that its digest and
 * signatures stay true, but without the entries of other platforms (layout_gaps.h). With an empty
 * list of platforms, all are wanted. */

struct remote_names;
struct source;
struct source_manifest;

/* The entries of an index, for platform_is_wanted(), which the caller releases. NULL: there is
 * nothing to choose, because all are wanted, or none is, or it is no index. */
json_t *export_platforms_entries(const struct remote_names *platforms, struct bytes manifest);
/* *out: the image has one of the platforms, or is an artifact that has none at all. Reads the
 * config of an image without an index. is_found has a flag for each platform; those that the
 * image has are set. */
enum error export_platforms_fit(const struct remote_names *platforms, struct source *source,
                                const char *repository, const struct source_manifest *image,
                                bool *is_found, bool *out, struct reason *why);

#endif
