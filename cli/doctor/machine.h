#ifndef CLI_DOCTOR_MACHINE_H
#define CLI_DOCTOR_MACHINE_H

#include "cli/doctor/findings.h"

/* Is this machine fit for a node? For use before it joins, and afterwards. Changes nothing, and
 * connects only to the members that the configuration names for joining. */

struct config;

/* config: after config_check(). Returns true if the machine has a node that may be running. */
bool machine_find(const struct config *config, struct findings *out);
/* Returns true if the caller lacks the permission to read path. */
bool machine_is_denied(const char *path);
/* Adds the finding that subject, such as "the certificate", was not checked for that reason. */
void machine_add_denied(enum finding_level level, const char *about, const char *subject,
                        const char *path, struct findings *out);

#endif
