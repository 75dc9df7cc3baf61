#ifndef NODE_REMOTES_IMAGES_IMAGE_PLATFORMS_H
#define NODE_REMOTES_IMAGES_IMAGE_PLATFORMS_H

#include "base/bytes.h"

#include <jansson.h>
#include <stddef.h>

struct remote_names;

/* True if the i-th manifest of an index is for one of these platforms ("linux/amd64",
 * "linux/arm/v7"). A platform without a variant includes all variants. A manifest without a
 * platform is for all; one of BuildKit's attestations goes with its image. */
bool platform_is_wanted(const struct remote_names *platforms, const json_t *manifests, size_t i);
/* Is this entry of an index one of BuildKit's attestations? */
bool platform_is_attestation(const json_t *manifest);
/* The digest of the image that such an entry is about, borrowed; empty if it names none. */
struct bytes platform_attested(const json_t *manifest);
/* True if an object with "os", "architecture" and "variant" is one of these platforms: that of an
 * entry of an index, or an image's config. */
bool platform_is_one_of(const struct remote_names *platforms, const json_t *object);

#endif
