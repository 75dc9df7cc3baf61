#ifndef NODE_API_ACCESS_ISSUERS_H
#define NODE_API_ACCESS_ISSUERS_H

#include "node/core/route.h"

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
extern const struct setting_handler issuer_handler;

#endif
