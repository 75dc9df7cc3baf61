#ifndef NODE_API_EXPORTS_EXPORTS_H
#define NODE_API_EXPORTS_EXPORTS_H

#include "node/core/route.h"

struct api_call;
struct transfer_note;

/* Signatures for content that is exported to a file (`caisson export`).
 *
 *   POST /api/v1/exports       {"images": [{"repository", "tag", "digest"}]}, tag omitted if there
 *                              is none, at most EXPORT_IMAGES_MAX; a signed list of them: an
 *                              in-toto statement with the subjects "repository:tag" and
 *                              "repository@digest". Only for images that the caller may pull, and
 *                              that currently exist under these names. Tags have the annotation
 *                              "pushed", a time. "platforms": [TEXT] is repeated in the statement:
 *                              the file has only these. */
extern const struct route routes_exports[];

constexpr int EXPORT_IMAGES_MAX = 400;
#define EXPORT_PREDICATE "urn:caisson:export:v1"

/* Audit records of exports, imports and restores (store/catalog/audit/transfers.h).
 *
 *   POST /api/v1/transfers     {"kind": "import" or "restore", "source", "repositories": [NAME]}:
 *                              a client states where the images came from that it pushed; 204 */
extern const struct route routes_transfers[];

#endif
