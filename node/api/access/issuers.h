#ifndef NODE_API_ACCESS_ISSUERS_H
#define NODE_API_ACCESS_ISSUERS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Issuers of tokens (node/access/issuers/issuer.h) and of client certificates
 * (node/access/issuers/certificates.h). Tables end with a row of zeros.
 *
 *   GET    /api/v1/issuers            {"issuers": [{"name", "url", "preset", "client_id",
 *                                     "audience", "has_secret", "keys": 3, "fetched", "problem"}]}
 *   PUT    /api/v1/issuers/{issuer}   {"url", "preset", "client_id", "client_secret", "audience",
 *                                     "device_client_id", "device_client_secret", "client_auth",
 *                                     "name_claim", "groups_claim", "ca": PEM,
 *                                     "jwks": {"keys": [...]}}; 200 with the issuer
 *                                     once its keys were fetched; problem: why they were not.
 *                                     {"certificate_ca": PEM}: it signs certificates
 *   DELETE /api/v1/issuers/{issuer}   204 */
extern const struct route routes_issuers[];

/* --- for settings in files (node/api/config/kinds.h) ------------------------------------------ */

struct api_call;
struct catalog_txn;

/* In the form of a PUT, without secrets. The caller owns the list. */
json_t *issuers_export(struct catalog_txn *txn);
enum error issuer_put(struct api_call *call);
enum error issuer_delete(struct api_call *call);

#endif
