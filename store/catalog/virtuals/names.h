#ifndef STORE_CATALOG_VIRTUALS_NAMES_H
#define STORE_CATALOG_VIRTUALS_NAMES_H

#include "base/bytes.h"

/* Lists the names in a virtual repository. */

struct catalog_txn;
struct virtual_record;

/* name: without the virtual's, valid for the call; repository: the owner's, "apps/acme/web". */
typedef bool (*visit_virtual_name)(void *data, struct bytes name, struct bytes repository);
/* Names after last (exclusive; empty: from the start) whose owner has the repository here, each
 * once, in bytewise order, while visit returns true. */
void virtual_names(struct catalog_txn *txn, const struct virtual_record *record, struct bytes last,
                   visit_virtual_name visit, void *data);
/* The same, including the names that a member has while the remotes have not answered
 * (OWNER_UNSURE), which are not served yet. */
void virtual_names_with_unsure(struct catalog_txn *txn, const struct virtual_record *record,
                               struct bytes last, visit_virtual_name visit, void *data);

#endif
