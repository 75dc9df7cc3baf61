#ifndef CLI_RECOVERY_CLUSTER_RECOVER_H
#define CLI_RECOVERY_CLUSTER_RECOVER_H

#include <jansson.h>

/* Print on stdout what the report of a recovery (node/cluster/recover.h) says may be missing. */
void cli_recovery_print(const json_t *report);

#endif
