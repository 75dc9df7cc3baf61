#ifndef PROMOTION_MIGRATIONS_LEVEL_12_PEOPLE_H
#define PROMOTION_MIGRATIONS_LEVEL_12_PEOPLE_H

#include <jansson.h>

/* What LEVEL_12 changes about the people in gates and votes. All of this runs in the entry that
 * raises the level. */

struct catalog_txn;
struct command_context;
struct pipeline;
struct trust_rule;

/* Records the places of the accounts that pipelines list (store/catalog/access/places.h), and the
 * gates and votes that keep their meaning (promotion/policy/kept_meanings.h). Those are the ones
 * that only the new default would keep from passing, with the accounts that exist now. */
void level_12_people_record(const struct command_context *context);

/* After that, these add a key to both objects for each setting whose meaning changes. */
void level_12_people_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                             json_t *before, json_t *after);
void level_12_people_trust_changes(struct catalog_txn *txn, const struct trust_rule *rule,
                                   json_t *before, json_t *after);

#endif
