#ifndef NODE_REMOTES_UPSTREAM_READER_IMAGES_H
#define NODE_REMOTES_UPSTREAM_READER_IMAGES_H

#include "base/error.h"
#include "node/remotes/upstream/image_apis.h"

#include <stdatomic.h>

/* Lists the images of a repository with the API of image_apis.h that the registry has. */

struct reader;

/* What the calls for one registry have learned, as bits of APIs. Begin with zeros. */
struct reader_images {
    atomic_uint answered, refused;
};

/* Call it after another request for the repository, whose challenge tells the products apart. Any
 * number of threads may call it at once. ERROR_UNSUPPORTED: the registry may have images that were
 * not visited; those that were are right. Other errors as of reader.h. */
enum error reader_images(struct reader *reader, struct reader_images *known, const char *repository,
                         image_visit visit, void *data, struct reason *why);

#endif
