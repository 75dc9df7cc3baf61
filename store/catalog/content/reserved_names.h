#ifndef STORE_CATALOG_CONTENT_RESERVED_NAMES_H
#define STORE_CATALOG_CONTENT_RESERVED_NAMES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/stage_rules.h"

/* From LEVEL_12 on, the names below a repository of a promotion-only stage are reserved. People and
 * admission policies take prod/shop/web/debug for a part of the stage that has prod/shop/web, so no
 * content may get such a name without passing a gate. A name that a stage, the receipts of a stage
 * or a remote owns is not reserved.
 *
 * A repository that has such a name already can be pulled, renamed and deleted, but gets no more
 * content. */

struct catalog_txn;

/* If the name is reserved, sets *stage, unless that is NULL, to the rule of the stage above it,
 * which is borrowed from the transaction. */
bool name_is_reserved(struct catalog_txn *txn, struct bytes repository, struct stage_rule *stage);
/* ERROR_DENIED with a sentence if the name is reserved. */
enum error reserved_name_check(struct catalog_txn *txn, struct bytes repository,
                               struct reason *why);

/* Calls visit for the existing repositories with reserved names, while it returns true. */
typedef bool (*reserved_name_visit)(void *data, struct bytes repository,
                                    const struct stage_rule *stage);
void reserved_names_in_use(struct catalog_txn *txn, reserved_name_visit visit, void *data);

#endif
