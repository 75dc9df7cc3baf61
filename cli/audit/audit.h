#ifndef CLI_AUDIT_AUDIT_H
#define CLI_AUDIT_AUDIT_H

#include <jansson.h>

/* Prints a list of audit entries on stdout, in the table of `caisson audit list`. */
void cli_audit_print(const json_t *entries);

#endif
