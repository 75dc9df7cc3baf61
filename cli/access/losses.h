#ifndef CLI_ACCESS_LOSSES_H
#define CLI_ACCESS_LOSSES_H

#include "cli/config/setting.h"

/* Warnings of what a change of accounts or rights takes away. */

/* Warn of the members and grants that the lists of the body replace. */
void losses_of_lists(struct setting_call *call);

#endif
