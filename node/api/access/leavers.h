#ifndef NODE_API_ACCESS_LEAVERS_H
#define NODE_API_ACCESS_LEAVERS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Nobody gains access by leaving a group with deny rules. One request may also give the leaver a
 * new grant, or the same rule in another group, so the state after the whole request decides. */

struct catalog_txn;

/* ERROR_CONFLICT: a member that the group loses would have a grant that one of the group's deny
 * rules overrides now, and no such rule any more. A member that is no account, such as a group here
 * or in a directory, stands for people who may have any grant.
 * changed: the subjects that the request replaces ("ann", "group:web", "anonymous"), each with its
 * whole object as the API shows it, or null if it is deleted. It must have the group. */
enum error leavers_check(struct catalog_txn *txn, json_t *changed, struct bytes group,
                         struct reason *why);
/* Do deny rules apply to the group? Then leavers_check() depends on other groups and accounts. */
bool leavers_are_judged(struct catalog_txn *txn, struct bytes group);

#endif
