#ifndef NODE_CLUSTER_FORK_IMAGES_H
#define NODE_CLUSTER_FORK_IMAGES_H

#include "base/error.h"

#include <jansson.h>

/* Keeps the images of a report (node/cluster/fork_report.h) as an OCI image layout for `caisson
 * image import`, in blobs/after-fork-<from>/ of the data directory. There, its files can be hard
 * links even if blobs/ is a separate mount, and neither a join nor the sweep touches them. Only an
 * administrator deletes the layout.
 *
 * Layers that the node lacks are listed as left out. An import then succeeds if the cluster has
 * them, or got them from the layout of another node. An image with a missing manifest is not listed
 * at all, because the import would refuse the whole layout. */

struct catalog_txn;

/* directory is an absolute path, and txn is the state of the old cluster. If there are images,
 * it sets "layout", "importable" and "missing_files" in the report. It blocks, and can be repeated
 * after a crash. Returns the errors of base/durable.h. */
enum error fork_images_save(const char *directory, struct catalog_txn *txn, json_t *report,
                            struct reason *why);

#endif
