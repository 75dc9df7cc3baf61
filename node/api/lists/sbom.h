#ifndef NODE_API_LISTS_SBOM_H
#define NODE_API_LISTS_SBOM_H

#include "base/digest.h"
#include "base/error.h"
#include "node/content/background_read.h"

/* GET /api/v1/repositories/{name}/images/{digest}/sbom?platform=&scanner=: the package list that
 * one of the registry's scanners has stored for an image. It is CycloneDX in gzip, and is sent as
 * it is, because a node never unpacks a list. */

struct api_call;

/* The state of the operation. */
struct sbom_state {
    struct digest list;
    struct background_read read;
    bool is_loaded;
};

enum error sbom_get(struct api_call *call);

#endif
