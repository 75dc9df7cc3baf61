#ifndef NODE_API_LISTS_ATTACHED_H
#define NODE_API_LISTS_ATTACHED_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* What the catalog and the manifests tell about the attachments of an image, before any of their
 * content is read. Nothing is verified here: states are those that promotions have found. */

struct catalog_txn;
struct digest;

constexpr int ATTACHED_MAX = 200; /* Manifests, and attachments in all of them. */

struct attached {
    json_t *manifests; /* Those that hold attachments: "manifest", "subject", "platform", ... */
    json_t *list;    /* The schema Attachment of docs/openapi.yaml. A null kind: read it to tell. */
    json_t *reports; /* The blob of each verified scan report, by the id of its attachment. */
    bool is_cut;
};

/* Find the manifests that are attached to the image and to its platforms (platform empty: all), and
 * list the packages that scanners found. Always release it. */
void attached_find(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                   struct bytes platform, uint64_t now_ms, struct attached *out);
/* List the layers of one of the manifests, given its bytes. */
void attached_add_layers(struct attached *attached, const json_t *manifest, struct bytes content);
void attached_release(struct attached *attached);

#endif
