#ifndef NODE_API_ACCESS_DIRECTORIES_H
#define NODE_API_ACCESS_DIRECTORIES_H

#include "node/core/route.h"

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
extern const struct setting_handler directory_handler;

#endif
