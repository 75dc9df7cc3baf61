#ifndef NODE_API_VIRTUALS_VIRTUALS_H
#define NODE_API_VIRTUALS_VIRTUALS_H

#include "base/error.h"
#include "node/core/route.h"

/* Virtual repositories: one name for several members. The table ends with a row of zeros.
 *
 *   GET    /api/v1/virtuals                    {"virtuals": [VIRTUAL]}
 *   GET    /api/v1/virtuals/{virtual}          VIRTUAL: {"name", "members": ["apps", "hub"],
 *                                              "claims": {"apps": ["acme/ **"]}, "push": "apps",
 *                                              "changed"}
 *   PUT    /api/v1/virtuals/{virtual}          members, claims and push; 200 with the VIRTUAL
 *   DELETE /api/v1/virtuals/{virtual}          204; its members stay
 *   GET    /api/v1/virtuals/{virtual}/explain  ?repository=acme/web: the serving member, and why:
 *                                              {"name": "all/acme/web", "member", "repository":
 *                                              "apps/acme/web", "state", "since", "because",
 *                                              "members": [{"member", "repository", "kind",
 *                                              "has"}]}. For callers who may pull it, and
 *                                              administrators; "has" is false for members
 *                                              that the caller may not pull it from. */
extern const struct route routes_virtuals[];

struct api_call;

/* In explain.c. */
enum error virtual_explain(struct api_call *call);

extern const struct setting_handler virtual_handler;

#endif
