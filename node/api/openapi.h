#ifndef NODE_API_OPENAPI_H
#define NODE_API_OPENAPI_H

#include "node/core/route.h"

#include <jansson.h>

extern const struct route routes_openapi[];

/* The description of the API (docs/openapi.yaml) as JSON. The caller releases it (json_decref). */
json_t *openapi_document(void);

#endif
