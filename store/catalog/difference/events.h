#ifndef STORE_CATALOG_DIFFERENCE_EVENTS_H
#define STORE_CATALOG_DIFFERENCE_EVENTS_H

#include "base/bytes.h"

/* Parts of a difference from the audit records that a command wrote. That is how holds, approvals
 * and pipelines show, whose tables only promotion/ can read. */

struct catalog_txn;
struct part;

/* key: of a new record in TABLE_AUDIT. part: after part_init(). False: there is nothing to show. */
bool event_part(struct catalog_txn *txn, struct bytes key, struct part *part);

#endif
