#ifndef CLI_RECOVERY_OTHERS_H
#define CLI_RECOVERY_OTHERS_H

#include <jansson.h>

/* Prints what the report of a recovery says about the other members
 * (node/cluster/recover_survey.h). */
void cli_recovery_print_others(const json_t *report);

#endif
