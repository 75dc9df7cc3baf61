#ifndef NODE_API_ACCESS_TRUST_H
#define NODE_API_ACCESS_TRUST_H

#include "node/core/route.h"

/* Trust rules (store/catalog/access/trust.h), and keys for jobs. Tables end with a row of zeros.
 *
 *   GET    /api/v1/trust            {"rules": [{"name", "issuer", "claims": {"ref": "..."},
 *                                   "bindings", "person", "person_claim", "expires": "1h"}]}
 *   PUT    /api/v1/trust/{rule}     the same; 204
 *   DELETE /api/v1/trust/{rule}     204
 *   POST   /api/v1/trust            {"token"} or {"certificate": PEM}: which rule matches it?
 *                                   {"issuer", "problem", "rule", "rules": [{"name", "fits",
 *                                   "because"}]}
 *   POST   /api/v1/access/exchange  with "Authorization: Bearer TOKEN", which a job got from its
 *                                   issuer; ?hours=: 1 to 6, at most what the rule allows.
 *                                   {"username", "password", "expires"} */
extern const struct route routes_trust[];
extern const struct route routes_job_keys[]; /* node/api/access/job_keys.c. */
extern const struct setting_handler trust_handler;

#endif
