#ifndef STORE_CATALOG_CONFIG_LEAD_NESTING_H
#define STORE_CATALOG_CONFIG_LEAD_NESTING_H

#include "base/bytes.h"

/* A lead can list who has access to the team's repositories, and so would learn the members of any
 * group by nesting it. A lead may therefore nest only a group that they may read, with all groups
 * in it: one of store/catalog/config/team_reading.h, or one that they belong to. */

struct command_context;
struct outcome;
struct ownership;

/* After a delegated command has changed the group. start: the size of the undo records before the
 * command. False: the outcome has failed. */
bool lead_may_nest_groups(const struct command_context *context, const struct ownership *group,
                          size_t start, struct outcome *outcome);

#endif
