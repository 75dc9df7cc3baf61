#ifndef PROMOTION_POLICY_LISTED_ACCOUNTS_H
#define PROMOTION_POLICY_LISTED_ACCOUNTS_H

#include "base/bytes.h"

#include <jansson.h>

/* The accounts that a pipeline lists by name: in its groups, among the people of its rules, and as
 * reporters. Each of them has a place in it (store/catalog/access/places.h). */

struct catalog_txn;

/* Returns a new object whose keys are these names. document may be NULL. */
json_t *listed_accounts(json_t *document);
/* The same, together with the cluster's groups that it lists, each as "group:NAME". */
json_t *listed_subjects(json_t *document);
/* In apply, before the document in force is replaced: give and end the places. document is NULL if
 * the pipeline is deleted. Below LEVEL_12, it does nothing. */
void listed_accounts_replace(struct catalog_txn *txn, struct bytes pipeline, json_t *document);

#endif
