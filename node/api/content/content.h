#ifndef NODE_API_CONTENT_CONTENT_H
#define NODE_API_CONTENT_CONTENT_H

#include "node/core/route.h"

/* The routes about blobs and uploads. */

/* Scrubbing, the copies of a blob, and lost images, for administrators. The table ends with a row
 * of zeros.
 *
 *   GET  /api/v1/scrub            of this node: the pass under way, the one before it,
 *                                 the findings
 *   POST /api/v1/scrub            {"bytes_per_second"}: begin a pass here now; 202
 *   both with /{node}             the same at that node; POST takes ?bytes_per_second=
 *   GET  /api/v1/blobs/{digest}   size, state, holders, members that should hold it, uses.
 *                                 missing: members without their copy; holders that do not "belong"
 *                                 drop it once none is missing
 *   GET  /api/v1/lost             images whose content no member has, as far as this node
 *                                 knows; also works without a quorum */
extern const struct route routes_storage[];

/* Unfinished uploads of clients, on all nodes. Users see and cancel their own, administrators all.
 * Tables end with a row of zeros.
 *
 *   GET    /api/v1/uploads        {"uploads": [{"id", "repository", "user", "node", "begun",
 *                                 "bytes", "idle_seconds"}], "missing": [NODE]}
 *   DELETE /api/v1/uploads/{id}   204
 *
 * idle_seconds is null while a request is sending data; missing lists the nodes that did not
 * answer.
 *
 * Between members, X-Caisson-Uploader limits both to one user:
 *
 *   GET    /internal/v1/open-uploads        {"uploads"} of this node
 *   GET    /internal/v1/open-uploads/{id}   uploads_presence(), in a header
 *   POST   /internal/v1/open-uploads/{id}   the same, after trying uploads_hand_over()
 *   PUT    /internal/v1/open-uploads/{id}   the result of upload_take_over(), in that header
 *   DELETE /internal/v1/open-uploads/{id} */
extern const struct route routes_uploads[];
extern const struct route routes_uploads_of_peers[];

/* Proofs of replication (promotion/record/proof.h). The table ends with a row of zeros.
 *
 *   POST /api/v1/proofs        {"repository", "digest" or "tag"}: ask every member; 202 and the id
 *   GET  /api/v1/proofs        all stored proofs, newest first
 *   GET  /api/v1/proofs/{id}   the answers so far, bad copies, the number of proven copies */
extern const struct route routes_proofs[];

/* /internal/v1/...: content between nodes, on the internal listener only. Ends with a row of zeros.
 *
 *   GET, HEAD  /internal/v1/blobs/{digest}        a local copy (Range); 404 when there is none
 *   PUT        /internal/v1/blobs/{digest}        a whole blob; 201: durable here
 *   PUT        /internal/v1/uploads/{id}          ?offset=N: bytes of an upload from N on; 202
 *   POST       /internal/v1/uploads/{id}/commit   ?digest=D; 201: durable here
 *   DELETE     /internal/v1/uploads/{id}          204
 *   GET        /internal/v1/applied/{index}       204 once this node has applied that index
 *   GET        /internal/v1/ping                  204 */
extern const struct route routes_internal[];

#endif
