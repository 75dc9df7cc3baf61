#ifndef STORE_CATALOG_ACCESS_PATTERN_RIGHTS_H
#define STORE_CATALOG_ACCESS_PATTERN_RIGHTS_H

#include "base/bytes.h"

/* The actions (enum action, or-ed) that are allowed in every repository that a pattern can match.
 * One grant must cover the whole pattern, and no deny rule may overlap it. A pattern has 1 to
 * NAME_MAX_SIZE bytes. */

struct catalog_txn;

/* By the grants and deny rules of a subject and its groups (store/catalog/access/groups.h). */
unsigned pattern_rights_of_subject(struct catalog_txn *txn, struct bytes subject,
                                   struct bytes pattern);
/* The opposite: the actions that the subject's deny rules refuse in some of these repositories. */
unsigned pattern_refusals_of_subject(struct catalog_txn *txn, struct bytes subject,
                                     struct bytes pattern);
/* By one packed list of grants, such as the limits of a key. */
unsigned pattern_rights_of_grants(struct bytes grants, struct bytes pattern);

#endif
