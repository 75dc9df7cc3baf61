#ifndef NODE_CONTENT_MANIFEST_PARSE_H
#define NODE_CONTENT_MANIFEST_PARSE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/repositories/manifest_commands.h"

#include <jansson.h>

/* Parses and checks a pushed manifest (OCI image specification: image manifest, image index; Docker
 * schema 2 image and list; the withdrawn OCI artifact manifest as a leaf). Refuses everything that
 * two clients could interpret differently: duplicate keys, "Layers" for "layers", an image with
 * "manifests", an index with "layers" or "config", two media types. Unknown members are allowed.
 * Pure. */

struct reference;

constexpr int MEDIA_TYPE_MAX = 255;
/* The limit for annotations in the catalog. Those of a manifest with a subject are part of the
 * referrers list, so larger ones are refused; for other manifests they are left out
 * (ANNOTATIONS_LEFT_OUT). */
constexpr unsigned ANNOTATIONS_SIZE_MAX = 128 * 1024;

struct manifest {
    char media_type[MEDIA_TYPE_MAX + 1];
    /* As in the referrers list; for an image without one, its config's media type. */
    char artifact_type[MEDIA_TYPE_MAX + 1];
    struct digest subject; /* algorithm 0: none. */
    uint64_t subject_size; /* According to its descriptor. */
    struct buffer annotations;
    struct reference *references;
    size_t n_references;
    bool claims_docker_model; /* See node/registry/model_check.h. */
};

/* content_type: the request's header, may be empty. ERROR_MANIFEST_INVALID, ERROR_TOO_LARGE. After
 * an error, *out needs no release. */
enum error manifest_parse(struct bytes content, struct bytes content_type, struct manifest *out,
                          struct reason *why);
void manifest_release(struct manifest *manifest);
/* The command's fields about the manifest itself; other fields are 0. Borrowed from the
 * manifest. */
struct manifest_put manifest_put_of(const struct manifest *manifest, const struct digest *digest,
                                    uint64_t size);

/* The name that a layer's descriptor gives its file, borrowed from it; NULL: none. */
const char *descriptor_file_path(const json_t *descriptor);

/* Is this the media type of a manifest that this registry accepts? */
bool media_type_is_manifest(struct bytes media_type);

#endif
