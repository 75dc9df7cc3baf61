#ifndef CLI_ACCESS_LOSSES_H
#define CLI_ACCESS_LOSSES_H

#include "cli/change.h"
#include "cli/config/setting.h"

/* Warnings of what a change of accounts or rights takes away. */

/* Warn of the gates and votes that could no longer pass. The server's dry run names them, which
 * cli_change() makes only for new spellings; this makes it for released ones, and says nothing if
 * the server has none. */
void losses_of_gates(const struct cli_args *args, struct cli_change *change);
/* For SETTING_PUT: warn of the members and grants that the lists of the body replace, and of the
 * gates that needed them. */
void losses_of_lists(struct setting_call *call);

#endif
