#ifndef STORE_CATALOG_CONFIG_LEAD_ACCOUNTS_H
#define STORE_CATALOG_CONFIG_LEAD_ACCOUNTS_H

#include "base/bytes.h"
#include "store/catalog/config/owners.h"

/* A group or a robot has more than its own grants: others can list its name, or put it in their
 * groups. Whoever does that lends their grants to the team on purpose. But a lead never decides who
 * has admin, approve or a deny rule, or a say in the pipeline of somebody else.
 *
 * These functions judge a delegated command after it has been applied. Their setting is a group or
 * a robot of the actor's team. False: the outcome has failed. */

struct outcome;

/* The name of a new setting must give it nothing. */
bool lead_may_take_name(const struct command_context *context, const struct ownership *setting,
                        struct outcome *outcome);
/* A robot was changed or deleted, or has got a key. */
bool lead_may_control_robot(const struct command_context *context, const struct ownership *robot,
                            struct outcome *outcome);
/* Members may have entered or left groups, because the setting was changed or deleted. start: the
 * size of the undo records before the command. */
bool lead_may_move_members(const struct command_context *context, const struct ownership *setting,
                           size_t start, struct outcome *outcome);
/* The same judgement in advance, as far as it does not depend on who enters or leaves the group. */
bool lead_may_change_members(const struct command_context *context, const struct ownership *group,
                             struct outcome *outcome);
/* The same judgement in advance, for the deletion of a group. */
bool lead_may_take_group_out(const struct command_context *context, const struct ownership *group,
                             struct outcome *outcome);

#endif
