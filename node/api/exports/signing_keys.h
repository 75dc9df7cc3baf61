#ifndef NODE_API_EXPORTS_SIGNING_KEYS_H
#define NODE_API_EXPORTS_SIGNING_KEYS_H

#include "node/core/route.h"

/* Public keys of clusters.
 *
 *   GET    /api/v1/signing-key              {"key": hex, "pem", "cluster", "former", "next"}: for
 *                                           everything this cluster signs
 *   POST   /api/v1/signing-key/next         prepare the next key; the answer is the same
 *   POST   /api/v1/signing-key              rotate the key; the answer is the same
 *   DELETE /api/v1/signing-key/former       forget the former keys; 204
 *   GET    /api/v1/signing-key/receipts     {"outdated"}: stage receipts to be signed again
 *   GET    /api/v1/signing-keys             {"keys": [{"name", "key", "added", "by"}]}: of other
 *                                           clusters, whose exports are accepted
 *   PUT    /api/v1/signing-keys/{cluster}   {"key": hex}; 204
 *   DELETE /api/v1/signing-keys/{cluster}   204 */
extern const struct route routes_signing_keys[];

struct api_call;
struct signing_key;

/* For a change that signs: find this cluster's key, which is borrowed from the transaction. False:
 * there is none yet. The call then has the command that creates it, and its step will run again. */
bool signing_key_need(struct api_call *call, struct signing_key *out);

/* The keys of other clusters. */
extern const struct setting_handler signing_key_handler;

#endif
