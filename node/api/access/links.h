#ifndef NODE_API_ACCESS_LINKS_H
#define NODE_API_ACCESS_LINKS_H

#include "node/core/route.h"

/* Links from users to their identities in directories and issuers
 * (store/catalog/access/external_identities.h). The table ends with a row of zeros.
 *
 *   PUT    /api/v1/users/{user}/sources/{source}   {"id"} there; default: matched by name at the
 *                                                  next login; 204
 *   DELETE /api/v1/users/{user}/sources/{source}   204 */
extern const struct route routes_links[];

/* {"link": "corp:ann"}: the person named ann in the directory corp is the user ann here. Without
 * the link, a user created from files in another cluster would be unknown to its directory, and
 * could not log in. */
extern const struct setting_handler link_handler;

#endif
