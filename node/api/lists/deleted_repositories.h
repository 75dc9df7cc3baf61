#ifndef NODE_API_LISTS_DELETED_REPOSITORIES_H
#define NODE_API_LISTS_DELETED_REPOSITORIES_H

#include "base/error.h"

struct api_call;

/* GET /deleted-repositories, a step (node/api/operation.h): the repositories that the audit trail
 * has as deleted and that do not exist again, if the caller may pull from them. */
enum error deleted_repositories_get(struct api_call *call);

#endif
