#ifndef CLI_TRANSFER_DOCKER_ARCHIVE_H
#define CLI_TRANSFER_DOCKER_ARCHIVE_H

#include "base/digest.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Docker archives, as `docker save` of Docker 24 and older, `podman save` and `crane pull` write
 * them. They have layers and configs, but no manifests, so their images have no digests. This
 * creates the manifests; the same archive always gives the same ones. */

#define DOCKER_LIST "manifest.json"

struct docker_blob {
    struct digest digest;
    int descriptor; /* The archive, or `made`. */
    uint64_t offset, size;
};

struct docker_archive {
    int made; /* A file in memory: index.json, followed by the manifests. */
    uint64_t index_size;
    struct docker_blob *blobs;
    size_t n;
};

/* Reads the whole archive once. After OK, the caller closes out->made and free()s out->blobs.
 * ERROR_INVALID, ERROR_CORRUPT. */
enum error docker_archive_read(int descriptor, struct docker_archive *out, struct reason *why);

#endif
