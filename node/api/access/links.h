#ifndef NODE_API_ACCESS_LINKS_H
#define NODE_API_ACCESS_LINKS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Links from users to their identities in directories and issuers
 * (store/catalog/access/external_identities.h). The table ends with a row of zeros.
 *
 *   PUT    /api/v1/users/{user}/sources/{source}   {"id"} there; default: matched by name at the
 *                                                  next login; 204
 *   DELETE /api/v1/users/{user}/sources/{source}   204 */
extern const struct route routes_links[];

/* --- for settings in files (node/api/config/kinds.h) ------------------------------------------ */

struct api_call;
struct catalog_txn;

/* {"link": "corp:ann"}: the person named ann in the directory corp is the user ann here. Without
 * the link, a user created from files in another cluster would be unknown to its directory, and
 * could not log in. The caller owns the lists and objects. */
json_t *links_export(struct catalog_txn *txn);
/* Also finds links that are not listed. NULL: there is none. */
json_t *link_find(struct catalog_txn *txn, struct bytes name);
enum error link_put(struct api_call *call);

#endif
