#ifndef NODE_API_MIRRORS_FOLLOWED_H
#define NODE_API_MIRRORS_FOLLOWED_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Receipts of promotions in clusters that mirrors follow (store/catalog/mirrors/receipts.h). A
 * caller who may pull all images of a receipt, by their names here, may see it. */

struct api_call;
struct catalog_txn;
struct digest;
struct exchange;

/* A view: the receipt of another cluster's promotion, as that cluster signed it. ERROR_NOT_FOUND,
 * ERROR_DENIED. */
enum error followed_receipt_get(struct api_call *call);
/* The contents of an image's receipts: [{"promotion", "remote", "cluster", "key", "known_key",
 * "pipeline", "to", "requester", "reason", "committed", "approvals": [{"actor", "decision",
 * "comment", "time"}]}]. known_key: the name of the key, null if no administrator has added it
 * (store/catalog/access/known_keys.h). The caller owns it. */
json_t *followed_promotions(struct exchange *exchange, struct catalog_txn *txn,
                            const struct digest *image);

#endif
