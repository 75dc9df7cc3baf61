#ifndef NODE_CLUSTER_TAKE_OVER_PLAN_H
#define NODE_CLUSTER_TAKE_OVER_PLAN_H

#include "base/error.h"

#include <jansson.h>

/* The plan of a take-over (docs/decisions/0076-take-over.md), and a member's pledge to it:
 *
 *   {"from", "cluster"   the ids of the old and the new cluster
 *    "founder"           the name of the member whose log the new cluster continues
 *    "actor"             the administrator who asked
 *    "ca", "ca_key"      the new cluster's CA
 *    "is_decided"        only in the file: the member carries the plan out at its next start}
 *
 * A member that has the file follows the old cluster no more, and never accepts another plan. All
 * functions block, and any thread may call them. */

#define TAKE_OVER_PLAN_FILE "take-over.json"

/* Makes a plan with a new id and CA, which the caller owns. */
enum error take_over_plan_make(const char *from, const char *founder, const char *actor,
                               json_t **out, struct reason *why);
/* Returns true if it has all fields, and is for a member of the cluster `from`. plan may be NULL.
 */
bool take_over_plan_is_valid(const json_t *plan, const char *from);
bool take_over_plan_is_decided(const json_t *plan);

/* Reads the pledge of a member of the cluster `from`. The caller owns *out, which is NULL if there
 * is none. Returns ERROR_CORRUPT if the file is damaged, which must not count as no pledge. */
enum error take_over_plan_read(const char *directory, const char *from, json_t **out,
                               struct reason *why);
/* Stores the offered plan unless the member has one already. The caller owns *held, which is the
 * plan that is on the disk afterwards. Returns ERROR_INVALID for an invalid offer. */
enum error take_over_plan_pledge(const char *directory, const char *from, const json_t *offered,
                                 json_t **held, struct reason *why);
/* Marks the member's plan as decided. Returns ERROR_NOT_FOUND unless it leads to that cluster. */
enum error take_over_plan_decide(const char *directory, const char *from, const char *cluster,
                                 struct reason *why);

#endif
