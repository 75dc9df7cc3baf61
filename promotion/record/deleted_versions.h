#ifndef PROMOTION_RECORD_DELETED_VERSIONS_H
#define PROMOTION_RECORD_DELETED_VERSIONS_H

#include "base/bytes.h"

/* The version tags that rollbacks and withdrawals have deleted. Nodes and caches may still have
 * the image under that name, so no promotion may give it to another image. The records are never
 * removed. */

struct catalog_txn;
struct digest;

/* In apply. */
void deleted_version_store(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           const struct digest *digest);
/* Sets *out to the image that the tag named. False: no such version was deleted. */
bool deleted_version_find(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                          struct digest *out);

#endif
