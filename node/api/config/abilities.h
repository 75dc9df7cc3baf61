#ifndef NODE_API_CONFIG_ABILITIES_H
#define NODE_API_CONFIG_ABILITIES_H

#include "base/error.h"

/* What the caller may do with the kinds of settings that the web UI has forms for. The answers come
 * from the checks of a plan (node/api/config/config_rights.h). */

struct api_call;

/* The view of GET /api/v1/config/abilities (docs/openapi.yaml). ERROR_INVALID: ?kind= names no such
 * kind. */
enum error abilities_show(struct api_call *call);

#endif
