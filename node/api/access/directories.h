#ifndef NODE_API_ACCESS_DIRECTORIES_H
#define NODE_API_ACCESS_DIRECTORIES_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Directories of the company. The table ends with a row of zeros.
 *
 *   GET    /api/v1/directories                    {"directories": [{"name", "url", "state", ...}]}
 *   GET    /api/v1/directories/{directory}
 *   PUT    /api/v1/directories/{directory}        {"url", "user", "password", "ca", "base",
 *                                                 "recheck", "offline", "tls"}; no answer shows the
 *                                                 password
 *   DELETE /api/v1/directories/{directory}        204
 *   POST   /api/v1/directories/{directory}/test   {"user"}; {"works", "steps", "groups", ...} */
extern const struct route routes_directories[];

/* --- for settings in files (node/api/config/kinds.h) ------------------------------------------ */

struct api_call;
struct catalog_txn;

/* In the form of a PUT, without passwords. The caller owns the list. */
json_t *directories_export(struct catalog_txn *txn);
enum error directory_put(struct api_call *call);
enum error directory_delete(struct api_call *call);

#endif
